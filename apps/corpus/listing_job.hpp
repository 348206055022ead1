// The base of the jobs in passages.cc that write a sorted list.
#pragma once

#include <cstdint>
#include <mr/mr.hpp>
#include <tuple>

#include "dedup_rows.hpp"

namespace corpus {

// Sorts the rows of a list by file and position, so that Write finds a file's rows quickly. The
// value is an encoded Row, or a line of the output `tally`.
template <class Row, class From = Document>
struct ListingJob : mr::Job<std::tuple<View, uint64_t>, View, mr::First<1>> {
  using Input = mr::Rows<From>;
  using Output = mr::Rows<Row>;
  static constexpr bool kExactOffsets = true;

  void reduce(View /*file*/, Values& values, Out& out) {
    for (; !values.done(); values.advance()) {
      if (std::get<1>(values.key()) == kTally) {
        out.to("tally").line(values.value());
        continue;
      }
      arena_.clear();
      out.row(mr::decode<Row>(values.value(), arena_));
    }
  }

 protected:
  static void EmitRow(Emit& emit, const Row& row) {
    emit({row.file, row.position}, mr::encode(row));
  }
  static void EmitTally(Emit& emit, View kind, View file, uint64_t number, View text = "") {
    emit({file, kTally}, TallyLine(kind, file, number, text));
  }

 private:
  static constexpr uint64_t kTally = UINT64_MAX;
  mr::Arena arena_;
};

}  // namespace corpus
