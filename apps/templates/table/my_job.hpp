#pragma once

#include <mr/mr.hpp>

// The columns to read from Parquet, JSON lines or CSV. `mrsubmit describe FILE` prints such a
// struct for a Parquet file.
struct VisitRow {
  mr::View host;
  int64_t bytes;
  std::optional<mr::View> user;  // may be null or missing
  MR_COLUMNS(host, bytes, user)
};

// The columns to write, as Parquet. `mrsubmit cat out` shows them.
struct TotalRow {
  mr::View host;
  int64_t bytes;
  MR_COLUMNS(host, bytes)
};

// Adds up the bytes that each host has sent to known users.
struct MyJob : mr::Job<mr::View, int64_t> {  // host, bytes
  using Input = mr::Rows<VisitRow>;
  using Output = mr::Rows<TotalRow>;

  // Called for each row.
  void map(const VisitRow& visit, Emit& emit) {
    if (visit.user) emit(visit.host, visit.bytes);
  }
  using Reduce = mr::Sum;  // the key, then the value, fill the columns
};
