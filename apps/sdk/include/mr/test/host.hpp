// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// A small host for tests. Like mrtask, it uses only the job's C table, but in this process. Codec,
// combine, partition, sort and group are the real ones. Buffers live only as long as the ABI
// promises, so AddressSanitizer finds a view that is kept too long.
//
// It includes nothing else of the SDK, so that `mrsubmit test` can use it with compiled plugins.
#pragma once

#include <cstddef>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <utility>

#include <mr/mr_abi.h>
#include <mr/detail/test_mode.hpp>
#include <mr/test/counter_names.hpp>
#include <mr/test/records.hpp>
#include <mr/test/result.hpp>
#include <mr/test/window.hpp>

namespace mr::test {

// For a program that watches a run from outside. Each member may be empty.
struct Observer {
  mr_where* where = nullptr;  // keep the position here, for instance in shared memory
  std::function<void(const Input&)> on_input;        // before each batch of its records
  std::function<void(View key)> on_group;            // before each group
  std::function<void()> on_failure;                  // while user code handles its exception
  std::function<void(std::uint64_t seed)> on_round;  // Laws only: before each drawn run
};

struct Options {
  std::uint32_t partitions = 2;       // 0: map only
  std::size_t records_per_split = 2;  // small, so that even a small input has several map tasks
  int combines = 1;                   // 0: never, 1: per map task, 2: also before reduce
  std::uint64_t seed = 1;         // determines the order in which map outputs arrive; 0: in order
  std::size_t window_bytes = 48;  // initial size of the sinks' windows
  std::map<std::string, std::string> params = {}, side_files = {};
  std::string job_dir, scratch_dir, worker_name = "test-worker";
  Observer observer = {};
  RowText row_text = {};  // for jobs that read or write rows
  // As mr_task.read_side. A std::exception from it fails the attempt.
  std::function<int(View name, std::uint32_t part, const mr_side_callback&)> read_side = {};
  std::uint64_t memory_limit = std::uint64_t{1} << 30;
  std::string job_id = "j1";     // runs with the same id may share the tables of their lookups
  bool reverses_groups = false;  // of a job that needs no order, unless the seed is 0
  bool keeps_records = false;    // views of records stay valid longer than the ABI promises
};

namespace detail {

// One attempt: the job's instance, and the functions that it can call.
class Attempt {
 public:
  Attempt(const mr_job_def& def, const Options& options, std::uint32_t phase, std::uint32_t index)
      : def_(def),
        options_(options),
        where_(options.observer.where != nullptr ? *options.observer.where : own_where_) {
    where_ = mr_where{};
    where_.size = sizeof where_;
    task_.size = sizeof task_;
    task_.host = this;
    task_.where = &where_;
    task_.phase = phase;
    task_.task_index = index;
    task_.partition_count = (def.flags & MR_JOB_MAP_ONLY) != 0 ? 0 : options.partitions;
    task_.seed = 1000 + index;
    task_.job_id = ToBytes(options.job_id);
    task_.memory_limit = options.memory_limit;
    task_.task_memory = options.memory_limit / 2;
    task_.job_name = ToBytes(def.name);
    task_.worker_name = ToBytes(options.worker_name);
    task_.job_dir = ToBytes(options.job_dir);
    task_.scratch_dir = ToBytes(options.scratch_dir);
    SetFunctions();
    Call(MR_PHASE_CREATE, [&] {
      instance_ = def.create(&task_);
      return instance_ == nullptr ? MR_FAILED : MR_OK;
    });
  }
  Attempt(const Attempt&) = delete;
  Attempt& operator=(const Attempt&) = delete;
  ~Attempt() { Destroy(); }

  void Destroy() {
    if (instance_ == nullptr) return;
    Call(MR_PHASE_FINISH, [&] {
      def_.destroy(std::exchange(instance_, nullptr));
      return MR_OK;
    });
  }

  bool ok() const { return instance_ != nullptr && !failure; }
  void* instance() { return instance_; }
  mr_where& where() { return where_; }

  // Calls user code, which returns MR_OK or another result. False ends the attempt.
  template <class F>
  bool Call(std::uint32_t phase, F call) {
    where_.phase = phase;
    const int answer = call();
    if (answer != MR_OK && !failure)
      Fail(kBrokenRule, "mr::test", "the call did not return MR_OK, and fail() was not called");
    where_.phase = MR_PHASE_NONE;
    return ok();
  }
  void Fail(int kind, View type, View what) {
    failure = Failure{kind, std::string(type), std::string(what), where_.phase, where_.record_no};
    if (where_.record_data == nullptr) return;
    failure->record.assign(where_.record_data, where_.record_size);
    failure->record_offset =
        where_.batch_offset + static_cast<std::uint64_t>(where_.record_data - where_.batch_data);
  }

  std::optional<Failure> failure;
  CounterCells counters;
  std::vector<std::string> log;
  std::vector<std::shared_ptr<const void>> kept_records;  // see Options::keeps_records

 private:
  void SetFunctions() {
    task_.param = [](void* h, mr_bytes name) {
      return static_cast<Attempt*>(h)->Param(std::string(ToView(name)));
    };
    task_.side_path = [](void* h, mr_bytes name) {
      const auto& files = static_cast<Attempt*>(h)->options_.side_files;
      const auto found = files.find(std::string(ToView(name)));
      return found == files.end() ? mr_bytes{nullptr, MR_UNSET} : ToBytes(found->second);
    };
    task_.counter = [](void* h, mr_bytes group, mr_bytes name) {
      const std::pair<std::string, std::string> cell(ToView(group), ToView(name));
      return &static_cast<Attempt*>(h)->counters[cell];
    };
    task_.log = [](void* h, int, mr_bytes text) {
      static_cast<Attempt*>(h)->log.emplace_back(ToView(text));
    };
    task_.read_side = [](void* h, mr_bytes name, std::uint32_t part, const mr_side_callback* to) {
      return static_cast<Attempt*>(h)->ReadSide(ToView(name), part, *to);
    };
    task_.status = [](void*, mr_bytes) {};
    task_.fail = [](void* h, int kind, mr_bytes type, mr_bytes what) {
      Attempt& self = *static_cast<Attempt*>(h);
      self.Fail(kind, ToView(type), ToView(what));
      if (self.options_.observer.on_failure) self.options_.observer.on_failure();
    };
  }
  int ReadSide(View name, std::uint32_t part, const mr_side_callback& callback) {
    try {
      if (!options_.read_side) throw std::runtime_error("the test host has no side tables");
      return options_.read_side(name, part, callback);
    } catch (const std::exception& e) {
      Fail(MR_FAIL_FATAL, "unusable input", e.what());
      return MR_FAILED;
    }
  }
  mr_bytes Param(const std::string& name) const {
    if (options_.keeps_records && name == mr::detail::kReferenceRunParam) return ToBytes("1");
    if (const auto found = options_.params.find(name); found != options_.params.end()) {
      return ToBytes(found->second);
    }
    for (std::uint32_t i = 0; i < def_.param_count; ++i) {
      const mr_param_def& p = def_.params[i];
      if (name == p.name && p.default_text != nullptr) return ToBytes(p.default_text);
    }
    return {nullptr, MR_UNSET};
  }
  const mr_job_def& def_;
  const Options& options_;
  mr_where own_where_{};
  mr_where& where_;
  mr_task task_{};
  void* instance_ = nullptr;
};

}  // namespace detail

// Runs one job. One thread; an object may run the job several times.
class Driver {
 public:
  Driver(const mr_job_def& def, Options options) : def_(def), options_(std::move(options)) {
    if ((def.flags & MR_JOB_MAP_ONLY) != 0) options_.partitions = 0;
  }

  Result run(const std::vector<Input>& inputs) {
    Result result;
    std::vector<std::vector<Pair>> outputs;
    std::uint32_t index = 0;
    for (const Input& input : inputs) {
      const auto records = Open(input, result);
      if (result.failure) return result;
      for (std::size_t i = 0; i < records.size(); i += options_.records_per_split) {
        const std::size_t end = std::min(records.size(), i + options_.records_per_split);
        outputs.emplace_back();
        if (!RunMap(input,
                    {records.begin() + static_cast<std::ptrdiff_t>(i),
                     records.begin() + static_cast<std::ptrdiff_t>(end)},
                    index++, outputs.back(), result)) {
          return result;
        }
      }
    }
    if (options_.partitions > 0) ReduceAll(outputs, result);
    return result;
  }

  // The records that map() emits for the inputs, in order and not combined.
  std::vector<Pair> map(const std::vector<Input>& inputs) {
    Result result;
    std::vector<Pair> all = MapAll(inputs, result);
    if (result.failure) throw std::runtime_error(result.text());
    return all;
  }

  // The output of reduce() for these records, which need not be sorted.
  Result reduce(std::vector<Pair> pairs) {
    Result result;
    std::vector<std::vector<Pair>> outputs;
    outputs.push_back(std::move(pairs));
    ReduceAll(outputs, result);
    return result;
  }

  // Decodes and encodes the records that map() emits, and compares the order of their keys before
  // and after. Returns the first failure.
  std::optional<Failure> check_codec(const std::vector<Input>& inputs) {
    const bool has_check = def_.size >= offsetof(mr_job_def, check) + sizeof def_.check;
    if (options_.partitions == 0 || !has_check || def_.check == nullptr) return std::nullopt;
    Result result;
    std::vector<Pair> pairs = MapAll(inputs, result);
    if (result.failure) return result.failure;
    Sort(pairs);
    detail::Attempt attempt(def_, options_, MR_PHASE_MAP, 0);
    for (std::size_t i = 0; attempt.ok() && i < pairs.size(); ++i) {
      attempt.Call(MR_PHASE_NONE, [&] {
        return def_.check(attempt.instance(), detail::ToBytes(pairs[i == 0 ? 0 : i - 1].key),
                          detail::ToBytes(pairs[i].key), detail::ToBytes(pairs[i].value));
      });
    }
    if (attempt.failure) attempt.failure->kind = kLossyCodec;
    return attempt.failure;
  }

 private:
  static constexpr std::size_t kBatch = 3;

  std::vector<Pair> MapAll(const std::vector<Input>& inputs, Result& result) {
    Options plain = options_;
    plain.combines = 0;
    Driver driver(def_, plain);
    std::vector<Pair> all;
    for (const Input& input : inputs) {
      const auto records = driver.Open(input, result);
      if (result.failure || !driver.RunMap(input, records, 0, all, result)) break;
    }
    return all;
  }

  // Returns the records of the input that is mapped next.
  std::vector<detail::RecordAt> Open(const Input& input, Result& result) {
    layout_ = detail::LayoutOf(def_, input);
    schema_ = detail::SchemaOf(def_, input.tag);
    if (detail::ReadsRows(def_) && (schema_ == nullptr || !options_.row_text.read)) {
      layout_.problem =
          "the test host gives rows only to a job that declares its columns, and "
          "there are none for the tag '" +
          input.tag + "'";
    }
    if (layout_.problem.empty()) {
      auto records = detail::RecordsOf(input, detail::FormatOf(def_, input), layout_);
      if (detail::ReadsRows(def_) && !layout_.head.empty())
        std::erase_if(records, [this](const auto& r) { return r.offset == layout_.head_offset; });
      return records;
    }
    result.failure = Failure{MR_FAIL_FATAL, "unusable input", input.name + ": " + layout_.problem};
    return {};
  }

  bool End(detail::Attempt& attempt, Result& result) {
    attempt.Destroy();  // the job's destructor may count and log
    if (attempt.failure) {
      result.failure = attempt.failure;
    } else {
      for (const auto& [cell, n] : attempt.counters) result.counter_cells[cell] += n;
      result.counters = detail::NameCounters(result.counter_cells);
    }
    result.log.insert(result.log.end(), attempt.log.begin(), attempt.log.end());
    return !attempt.failure;
  }

  bool RunMap(const Input& input, const std::vector<detail::RecordAt>& records, std::uint32_t index,
              std::vector<Pair>& output, Result& result) {
    detail::Attempt attempt(def_, options_, MR_PHASE_MAP, index);
    detail::Window sink(options_.window_bytes);
    if (options_.partitions == 0) AllowOutput(attempt, sink);
    // Only the first record of a batch can have an offset other than its position in the text.
    const std::size_t step = input.file_offset ? 1 : kBatch;
    for (std::size_t i = 0; attempt.ok() && i < records.size(); i += step) {
      const std::size_t end = std::min(records.size(), i + step);
      MapBatch(attempt, input, records, i, end, sink);
    }
    Finish(attempt, sink);
    if (attempt.ok() && options_.partitions > 0) {
      auto pairs = detail::Unframe(sink.taken);
      if (options_.combines > 0) pairs = Combine(attempt, std::move(pairs));
      std::move(pairs.begin(), pairs.end(), std::back_inserter(output));
    } else {
      TakeOutput(sink, result);
    }
    return End(attempt, result);
  }

  void MapBatch(detail::Attempt& attempt, const Input& input,
                const std::vector<detail::RecordAt>& records, std::size_t begin, std::size_t end,
                detail::Window& sink) {
    if (options_.observer.on_input) options_.observer.on_input(input);
    const char* first = records[begin].text.data();
    const char* last = records[end - 1].text.data() + records[end - 1].text.size();
    const auto memory = std::make_shared<std::vector<char>>(first, last);
    std::vector<char>& copy = *memory;
    std::vector<mr_bytes> batch;
    for (std::size_t i = begin; i < end; ++i) {
      batch.push_back(detail::Deliver(copy.data() + (records[i].text.data() - first),
                                      records[i].text.size(), def_.input_format));
    }
    attempt.where().batch_data = copy.data();
    const std::uint64_t offset = records[begin].offset;
    attempt.where().batch_offset = input.file_offset ? input.file_offset(offset) : offset;
    mr_records in{};
    in.size = sizeof in;
    in.count = static_cast<std::uint32_t>(batch.size());
    in.records = batch.data();
    in.first_no = begin;
    in.first_offset = attempt.where().batch_offset;
    in.input_name = detail::ToBytes(input.name);
    in.input_tag = detail::ToBytes(input.tag);
    const detail::MemoryFile file({copy.data(), copy.size()});
    if (View(def_.input_format) == "file") {
      in.count = 0;
      in.file = &file;
    }
    in.head = detail::ToBytes(layout_.head);
    in.head_offset = layout_.head_offset;
    in.separator = layout_.separator;
    in.exact_width = layout_.exact_width ? 1 : 0;
    std::shared_ptr<const ArrowArray> columns;
    if (detail::ReadsRows(def_)) {
      columns = ReadRows(attempt, input, batch, begin, sink);
      in.schema = schema_;
      in.batch = columns.get();
    }
    if (attempt.ok())
      attempt.Call(MR_PHASE_MAP, [&] { return def_.map(attempt.instance(), &in, &sink); });
    sink.rows_to_keep.clear();
    sink.setter = nullptr;
    attempt.where().record_data = nullptr;
    if (options_.keeps_records)
      attempt.kept_records.insert(attempt.kept_records.end(), {memory, columns});
    else
      detail::Overwrite(copy);
  }

  // Returns null after it has failed the attempt.
  std::shared_ptr<const ArrowArray> ReadRows(detail::Attempt& attempt, const Input& input,
                                             const std::vector<mr_bytes>& batch,
                                             std::uint64_t first_no, detail::Window& sink) {
    try {
      const RowsAsText text{input,
                            batch,
                            input.has_csv(),
                            layout_.head,
                            layout_.separator,
                            layout_.exact_width,
                            &def_,
                            &options_.params};
      auto columns = options_.row_text.read(*schema_, text);
      if ((def_.flags & MR_JOB_KEEPS_ROWS) != 0) sink.rows_to_keep = batch;
      if (def_.size > offsetof(mr_job_def, set_schema) && def_.set_schema != nullptr &&
          options_.row_text.edit)
        sink.setter = options_.row_text.edit(text);
      return columns;
    } catch (const BadRow& bad) {
      mr_where& where = attempt.where();
      where.phase = MR_PHASE_MAP;
      where.record_data = batch.at(bad.index).data;
      where.record_size = batch.at(bad.index).size;
      where.record_no = first_no + bad.index;
      attempt.Fail(MR_FAIL_BAD_RECORD, "bad row", bad.why);
      where.phase = MR_PHASE_NONE;
    } catch (const std::exception& e) {
      attempt.Fail(MR_FAIL_FATAL, "unusable input", e.what());
    }
    return nullptr;
  }

  void AllowOutput(detail::Attempt& attempt, detail::Window& sink) const {
    sink.AllowOutput(View(def_.output_format) == "rows", options_.row_text, [&attempt](View why) {
      if (!attempt.failure) attempt.Fail(kBrokenRule, "mr::test", why);
    });
  }

  void Finish(detail::Attempt& attempt, detail::Window& sink) {
    if (attempt.ok() && def_.finish != nullptr)
      attempt.Call(MR_PHASE_FINISH, [&] { return def_.finish(attempt.instance(), &sink); });
    sink.Take(0);
  }

  void TakeOutput(detail::Window& sink, Result& result) {
    result.ends_lines = result.ends_lines && sink.EndsLine();
    result.parts.push_back(std::move(sink.taken));
    for (auto& [name, window] : sink.others) {
      window.Take(0);
      result.named[name] += window.taken;
    }
  }

  View GroupOf(const std::string& key) const {
    if (def_.group_size == nullptr) return key;
    return View(key).substr(0, def_.group_size(detail::ToBytes(key)));
  }
  static void Sort(std::vector<Pair>& pairs) {
    std::stable_sort(pairs.begin(), pairs.end(),
                     [](const Pair& a, const Pair& b) { return a.key < b.key; });
  }
  // Calls function(instance, group, sink) for each group of sorted pairs. After each group,
  // `then(key)` decides whether to continue.
  template <class Function, class Then>
  void EachGroup(detail::Attempt& attempt, std::uint32_t phase, const std::vector<Pair>& pairs,
                 Function function, detail::Window& sink, Then then) {
    for (std::size_t i = 0; attempt.ok() && i < pairs.size();) {
      std::size_t end = i + 1;
      while (end < pairs.size() && GroupOf(pairs[end].key) == GroupOf(pairs[i].key)) ++end;
      if (options_.observer.on_group) options_.observer.on_group(GroupOf(pairs[i].key));
      detail::GroupSource group(pairs.data() + i, pairs.data() + end, options_.keeps_records);
      if (attempt.Call(phase, [&] { return function(attempt.instance(), &group, &sink); }))
        then(pairs[i].key);
      i = end;
    }
  }

  // Refuses records of other groups and keys that are out of order, as the engine does.
  std::vector<Pair> Combine(detail::Attempt& attempt, std::vector<Pair> pairs) {
    if (def_.combine == nullptr) return pairs;
    Sort(pairs);
    std::vector<Pair> combined;
    detail::Window sink(options_.window_bytes);
    EachGroup(attempt, MR_PHASE_COMBINE, pairs, def_.combine, sink, [&](const std::string& key) {
      sink.Take(0);
      for (Pair& pair : detail::Unframe(std::exchange(sink.taken, {}))) {
        if (GroupOf(pair.key) != GroupOf(key))
          attempt.Fail(kOutsideGroup, "", "combine() emitted a record of another group");
        else if (!combined.empty() && pair.key < combined.back().key)
          attempt.Fail(kBrokenRule, "", "combine() emitted a lower key than before");
        combined.push_back(std::move(pair));
      }
    });
    return combined;
  }

  void ReduceAll(std::vector<std::vector<Pair>>& outputs, Result& result) {
    std::mt19937_64 random(options_.seed);
    for (std::size_t i = outputs.size(); options_.seed != 0 && i > 1; --i)
      std::swap(outputs[i - 1], outputs[random() % i]);
    std::vector<std::vector<Pair>> partitions(options_.partitions);
    if (!Distribute(outputs, partitions, result)) return;
    outputs.clear();
    for (std::uint32_t p = 0; p < options_.partitions; ++p) {
      if (!RunReduce(std::move(partitions[p]), p, result)) return;
    }
  }

  // Moves the records to their partitions.
  bool Distribute(std::vector<std::vector<Pair>>& outputs,
                  std::vector<std::vector<Pair>>& partitions, Result& result) {
    detail::Attempt attempt(def_, options_, MR_PHASE_MAP, 0);
    const std::vector<std::string> bounds = Bounds(outputs);
    for (auto& output : outputs) {
      for (Pair& pair : output) {
        if (!attempt.ok()) return End(attempt, result);
        const std::uint32_t p = PartitionOf(attempt, pair.key, bounds);
        if (p >= partitions.size()) {
          if (!attempt.failure)
            attempt.Fail(kBrokenRule, "mr::test", "partition() returned " + std::to_string(p));
          return End(attempt, result);
        }
        partitions[p].push_back(std::move(pair));
        ++result.shuffled_records;
      }
    }
    // The engine has no such attempt, so only its warnings count.
    for (const auto& [cell, n] : attempt.counters) {
      if (cell.first == "warning") result.counter_cells.try_emplace(cell, n);
    }
    return true;
  }

  // For a total order: the lowest group of each partition but the first.
  std::vector<std::string> Bounds(const std::vector<std::vector<Pair>>& outputs) const {
    std::vector<std::string> keys, bounds;
    if (def_.partition_kind != MR_PARTITION_RANGE) return bounds;
    for (const auto& output : outputs) {
      for (const Pair& pair : output) keys.emplace_back(GroupOf(pair.key));
    }
    std::sort(keys.begin(), keys.end());
    for (std::size_t p = 1; !keys.empty() && p < options_.partitions; ++p)
      bounds.push_back(keys[p * keys.size() / options_.partitions]);
    return bounds;
  }

  std::uint32_t PartitionOf(detail::Attempt& attempt, const std::string& key,
                            const std::vector<std::string>& bounds) {
    const std::uint32_t n = options_.partitions;
    if (def_.partition_kind == MR_PARTITION_RANGE) {
      const auto above = std::upper_bound(bounds.begin(), bounds.end(), GroupOf(key));
      return static_cast<std::uint32_t>(above - bounds.begin());
    }
    if (def_.partition == nullptr)
      return static_cast<std::uint32_t>(std::hash<View>()(GroupOf(key)) % n);
    std::uint32_t p = 0;
    attempt.Call(MR_PHASE_PARTITION, [&] {
      p = def_.partition(attempt.instance(), detail::ToBytes(key), n);
      return MR_OK;
    });
    return p;
  }

  bool RunReduce(std::vector<Pair> pairs, std::uint32_t index, Result& result) {
    detail::Attempt attempt(def_, options_, MR_PHASE_REDUCE, index);
    detail::Window sink(options_.window_bytes);
    AllowOutput(attempt, sink);
    if (attempt.ok() && options_.combines > 1) pairs = Combine(attempt, std::move(pairs));
    Sort(pairs);
    if (options_.reverses_groups && options_.seed != 0 && (def_.flags & MR_JOB_ANY_ORDER) != 0) {
      std::stable_sort(pairs.begin(), pairs.end(), [this](const Pair& a, const Pair& b) {
        return GroupOf(a.key) > GroupOf(b.key);
      });
    }
    EachGroup(attempt, MR_PHASE_REDUCE, pairs, def_.reduce, sink, [&](const std::string&) {
      result.ends_lines = result.ends_lines && sink.EndsLine();
    });
    Finish(attempt, sink);
    TakeOutput(sink, result);
    return End(attempt, result);
  }

  const mr_job_def& def_;
  Options options_;
  rows::Layout layout_;                  // of the current input
  const ArrowSchema* schema_ = nullptr;  // of the current input, if it has rows
};

}  // namespace mr::test
