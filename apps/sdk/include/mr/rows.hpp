// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Tables: a job names its columns, and the engine finds them in Parquet, JSON lines or CSV.
//
//   struct Visit { mr::View host; int64_t bytes; MR_COLUMNS(host, bytes) };
//   struct Traffic : mr::Job<mr::View, int64_t> {
//     using Input = mr::Rows<Visit>;
//     using Output = mr::Rows<Visit>;
//     void map(const Visit& v, Emit& emit) { emit(v.host, v.bytes); }
//     using Reduce = mr::Sum;  // key, then value, fill the columns; in reduce(): out.row(…)
//   };
//   struct Large : mr::Filter<Visit> {
//     bool keep(const Visit& v) { return v.bytes > 1'000'000; }
//   };
//
// columns                        MR_COLUMNS
// binary dates fixed_point       mr::Binary, mr::Date, both kinds of timestamps, mr::Decimal
// column_reader                  batches to rows
// column_builder row_outputs     rows to batches
// join lookup keyed_rows         mr::Join, mr::Lookup
#pragma once

#include <cstddef>
#include <cstdint>
#include <type_traits>

#include <mr/detail/column_reader.hpp>
#include <mr/job.hpp>

namespace mr {

namespace detail {
struct KeptRows {};  // the Output of a Filter
struct JoinBase : JobBase {};

// The columns of a struct. Every schema that a job declares is a TableType.
struct TableType : ArrowSchema {
  void (*declare)(ColumnBuilder& table);  // for code that does not know the struct
};
// Hidden, because another plugin in the process may have another struct of the same name.
template <class Row>
[[gnu::visibility("hidden")]] const ArrowSchema* SchemaOfRows() {
  static ColumnBuilder columns;
  static const TableType type = [] {
    const auto declare = [](ColumnBuilder& table) { table.DeclareTable<Row>(); };
    declare(columns);
    return TableType{columns.schema(), declare};
  }();
  return &type;
}

// The index of the member at this address, or the number of members.
template <std::size_t... I, class... T>
std::uint32_t IndexOfMember(const Members<std::index_sequence<I...>, T...>& all,
                            const void* member) {
  const void* const members[] = {&static_cast<const MemberAt<I, T&>&>(all).member...};
  std::uint32_t index = 0;
  while (index < sizeof...(T) && members[index] != member) ++index;
  return index;
}

// A value in the form of mr_sink.set(). It borrows from `value`.
template <class T>
mr_bytes BytesToSet(const T& value) {
  if constexpr (Optional<T>) {
    return value ? BytesToSet(*value) : mr_bytes{nullptr, MR_UNSET};
  } else if constexpr (Text<T>) {
    return ToBytes(value);
  } else {
    static_assert(
        std::is_same_v<T, bool> || std::is_same_v<T, std::int64_t> || std::is_same_v<T, double>,
        "set(): a filter can set text, bool, int64_t and double, and an optional of them");
    return {reinterpret_cast<const char*>(&value), sizeof value};
  }
}
}  // namespace detail

// A map-only job with `bool keep(const T& row)`. The rows that it keeps are written as they are in
// the input, with all their columns. If Set is given, keep() may set the columns of that struct.
template <class T, class Set = void>
struct Filter : Filter<T> {
  static_assert(detail::Columns<Set>, "mr::Filter<T, Set>: Set is a struct with MR_COLUMNS");

  // Sets a column of the current row to a copy of `value`. Adds the column if the file lacks it.
  template <class Value>
  void set(Value Set::*member, const std::type_identity_t<Value>& value) {
    if (sink_ == nullptr || this->mr_bound_task().abi()->where->phase != MR_PHASE_MAP)
      throw Fatal("set() changes the current row, so only keep() can call it");
    if (sink_->size <= offsetof(mr_sink, set) || sink_->set == nullptr) RefuseOldHost();
    const Set example{};
    const auto row = static_cast<std::uint32_t>(this->mr_bound_task().record_no - first_no_);
    if (sink_->set(sink_, row, detail::IndexOfMember(example.mr_columns(), &(example.*member)),
                   detail::BytesToSet(value)) != 0)
      throw detail::Stop{};
  }

  // For the SDK.
  static const ArrowSchema* mr_set_schema() { return detail::SchemaOfRows<Set>(); }
  void mr_enter_rows(mr_sink* sink, std::uint64_t first_no) {
    sink_ = sink;
    first_no_ = first_no;
  }

 private:
  [[noreturn, gnu::cold]] static void RefuseOldHost() {
    throw Fatal(
        "this filter sets columns, which needs plugin ABI 1.3, but this Millrace is older: "
        "upgrade it");
  }
  mr_sink* sink_ = nullptr;
  std::uint64_t first_no_ = 0;
};
template <class T>
struct Filter<T, void> : MapOnly {
  using Input = Rows<T>;
  using Output = detail::KeptRows;
};

namespace detail {

template <class F>
struct StructOf {
  using type = void;
};
template <class T>
struct StructOf<Rows<T>> {
  using type = T;
};
// The structs of a job's Input and Output, or void.
template <class J>
using InputStruct = typename StructOf<typename InputOf<J>::type>::type;
template <class J>
using OutputStruct = typename StructOf<typename OutputOf<J>::type>::type;

template <class J>
inline constexpr bool kReadsRows = !std::is_void_v<InputStruct<J>>;
template <class J>
inline constexpr bool kWritesRows = !std::is_void_v<OutputStruct<J>>;
template <class J>
inline constexpr bool kFilter = std::is_same_v<typename OutputOf<J>::type, KeptRows>;
template <class J>
inline constexpr bool kReadsTags = kHasTags<typename InputOf<J>::type>;
template <class J>
inline constexpr bool kJoin = std::is_base_of_v<JoinBase, J>;

// Calls visit(row, index) for each row of the batch. Small flat rows are decoded several at a time:
// copying a View stalls the processor if its two halves have only just been stored. kFolds:
// the rows go to a FoldTable, which takes their members from registers unless they are optional.
template <class Row, bool kFolds = false, class Visit>
void EachRow(const mr_records& in, Task& task, Visit visit) {
  if (in.count == 0) return;
  mr_where& where = *task.abi()->where;
  const mr_bytes* const records = in.records;
  const std::uint64_t first_no = in.first_no;
  const ColumnReader<Row> reader(*in.batch, 0, in.schema);
  constexpr std::uint32_t kAtOnce = (!kFolds || ColumnReader<Row>::kHasOptionals) &&
                                            std::is_trivially_copyable_v<Row> && sizeof(Row) <= 512
                                        ? 16
                                        : 1;
  const auto enter = [&](std::uint32_t i) {
    const mr_bytes bytes = records[i];
    where.record_data = bytes.data;
    where.record_size = bytes.size;
    where.record_no = task.record_no = first_no + i;
  };
  Row decoded[kAtOnce] = {};
  for (std::uint32_t first = 0, end = in.count; first < end; first += kAtOnce) {
    const std::uint32_t count = kAtOnce == 1 ? 1 : std::min(kAtOnce, end - first);
    for (std::uint32_t k = 0; k < count; ++k) {
      try {
        reader.Get(first + k, decoded[k]);
      } catch (const BadRecord&) {  // a list does not fit its std::array
        enter(first + k);
        throw;
      }
    }
    for (std::uint32_t k = 0; k < count; ++k) {
      enter(first + k);
      visit(std::as_const(decoded[k]), first + k);
    }
  }
}

// Calls visit(row) for each row of the batch, with the struct of its tag.
template <class... Tag, class Visit>
void EachTaggedRow(std::tuple<Tag...>, const mr_records& in, Task& task, Visit visit) {
  const auto read = [&]<class T>(T) {
    if (task.input_tag != T::tag()) return false;
    EachRow<typename T::Row>(in, task, [&](const auto& row, std::uint32_t) { visit(row); });
    return true;
  };
  if (!(read(Tag()) || ...)) throw Fatal("the job reads no tag " + Quote(task.input_tag));
}

template <class J>
void KeepRows(J& job, const mr_records& in, Task& task, mr_sink* sink) {
  std::string bitmap(in.count / 8 + 1, '\0');
  auto* const bits = reinterpret_cast<std::uint8_t*>(bitmap.data());
  if constexpr (requires { J::mr_set_schema(); }) job.mr_enter_rows(sink, in.first_no);
  EachRow<InputStruct<J>>(in, task, [&](const InputStruct<J>& row, std::uint32_t i) {
    bits[i / 8] |= static_cast<std::uint8_t>((job.keep(row) ? 1 : 0) << i % 8);
  });
  if (sink->keep(sink, bits) != 0) throw Stop{};
}

}  // namespace detail
}  // namespace mr
