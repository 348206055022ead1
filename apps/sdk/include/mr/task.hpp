// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// A job's access to its attempt: inputs, counters, status, log.
#pragma once

#include <pthread.h>

#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <optional>

#include <mr/detail/diagnostic_codes.hpp>
#include <mr/value_text.hpp>

namespace mr {

enum LogLevel : int {
  Debug = MR_LOG_DEBUG,
  Info = MR_LOG_INFO,
  Warning = MR_LOG_WARNING,
  Error = MR_LOG_ERROR
};

// A small random generator (SplitMix64); usable with <random>'s distributions.
class Rng {
 public:
  using result_type = std::uint64_t;
  explicit Rng(std::uint64_t seed) : state_(seed) {}
  static constexpr result_type min() { return 0; }
  static constexpr result_type max() { return UINT64_MAX; }
  result_type operator()() {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15u);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
  }
  // In [0, n); 0 for n = 0. (The bias is below n / 2^64.)
  std::uint64_t below(std::uint64_t n) { return n == 0 ? 0 : (*this)() % n; }
  // In [0, 1).
  double uniform() { return static_cast<double>((*this)() >> 11) * 0x1p-53; }

 private:
  std::uint64_t state_;
};

// The lines of a side file. The views are valid as long as this object exists.
class SideLines {
 public:
  explicit SideLines(std::string text) : text_(std::move(text)) {
    each_line(text_, [this](View line) { lines_.push_back(line); });
  }
  // Leaves out a byte order mark.
  static SideLines read(const std::string& path);
  SideLines(const SideLines&) = delete;
  SideLines& operator=(const SideLines&) = delete;
  auto begin() const { return lines_.begin(); }
  auto end() const { return lines_.end(); }
  std::size_t size() const { return lines_.size(); }

 private:
  std::string text_;
  std::vector<View> lines_;
};

class Task;

namespace detail {
// The task that runs on this thread; set around every call from the host.
[[gnu::visibility("hidden")]] inline constinit thread_local Task* current_task = nullptr;
// The task of the threads that a job starts. Guarded by TaskLock.
[[gnu::visibility("hidden")]] inline constinit Task* process_task = nullptr;

// Whether the plugin calls a function whose effect depends on which keys a task gets. Its joins are
// then never broadcast. Such a function is a template that names kNeedsShuffle, so that the flag is
// set, at load time, only in plugins that instantiate it.
[[gnu::visibility("hidden")]] inline constinit bool needs_shuffle = false;
template <class>
[[gnu::visibility("hidden")]] inline const bool kNeedsShuffle = (needs_shuffle = true);

// Guards what a task shares with other threads. <mutex> would slow down every compilation.
[[gnu::visibility("hidden")]] inline pthread_mutex_t task_mutex = PTHREAD_MUTEX_INITIALIZER;
class TaskLock {
 public:
  TaskLock() { ::pthread_mutex_lock(&task_mutex); }
  ~TaskLock() { ::pthread_mutex_unlock(&task_mutex); }
  TaskLock(const TaskLock&) = delete;
  TaskLock& operator=(const TaskLock&) = delete;
  // Null if no task runs.
  Task* task() const { return current_task != nullptr ? current_task : process_task; }
};

// Identifies the calling thread. In a shared object, reading a thread_local would cost a call.
inline const void* ThisThread() {
#if defined(__x86_64__) || defined(__aarch64__)
  return __builtin_thread_pointer();
#else
  return &current_task;
#endif
}

[[gnu::cold]] inline void WarnOfOverflow(View counter);
inline void AddToCounter(std::int64_t& total, std::int64_t by, const auto& name) {
  if (__builtin_add_overflow(total, by, &total)) WarnOfOverflow(name);
}
}  // namespace detail

// Other threads may call count() and log().
class Task {
 public:
  explicit Task(const mr_task* abi)
      : job_id(detail::ToView(abi->job_id)),
        job_name(detail::ToView(abi->job_name)),
        worker_name(detail::ToView(abi->worker_name)),
        job_dir(detail::ToView(abi->job_dir)),
        scratch_dir(detail::ToView(abi->scratch_dir)),
        task_index(abi->task_index),
        attempt(abi->attempt),
        partition_count(abi->partition_count),
        seed(abi->seed),
        is_map(abi->phase == MR_PHASE_MAP),
        abi_(abi),
        rng_(abi->seed) {}
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  // The current record, in map(). Empty or 0 elsewhere.
  View input_name;                       // absolute path of the input file
  View input_tag;                        // TAG of -I TAG=PATH
  std::uint64_t record_no = 0;           // within this task's split, from 0
  std::uint64_t record_offset() const {  // of the record's first byte in the (decompressed) file
    const mr_where& where = *abi_->where;
    if (where.record_data == nullptr) return 0;
    return where.batch_offset + static_cast<std::uint64_t>(where.record_data - where.batch_data);
  }

  const View job_id, job_name, worker_name;
  const View job_dir;      // directory shared by all tasks of the job; empty if none was given
  const View scratch_dir;  // private to this attempt, removed after it
  const std::uint32_t task_index, attempt;
  const std::uint32_t partition_count;  // 0: map only
  const std::uint64_t seed;             // from job and task; the same in every attempt
  const bool is_map;

  // Adds to a counter. Only the counters of successful attempts count.
  void count(View group, View name, std::int64_t by = 1) {
    if (thread_ != detail::ThisThread()) [[unlikely]]
      return DeferCount(detail::TaskLock(), group, name, by);
    detail::AddToCounter(*cell(group, name), by, name);
  }
  void count(View name, std::int64_t by = 1) { count("user", name, by); }

  // Shows a message beside the task. Also tells the engine that a long call makes progress.
  void status(View message) { abi_->status(abi_->host, detail::ToBytes(message)); }
  void log(LogLevel level, View message) {
    const detail::TaskLock lock;
    abi_->log(abi_->host, level, detail::ToBytes(message));
  }

  // The bytes of --task-memory, for a job that sizes its own buffers.
  std::uint64_t memory_budget() const {
    constexpr std::uint64_t kDefaultBytes = 512u << 20;  // an older host does not tell
    return abi_->size > offsetof(mr_task, task_memory) ? abi_->task_memory : kDefaultBytes;
  }

  // Seeded by job and task, not by attempt, so a repeated attempt draws the same numbers.
  template <class Used = void>
  Rng& rng() {
    (void)&detail::kNeedsShuffle<Used>;
    if (repeats_draws_) [[unlikely]]
      WarnOfRepeatedDraws();
    return rng_;
  }

  // The round of a stage with `repeat`, from 1. It is 1 in any other job.
  std::uint32_t round() const { return round_; }

  // The path of the side file from -f NAME=PATH. Prefer an mr::SideFile member: mrsubmit checks it.
  std::string side(View name) const {
    const mr_bytes path = abi_->side_path(abi_->host, detail::ToBytes(name));
    if (path.size == MR_UNSET) {
      throw Fatal(detail::Joined(
          {"there is no side file named ", detail::Quote(name), ": pass -f ", name, "=PATH"}));
    }
    return std::string(detail::ToView(path));
  }
  bool has_side(View name) const {
    return abi_->side_path(abi_->host, detail::ToBytes(name)).size != MR_UNSET;
  }
  SideLines side_lines(View name) const { return SideLines::read(side(name)); }

  // A parameter's text, from -P or the declared default.
  std::optional<View> param(View name) const {
    const mr_bytes text = abi_->param(abi_->host, detail::ToBytes(name));
    if (text.size == MR_UNSET) return std::nullopt;
    return detail::ToView(text);
  }

  const mr_task* abi() const { return abi_; }
  std::int64_t* cell(View group, View name) {
    for (std::size_t i = 0; i < cell_count_; ++i) {
      const Cell& c = cells_[i];
      if (c.name == name && c.group == group) return c.value;
    }
    std::int64_t* value = abi_->counter(abi_->host, detail::ToBytes(group), detail::ToBytes(name));
    if (value == nullptr) throw detail::Failed{};
    if (cell_count_ < kCellsMax)
      cells_[cell_count_++] = {detail::CopyTo(names_, group), detail::CopyTo(names_, name), value};
    return value;
  }

  // For the SDK: reports a diagnostic that has no arguments. It is cheap to repeat.
  void WarnOften(const detail::codes::Code& code) {
    if (std::exchange(last_warning_, &code) != &code) *cell("warning", code.code) = 1;
  }

  // For the SDK. Cells are written without a lock, so the counts of other threads wait until the
  // task's own thread calls AddDeferredCounts().
  [[gnu::cold, gnu::noinline]] void DeferCount(const detail::TaskLock&, View group, View name,
                                               std::int64_t by) {
    DeferredCount* entry = deferred_;
    while (entry != nullptr && (entry->name != name || entry->group != group)) entry = entry->next;
    if (entry == nullptr) {
      entry = new (deferred_memory_.take(sizeof *entry))
          DeferredCount{detail::CopyTo(deferred_memory_, group),
                        detail::CopyTo(deferred_memory_, name), 0, deferred_};
      __atomic_store_n(&deferred_, entry, __ATOMIC_RELAXED);
    }
    detail::AddToCounter(entry->value, by, name);
  }
  void AddDeferredCounts() {
    if (__atomic_load_n(&deferred_, __ATOMIC_RELAXED) != nullptr) [[unlikely]]
      DrainDeferred();
  }

 private:
  struct DeferredCount {
    View group, name;
    std::int64_t value;
    DeferredCount* next;
  };
  [[gnu::cold, gnu::noinline]] void DrainDeferred() noexcept {
    const detail::TaskLock lock;
    for (; deferred_ != nullptr; deferred_ = deferred_->next) {
      std::int64_t* const total = abi_->counter(abi_->host, detail::ToBytes(deferred_->group),
                                                detail::ToBytes(deferred_->name));
      if (total == nullptr) continue;  // the host fails the attempt
      detail::AddToCounter(*total, deferred_->value, deferred_->name);
    }
    deferred_memory_.clear();
  }

  static std::uint32_t ReadRound() {
    const char* const text = std::getenv("MR_ROUND");
    return text == nullptr ? 1 : static_cast<std::uint32_t>(std::strtoul(text, nullptr, 10));
  }
  [[gnu::cold, gnu::noinline]] void WarnOfRepeatedDraws() {
    repeats_draws_ = false;
    count("warning", detail::codes::kRoundsRepeatDraws.code);
  }

  struct Cell {
    View group, name;
    std::int64_t* value = nullptr;
  };
  static constexpr std::size_t kCellsMax = 16;
  const mr_task* abi_;
  Rng rng_;
  const std::uint32_t round_ = ReadRound();
  bool repeats_draws_ = std::getenv("MR_ROUND_REPEATS_SEED") != nullptr;
  Cell cells_[kCellsMax];  // the first few, to make count() in map() cheap
  std::size_t cell_count_ = 0;
  Arena names_;  // of the cells
  const detail::codes::Code* last_warning_ = nullptr;
  const void* const thread_ = detail::ThisThread();
  DeferredCount* deferred_ = nullptr;  // guarded by TaskLock, like its memory
  Arena deferred_memory_;
};

namespace detail {
// All that the SDK's reducers get of a task. It does not show how the job is divided.
class TaskParams {
 public:
  TaskParams() = default;
  TaskParams(const Task& task) : task_(&task) {}
  std::optional<View> param(View name) const { return task_->param(name); }

 private:
  const Task* task_ = nullptr;
};

// Makes a task available to all threads, from before its job's constructor to after the destructor.
class RunningTask {
 public:
  [[gnu::noinline]] explicit RunningTask(Task& task) : task_(task) {
    const TaskLock lock;
    current_task = process_task = &task;
  }
  [[gnu::noinline]] ~RunningTask() {
    task_.AddDeferredCounts();
    const TaskLock lock;
    current_task = nullptr;
    if (process_task == &task_) process_task = nullptr;
  }
  RunningTask(const RunningTask&) = delete;
  RunningTask& operator=(const RunningTask&) = delete;

 private:
  Task& task_;
};

// Warns if an object is used outside the thread that made it. The job may hold a lock of its own,
// so this is no error.
class ThreadCheck {
 public:
  [[gnu::always_inline]] void operator()() const {
    if (owner_ != ThisThread()) [[unlikely]]
      CountCall();
  }

 private:
  [[gnu::cold, gnu::noinline]] static void CountCall() noexcept {
    const TaskLock lock;
    if (lock.task() == nullptr) return;
    lock.task()->DeferCount(lock, "warning", codes::kOtherThread.code, 1);
  }
  const void* owner_ = ThisThread();
};

// The name, in the group "warning", of the counter by which a task reports a diagnostic.
[[gnu::cold, gnu::noinline]] inline std::string WarningName(
    const codes::Code& code, std::initializer_list<View> arguments = {}) {
  constexpr std::size_t kBytesMax = 248;  // the host refuses a longer name
  std::string name(code.code);
  for (const View argument : arguments) name.append(1, '\x1f').append(argument);
  return name.substr(0, kBytesMax);
}

// Reports a diagnostic once for this thread's task, if it has one.
[[gnu::cold, gnu::noinline]] inline void Warn(const codes::Code& code,
                                              std::initializer_list<View> arguments = {}) {
  if (current_task != nullptr) *current_task->cell("warning", WarningName(code, arguments)) = 1;
}
inline void WarnOfOverflow(View counter) {
  try {
    Warn(codes::kCounterOverflow, {counter});
  } catch (...) {  // NOLINT(bugprone-empty-catch): destructors may count, and must not throw
  }
}
}  // namespace detail

inline SideLines SideLines::read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  if (!file)
    throw std::runtime_error(detail::Joined({"cannot read the side file ", detail::Quote(path)}));
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  if (text.find('\0') != std::string::npos)  // as in UTF-16 and compressed files
    detail::Warn(detail::codes::kSideFileNul);
  return SideLines(std::move(text));
}

// Writes one line to the attempt's log: mr::log(mr::Info, "read ", n, " lines"). The log also gets
// everything that is written to std::cerr. Any thread may call it while a task runs.
template <class... T>
void log(LogLevel level, const T&... pieces) {
  std::string text;
  (detail::WriteText(pieces, [&text](View bytes) { text += bytes; }), ...);
  const detail::TaskLock lock;
  if (const Task* const task = lock.task())
    task->abi()->log(task->abi()->host, level, detail::ToBytes(text));
}

}  // namespace mr
