// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The functions of mr_abi.h, implemented by a job struct. No exception leaves this file.
#pragma once

#include <cxxabi.h>

#include <cstdlib>
#include <deque>  // plugins may rely on it
#include <new>
#include <typeinfo>

#include <mr/check.hpp>
#include <mr/codec_check.hpp>
#include <mr/detail/fold_states.hpp>
#include <mr/detail/job_warnings.hpp>
#include <mr/detail/watched_name.hpp>
#include <mr/fields.hpp>

namespace mr::detail {

inline void Report(const mr_task* task, int kind, View type, View what) {
  task->fail(task->host, kind, ToBytes(type), ToBytes(what));
}

[[gnu::cold, gnu::noinline]] inline void Report(const mr_task* task, int kind,
                                                const std::exception& e) {
  Report(task, kind, Demangle(typeid(e).name()), e.what());
}

// Call it in a catch block. Reports the exception to the host, and returns the result for the ABI
// call.
[[gnu::cold]] inline int ReportCurrentException(const mr_task* task) {
  try {
    throw;
  } catch (const Stop&) {
    return MR_STOP;
  } catch (const Failed&) {
  } catch (const BadRecord& e) {
    Report(task, MR_FAIL_BAD_RECORD, e);
  } catch (const Fatal& e) {
    Report(task, MR_FAIL_FATAL, e);
  } catch (const std::bad_alloc& e) {
    Report(task, MR_FAIL_MEMORY, e);
  } catch (const std::exception& e) {
    Report(task, MR_FAIL_EXCEPTION, e);
  } catch (...) {
    const std::type_info* type = abi::__cxa_current_exception_type();
    const std::string name = type != nullptr ? Demangle(type->name()) : Joined({"unknown"});
    Report(task, MR_FAIL_EXCEPTION, name,
           Joined({"an exception that is not a std::exception, of type ", name}));
  }
  return MR_FAILED;
}

[[gnu::cold, gnu::noinline]] inline void WarnOfSecondLoop() { Warn(codes::kSecondLoop); }

// Converts framed records to text or rows, for a job with a reduce that runs without reduce tasks.
template <class K, class V, bool kRaw, Form kOutput>
class TextSink : public mr_sink {
 public:
  TextSink(mr_sink* out, RowSink* rows) : mr_sink{}, out_(out), rows_(rows) {}

  // Call it once, before the first record.
  [[gnu::noinline]] mr_sink* Open() {
    size = sizeof(mr_sink);
    format = out_->format;
    more = [](mr_sink* self, std::size_t need) {
      return static_cast<TextSink*>(self)->Drain(need);
    };
    named = [](mr_sink* self, mr_bytes name) {
      mr_sink* const target = static_cast<TextSink*>(self)->out_;
      return target->named != nullptr ? target->named(target, name) : nullptr;
    };
    Reset(1 << 16);
    return this;
  }
  [[gnu::noinline]] int Drain(std::size_t need) {
    if constexpr (HasText<K>() && HasText<V>()) {
      try {
        Write();
      } catch (const BadRecord& e) {
        // The record that has emitted this value is no longer known, so it cannot be skipped.
        if (kOutput == Form::kRows) throw Fatal(e.what());
        throw;
      }
    } else {
      throw Fatal("what map emits has no text form: run the job with reduce tasks (-r 1 or more)");
    }
    Reset(need);
    return 0;
  }

 private:
  void Write() {
    View frames(buffer_.data(), static_cast<std::size_t>(cursor - buffer_.data()));
    Out out = Out::WithForm<kOutput>(out_, rows_);
    while (!frames.empty()) {
      std::uint32_t sizes[2];
      std::memcpy(sizes, frames.data(), 8);
      Arena arena;
      const K key = decode<K>(frames.substr(8, sizes[0]), arena);
      const V value = decode<V>(frames.substr(8 + std::size_t{sizes[0]}, sizes[1]), arena);
      frames.remove_prefix(8 + std::size_t{sizes[0]} + sizes[1]);
      if constexpr (kRaw) {
        out.text(key, value);
      } else {
        out.kv(key, value);
      }
    }
  }
  void Reset(std::size_t need) {
    buffer_.Reserve(need);
    cursor = buffer_.data();
    end = cursor + buffer_.size();
  }
  mr_sink* out_;
  RowSink* rows_;
  Scratch buffer_;
};

// Sets this thread's scope during the construction of a job.
class ScopeGuard {
 public:
  explicit ScopeGuard(Scope* scope) { current_scope = scope; }
  ~ScopeGuard() { current_scope = nullptr; }
  ScopeGuard(const ScopeGuard&) = delete;
  ScopeGuard& operator=(const ScopeGuard&) = delete;
};

template <class T>
struct Instance {
  explicit Instance(const mr_task* abi)
      : owner(abi), task(owner.get()), running(task), scope{&task}, guard(&scope), job() {
    current_scope = nullptr;
    job.BindTask(&task);
  }
  std::conditional_t<kHasSetup<T> || kHasFinish<T>, WatchedTask, UnwatchedTask> owner;
  std::uint64_t first_input = 0;  // the hash of its name
  bool has_several_inputs = false;
  Task& task;
  RunningTask running;
  Scope scope;
  ScopeGuard guard;
  T job;
  Row<T> row;      // the current record, in formats with a row type
  KeyBytes group;  // the current group's bytes: a record is only valid until the next one
  Arena arena;
  const bool is_reference_run = task.param(kReferenceRunParam).has_value();
  LoopHistory reduce_loops, combine_loops;
  // For other jobs, this is only the empty tag of their format.
  std::conditional_t<kWritesRows<T>, RowOutputs<>, typename OutputOf<T>::type> outputs{
      typename OutputOf<T>::type()};

  [[no_unique_address]] FoldTableOf<T> folds;
  [[no_unique_address]] HeldGroupsOf<T> held_groups;
  OperatorChecks<T> operator_checks;
  std::conditional_t<MayTearGroups<T>, PartitionCheck<T>, NoCheck> partition_check;

  RowSink* rows() {
    if constexpr (kWritesRows<T>) return &outputs;
    return nullptr;
  }
  Out OutTo(mr_sink* sink) { return Out::WithForm<kForm<T>>(sink, rows()); }
};

template <class T>
struct Adapter {
  using Self = Instance<T>;

  static void* Create(const mr_task* abi) {
    Self* self = nullptr;
    try {
      self = new Self(abi);
      if (self->is_reference_run) marks_missing_fields = true;
      self->scope.side_files.Each(
          [self](SideFile& file) { self->scope.load_side_file(file, self->task); });
      CheckDeclarations<T>();
      if constexpr (kHasSetup<T>) {
        if (self->is_reference_run && self->task.is_map) self->task.input_name = kNoInputName;
        if (self->owner.IsNameReadBy([self] { self->job.setup(self->task); }))
          Warn(codes::kInputNameInSetup);
        self->task.input_name = {};
      }
      self->task.AddDeferredCounts();
      return self;
    } catch (...) {
      Destroy(self);
      ReportCurrentException(abi);
      return nullptr;
    }
  }
  [[gnu::noinline]] static void Destroy(void* instance) {
    Self* const self = static_cast<Self*>(instance);
    if (self != nullptr) current_task = &self->task;
    if (marks_missing_fields) marks_missing_fields = false;  // other runs only read it
    delete self;
  }

  template <class F>
  static int Guarded(void* instance, F call) {
    Self& self = *static_cast<Self*>(instance);
    current_task = &self.task;
    try {
      call(self);
      self.task.AddDeferredCounts();
      return MR_OK;
    } catch (...) {
      return ReportCurrentException(self.task.abi());
    }
  }

  // Calls body(emit). Its Emit writes records to `sink`, or text if there are no reduce tasks.
  // `in`: the records that map() gets, or null.
  template <class F>
  static void WithEmit(Self& self, mr_sink* sink, const mr_records* in, F body) {
    using K = typename T::Key;
    using V = typename T::Value;
    // There is only one call of `body`, so that the job's loop is compiled once.
    const bool is_text = self.task.partition_count == 0;
    TextSink<K, V, kRawOutput<T>, kForm<T>> text(sink, self.rows());
    const View input = in != nullptr ? BytesOf(*in) : View();
    mr::Emit<K, V> emit(is_text ? text.Open() : sink, input, kCounts<T> && !is_text);
    const auto attach = [&](auto& to) {
      if constexpr (requires { self.folds.Attach(to, sink, in); }) self.folds.Attach(to, sink, in);
    };
    attach(emit);
    if constexpr (!std::is_empty_v<OperatorChecks<T>>)
      emit.SetObserver(&self.operator_checks, &OperatorChecks<T>::Observe);
    if constexpr (SendsPartials<T>) {
      TaggingSink<K, V, PartialsOf<T>> tagging(sink);
      attach(tagging.emit());
      if (!is_text) emit.ForwardTo(&tagging, &tagging.Take);
      body(emit);
    } else {
      body(emit);
    }
    if (is_text) text.Drain(0);
  }

  // All records lie in one buffer, in order.
  static View BytesOf(const mr_records& records) {
    if (records.count == 0) return {};
    const mr_bytes& last = records.records[records.count - 1];
    const char* const begin = records.records[0].data;
    return View(begin, static_cast<std::size_t>(last.data + last.size - begin));
  }

  static int Map(void* instance, const mr_records* records, mr_sink* sink) {
    return Guarded(instance, [&](Self& self) {
      if constexpr (kReadsRows<T> || kReadsTags<T> || kWritesRows<T>) {
        // Hosts before ABI 1.2 look only at the plugin's tag, so they get this far.
        if (records->size <= offsetof(mr_records, batch)) RefuseHostWithoutRows();
      }
      if constexpr (kMapOnly<T>) {
        Out out = self.OutTo(sink);
        MapAll(self, *records, out);
      } else {
        WithEmit(self, sink, records, [&](auto& emit) { MapToEmit(self, *records, emit); });
      }
    });
  }

  static int Reduce(void* instance, mr_group* group, mr_sink* sink) {
    return Guarded(instance, [&](Self& self) {
      WithGroup(self, group, self.reduce_loops,
                [&](const typename T::Group& name, typename T::Values& values) {
                  [[maybe_unused]] Out out = self.OutTo(sink);
                  if constexpr (kHasReduce<T>) {
                    if constexpr (ChecksEachKey<T>) CheckKeyFits<T>(name);
                    self.job.reduce(name, values, out);
                  } else if constexpr (Fold<typename T::Reduce, typename T::Value>) {
                    FoldReduce<T, typename T::Reduce>(name, values, out);
                  } else if constexpr (HoldsGroups<T>) {
                    self.held_groups.Add(self.job, name, values);
                  } else if constexpr (requires { T::Reduce::kMrCallsJob; }) {
                    T::Reduce::ReduceWith(self.job, name, values, out);
                  } else {
                    T::Reduce::template reduce<T>(name, values, out, self.task);
                  }
                });
    });
  }

  static int Combine(void* instance, mr_group* group, mr_sink* sink) {
    return Guarded(instance, [&](Self& self) {
      WithGroup(self, group, self.combine_loops,
                [&](const typename T::Group& name, typename T::Values& values) {
                  using C = typename CombinerOf<T>::type;
                  mr::Emit<typename T::Key, typename T::Value> emit(sink);
                  if constexpr (kHasCombine<T>) {
                    self.job.combine(name, values, emit);
                    // No later call is certain, so this cannot wait for the end of the task.
                    if (self.combine_loops.has_starved_loop()) WarnOfSecondLoop();
                  } else if constexpr (Fold<C, typename T::Value>) {
                    FoldCombine<T, C>(values, emit);
                  } else {
                    C::template combine<T>(values, emit, self.task);
                  }
                });
    });
  }

  static int Finish(void* instance, mr_sink* sink) {
    return Guarded(instance, [&](Self& self) {
      self.task.abi()->where->record_data = nullptr;
      if constexpr (kMapOnly<T>) {
        Out out = self.OutTo(sink);
        if constexpr (kHasFinish<T>) FinishMap(self, out);
      } else {
        if (self.task.is_map) {
          if constexpr (requires(T& t, typename T::Emit& e) { t.finish(e); }) {
            WithEmit(self, sink, nullptr, [&](auto& emit) { FinishMap(self, emit); });
          }
          self.folds.Drain(sink);
        } else {
          if constexpr (kHasReduce<T>) {
            if (self.reduce_loops.has_starved_loop()) WarnOfSecondLoop();
          }
          if constexpr (HoldsGroups<T>) {
            Out out = self.OutTo(sink);
            self.held_groups.Write(self.job, out);
          }
          if constexpr (requires(T& t, Out& o) { t.finish(o); }) {
            Out out = self.OutTo(sink);
            self.job.finish(out);
          }
        }
      }
      if constexpr (kWritesRows<T>) self.outputs.Finish(sink);
    });
  }

  static int Check(void* instance, mr_bytes lower, mr_bytes key, mr_bytes value) {
    return Guarded(instance, [&](Self&) {
      View bytes = ToView(value);
      if constexpr (SendsPartials<T>) {
        if (IsPartial(bytes))
          return CheckCodecs<typename T::Key, Tagged<PartialsOf<T>>>(ToView(lower), ToView(key),
                                                                     bytes);
        bytes.remove_prefix(1);
      }
      CheckCodecs<typename T::Key, Sent<T>>(ToView(lower), ToView(key), bytes);
    });
  }

  static std::size_t GroupSize(mr_bytes key) {
    try {
      return Grouping<typename T::Key, typename T::GroupBy>::Size(ToView(key));
    } catch (...) {
      return key.size;  // torn bytes: decoding reports them later, where it can
    }
  }

  // Returns UINT32_MAX, which is not a valid partition, after fail().
  static std::uint32_t Partition(void* instance, mr_bytes key, std::uint32_t count) {
    std::uint32_t partition = UINT32_MAX;
    Guarded(instance, [&](Self& self) {
      if constexpr (kHasPartition<T>) {
        self.arena.clear();
        const auto decoded = decode<typename T::Key>(ToView(key), self.arena);
        partition = static_cast<std::uint32_t>(self.job.partition(decoded, count));
        self.partition_check.Add(ToView(key), partition);
      } else {
        constexpr std::size_t kParts = kByFirst<typename PartitionOf<T>::type>;
        partition = Scale(
            Hash(ToView(key).substr(0, PrefixSize<typename T::Key, kParts>(ToView(key)))), count);
      }
    });
    return partition;
  }

 private:
  static void FinishMap(Self& self, auto& emit) {
    if (!self.has_several_inputs) return (void)self.job.finish(emit);
    if (self.owner.IsNameReadBy([&] { self.job.finish(emit); })) Warn(codes::kInputNameInFinish);
  }

  // Not inlined, so that the job's loop has all registers to itself.
  template <class E>
  [[gnu::noinline]] static void MapToEmit(Self& self, const mr_records& in, E& emit) {
    MapAll(self, in, emit);
  }

  template <class E>
  static void MapAll(Self& self, const mr_records& in, E& emit) {
    Task& task = self.task;
    mr_where& where = *task.abi()->where;
    task.input_name = ToView(in.input_name);
    task.input_tag = ToView(in.input_tag);
    if constexpr (kHasFinish<T>) {
      const std::uint64_t input = Hash(task.input_name);
      if (self.first_input == 0) self.first_input = input;
      self.has_several_inputs |= input != self.first_input;
    }
    if constexpr (kFilter<T>) {
      KeepRows(self.job, in, task, emit.sink());
    } else if constexpr (kReadsRows<T>) {
      EachRow<InputStruct<T>, !std::is_empty_v<FoldTableOf<T>>>(
          in, task, [&](const InputStruct<T>& row, std::uint32_t) { self.job.map(row, emit); });
    } else if constexpr (kReadsAnyRows<T>) {
      self.row.Each(in, task, kWritesAnyRows<T>,
                    [&](const Row<T>& row) { self.job.map(row, emit); });
    } else if constexpr (kReadsTags<T>) {
      EachTaggedRow(Row<T>(), in, task, [&](const auto& row) { self.job.map(row, emit); });
    } else if constexpr (std::is_same_v<Row<T>, File>) {
      self.row.open(in.file, task.input_name, &where);
      self.job.map(self.row, emit);
    } else {
      MapRecords(self, in, emit);
    }
  }

  static bool KnowsRows(const mr_records& in) {
    return in.size >= offsetof(mr_records, leave_out) + sizeof in.leave_out;
  }

  // Returns false if the row is malformed and the host has left it out.
  static bool ParseRow(Self& self, const mr_records& in, std::uint32_t index) {
    try {
      self.row.parse(ToView(in.records[index]));
      return true;
    } catch (const BadRecord& e) {
      const bool may_ask = KnowsRows(in) && in.leave_out != nullptr;
      if (may_ask && in.leave_out(in.host, index, ToBytes(e.what())) != 0) return false;
      throw;
    }
  }

  template <class E>
  static void MapRecords(Self& self, const mr_records& in, E& emit) {
    Task& task = self.task;
    mr_where& where = *task.abi()->where;
    if constexpr (std::is_same_v<Row<T>, CsvRow>) {
      if (KnowsRows(in) && in.separator != 0)
        self.row.set_layout(in.separator, in.exact_width != 0, in.skips_header != 0);
    }
    if constexpr (kHasHead<T>) self.row.parse_head(ToView(in.head), task.input_name);
    const auto offset_of = [&in](const mr_bytes& record) {
      return in.first_offset + static_cast<std::uint64_t>(record.data - in.records[0].data);
    };
    // A store through a char* could change `in`, so only copies stay in registers.
    const mr_bytes* const records = in.records;
    const std::uint64_t first_no = in.first_no;
    for (std::uint32_t i = 0, count = in.count; i < count; ++i) {
      const mr_bytes bytes = records[i];
      if constexpr (kHasHead<T>) {
        if (offset_of(bytes) == in.head_offset) continue;
      }
      where.record_data = bytes.data;
      where.record_size = bytes.size;
      where.record_no = task.record_no = first_no + i;
      if constexpr (std::is_same_v<Row<T>, KeyValueLine>) {
        self.row.parse(ToView(bytes));
        self.job.map(self.row.key, self.row.value, emit);
      } else if constexpr (!std::is_same_v<Row<T>, WholeRecord>) {
        if (ParseRow(self, in, i)) self.job.map(std::as_const(self.row), emit);
      } else if constexpr (MapsView<T, E>) {
        self.job.map(ToView(bytes), emit);
      } else {
        const Record record{ToView(bytes), task.input_name, task.input_tag, offset_of(bytes),
                            task.record_no};
        self.job.map(record, emit);
      }
    }
  }

  template <class F>
  [[gnu::always_inline]] static void WithGroup(Self& self, mr_group* group, LoopHistory& loops,
                                               F body) {
    using By = Grouping<typename T::Key, typename T::GroupBy>;
    mr_bytes key{}, value{};
    const int answer = group->next(group->host, &key, &value);
    if (answer < 0) throw Stop{};
    if (answer == 0) return;
    self.group.assign(View(key.data, By::Size(ToView(key))));
    View bytes = self.group.view();
    if (self.is_reference_run) [[unlikely]]
      bytes = CopyTo(self.arena, bytes);
    else
      self.arena.clear();
    typename T::Values values(group, key, value, &loops, By::kFull ? &self.group : nullptr);
    body(By::Decode(bytes, self.arena), values);
  }
};

}  // namespace mr::detail
