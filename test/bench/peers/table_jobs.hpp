// Millrace's jobs for the group `tables` of scripts/bench --peers.
#pragma once

#include <cstdint>
#include <iterator>
#include <mr/mr.hpp>

struct Text {
  mr::View text;
  MR_COLUMNS(text)
};

struct Reading {
  int64_t id, sensor, count;
  double level;
  MR_COLUMNS(id, sensor, count, level)
};

// The jobs that measure reading do as little else as they can.
template <class Row>
struct Total : mr::Job<mr::None, int64_t> {
  using Input = mr::Rows<Row>;
  int64_t total = 0;
  void finish(Emit& emit) const { emit({}, total); }
  using Reduce = mr::Sum;
};

struct Lengths : Total<Text> {
  void map(const Text& row, Emit&) { total += std::ssize(row.text); }
};

struct Numbers : Total<Reading> {
  void map(const Reading& row, Emit&) {
    total += row.id + row.sensor + row.count + (row.level > 0.5 ? 1 : 0);
  }
};

template <class Row>
struct Copy : mr::MapOnly {
  using Input = mr::Rows<Row>;
  using Output = mr::Rows<Row>;
  void map(const Row& row, Out& out) { out.row(row); }
};
using CopyText = Copy<Text>;
using CopyNumbers = Copy<Reading>;
