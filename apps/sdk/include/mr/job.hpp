// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Base classes of jobs.
//
//   struct WordCount : mr::Job<mr::View, uint64_t> {        struct Grep : mr::MapOnly {
//     void map(mr::View line, Emit& emit);                    void map(mr::View line, Out& out);
//     using Reduce = mr::Sum;                               };
//   };
#pragma once

#include <mr/emit.hpp>
#include <mr/formats.hpp>
#include <mr/out.hpp>
#include <mr/param.hpp>
#include <mr/values.hpp>

namespace mr {

// A record and its position, for map(const mr::Record&, Emit&).
struct Record {
  View text;             // the record itself
  View file;             // absolute path of the input file
  View tag;              // TAG of -I TAG=PATH
  std::uint64_t offset;  // in the (decompressed) file; if that is cut, only unique and ascending
  std::uint64_t number;  // within this task's split, from 0
};

namespace detail {

// Whether any job of the plugin calls task(). It is set in the same way as needs_shuffle.
[[gnu::visibility("hidden")]] inline constinit bool calls_task = false;
template <class>
[[gnu::visibility("hidden")]] inline const bool kCallsTask = (calls_task = true);

// This is a template so that only a use of task() instantiates it.
template <class Used>
class BasicJob {
 public:
  using Task = mr::Task;
  using Out = mr::Out;
  using View = mr::View;

  // The current attempt. Not available in the constructor: use setup().
  Task& task() {
    (void)&kCallsTask<Used>;
    if (task_ == nullptr)
      throw std::logic_error("task() is not available in the constructor: use setup(Task&)");
    return *task_;
  }

  // For the SDK.
  void BindTask(Task* task) { task_ = task; }
  const Task& mr_bound_task() const { return *task_; }

 private:
  Task* task_ = nullptr;
};
using JobBase = BasicJob<void>;

}  // namespace detail

// A job: map emits (K, V), and reduce gets the records grouped by G (FullKey or First<N>).
template <class K, class V, class G = FullKey>
struct Job : detail::JobBase {
  static_assert(
      detail::HasCodec<K>(),
      "mr::Job<Key, Value>: there is no mr::Codec for this key type. Use View, std::string, an "
      "integer, double, bool, mr::Bytes<N>, a pair, tuple, vector, array, map or optional of them, "
      "mr::Desc<T>, mr::None, or write MR_KEY_FIELDS(members…) in your struct.");
  static_assert(
      detail::HasCodec<V>(),
      "mr::Job<Key, Value>: there is no mr::Codec for this value type. Use View, std::string, an "
      "integer, double, bool, mr::Bytes<N>, a pair, tuple, vector, array, map or optional of them, "
      "mr::None, or write MR_KEY_FIELDS(members…) in your struct.");
  using Key = K;
  using Value = V;
  using GroupBy = G;
  using Group = typename detail::Grouping<K, G>::Group;
  using Emit = mr::Emit<K, V>;
  using Values = mr::Values<K, V>;
};

// A job without a reduce: map writes the output.
struct MapOnly : detail::JobBase {};

namespace detail {
template <class T>
inline constexpr bool kMapOnly = std::is_base_of_v<MapOnly, T>;

template <class T>
struct InputOf {
  using type = Lines;
};
template <class T>
  requires requires { typename T::Input; }
struct InputOf<T> {
  using type = typename T::Input;
};
template <class T>
struct OutputOf {
  using type = Tsv;
};
template <class T>
  requires requires { typename T::Output; }
struct OutputOf<T> {
  using type = typename T::Output;
};
template <class T>
struct PartitionOf {
  using type = HashPartition;
};
template <class T>
  requires requires { typename T::Partition; }
struct PartitionOf<T> {
  using type = typename T::Partition;
};
template <class T>
inline constexpr bool kRawOutput = std::is_same_v<typename OutputOf<T>::type, RawBytes>;
template <class T>
inline constexpr bool kReadsAnyRows = std::is_same_v<typename InputOf<T>::type, AnyRows>;
template <class T>
inline constexpr bool kWritesAnyRows = std::is_same_v<typename OutputOf<T>::type, AnyRows>;
template <class F>
inline constexpr bool kIsRows = false;
template <class T>
inline constexpr bool kIsRows<Rows<T>> = true;
template <class T>
inline constexpr Form kForm =
    kIsRows<typename OutputOf<T>::type>                        ? Form::kRows
    : std::is_same_v<typename OutputOf<T>::type, JsonLines>    ? Form::kJson
    : std::is_same_v<typename OutputOf<T>::type, KeyValueFile> ? Form::kEscaped
                                                               : Form::kTsv;
// The argument type of map().
template <class T>
using Row = typename RowOf<typename InputOf<T>::type>::type;

// Whether the format is a std::tuple of mr::TaggedRows.
template <class F>
inline constexpr bool kHasTags = !std::is_void_v<Parts<typename RowOf<F>::type>>;

template <class F>
inline constexpr std::size_t kFixedSize = 0;
template <std::size_t N>
inline constexpr std::size_t kFixedSize<FixedRecords<N>> = N;

template <class F>
inline constexpr View kFormatText = "";
template <TagName kFormat>
inline constexpr View kFormatText<RecordFormat<kFormat>> =
    View(kFormat.text, sizeof kFormat.text - 1);
template <class F>
inline constexpr bool kIsDelimited = false;
template <char... Bytes>
inline constexpr bool kIsDelimited<Delimited<Bytes...>> = sizeof...(Bytes) > 0;
template <char... Bytes>
std::string DelimitedFormat(Delimited<Bytes...>) {
  constexpr View kDigits = "0123456789abcdef";
  std::string text = "delimited:";
  for (const char c : {Bytes...}) {
    const auto byte = static_cast<unsigned char>(c);
    text += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
  }
  return text;
}

template <class T>
inline constexpr bool kHasHead = std::is_same_v<typename InputOf<T>::type, CsvHead>;
template <class T>
inline constexpr bool kSplitsFiles = std::is_same_v<typename InputOf<T>::type, FileParts>;
template <class T>
inline constexpr std::uint32_t kRowFlag = std::is_same_v<Row<T>, CsvRow>         ? MR_JOB_CSV_ROWS
                                          : std::is_same_v<Row<T>, JsonObject>   ? MR_JOB_JSON_ROWS
                                          : std::is_same_v<Row<T>, KeyValueLine> ? MR_JOB_PAIR_ROWS
                                                                                 : 0;

// A string literal, or a std::string.
template <class I>
auto InputFormat() {
  if constexpr (kIsRows<I> || kHasTags<I> || std::is_same_v<I, AnyRows>)
    return "rows";
  else if constexpr (std::is_same_v<typename RowOf<I>::type, CsvRow>)
    return "csv";
  else if constexpr (std::is_same_v<typename RowOf<I>::type, File>)
    return "file";
  else if constexpr (std::is_same_v<I, Lines> ||
                     !std::is_same_v<typename RowOf<I>::type, WholeRecord>)
    return "lines";
  else if constexpr (std::is_same_v<I, Blocks>)
    return "blocks";
  else if constexpr (std::is_same_v<I, WholeFile>)
    return "whole";
  else if constexpr (std::is_same_v<I, Stanzas>)
    return "stanzas";
  else if constexpr (!kFormatText<I>.empty())
    return kFormatText<I>.data();
  else if constexpr (kIsDelimited<I>)
    return DelimitedFormat(I());
  else
    return Joined({"fixed:", IntegerText(kFixedSize<I>)});
}
}  // namespace detail
}  // namespace mr
