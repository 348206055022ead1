#include "coordinator/core/state/state.h"

#include <algorithm>
#include <functional>
#include <numeric>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/wire/bands.h"
#include "common/wire/engine_counters.h"
#include "common/wire/request_size.h"
#include "coordinator/core/state/job_memory.h"

namespace mr::coordinator {

void Completion::PackCounters() {
  constexpr ptrdiff_t kUnpackedMax = 32;
  constexpr uint64_t kRecordBytesPerValue = 3;
  const auto is_users = [](const auto& counter) { return !wire::IsEngineCounter(counter.first); };
  if (std::ranges::count_if(counters, is_users) <= kUnpackedMax) return;
  wire::Counters users = counters;
  std::erase_if(users, std::not_fn(is_users));
  std::erase_if(counters, is_users);
  for (const auto& [name, value] : users) packed_record_bytes += name.size() + kRecordBytesPerValue;
  packed_counters = PackElements<wire::Counters>({&users, 1});
}

wire::Counters Completion::UnpackCounters() const {
  if (packed_counters.empty()) return {};
  return std::move(UnpackElements<wire::Counters>(packed_counters).front());
}

wire::Counters Completion::AllCounters() const {
  wire::Counters all = UnpackCounters();
  all.insert(counters.begin(), counters.end());
  return all;
}

bool TaskEntry::FailedOn(const std::string& worker_name) const {
  return std::any_of(failures.begin(), failures.end(), [&](const FailedAttempt& failed) {
    return failed.worker_name == worker_name;
  });
}

void PartitionSums::Add(const std::vector<uint64_t>& more_bytes,
                        const std::vector<uint64_t>& more_records) {
  const auto add = [](std::vector<uint64_t>& sums, const std::vector<uint64_t>& more) {
    const size_t count = std::min(sums.size(), more.size());
    uint64_t total = 0;
    for (size_t i = 0; i < count; ++i) {
      total += more[i];
      sums[i] += more[i];
    }
    return total;
  };
  all_bytes += add(bytes, more_bytes);
  all_records += add(records, more_records);
}

void PartitionSums::Subtract(const wire::MapResult& result) {
  const auto subtract = [](std::vector<uint64_t>& sums, const std::vector<uint64_t>& bands) {
    const size_t width = wire::BandWidth(sums.size());
    uint64_t total = 0;
    for (size_t i = 0; i < std::min(sums.size(), bands.size() * width); ++i) {
      const size_t count = std::min(width, sums.size() - i / width * width);
      const uint64_t band = bands[i / width];
      const uint64_t share = std::min(sums[i], band / count + (i % width < band % count ? 1 : 0));
      sums[i] -= share;
      total += share;
    }
    return total;
  };
  all_bytes -= subtract(bytes, result.partition_bytes.Values());
  all_records -= subtract(records, result.partition_records.Values());
}

uint64_t PartitionSums::BytesOf(wire::PartitionRange range) const {
  return std::accumulate(bytes.begin() + range.first, bytes.begin() + range.end, uint64_t{0});
}

uint64_t PartitionSums::RecordsOf(wire::PartitionRange range) const {
  return std::accumulate(records.begin() + range.first, records.begin() + range.end, uint64_t{0});
}

double PartitionSums::WeightOf(wire::PartitionRange range) const {
  const auto own_bytes = static_cast<double>(BytesOf(range));
  if (all_records == 0) return own_bytes;
  const double record_bytes = static_cast<double>(all_bytes) / static_cast<double>(all_records);
  return (own_bytes + static_cast<double>(RecordsOf(range)) * record_bytes) / 2;
}

const Completion* TaskEntry::Latest() const {
  if (completion) return &*completion;
  return lost.empty() ? nullptr : &lost.front();
}

const wire::MapResult* TaskEntry::LatestMapResult() const {
  const Completion* latest = Latest();
  return latest == nullptr ? nullptr : std::get_if<wire::MapResult>(&latest->result);
}

void AddCounters(wire::Counters& sum, const wire::Counters& part, int64_t sign) {
  auto next = sum.begin();  // tasks mostly have the same names, so this hint saves the search
  for (const auto& [name, value] : part) {
    if (next == sum.end() || next->first != name) next = sum.try_emplace(name).first;
    int64_t& total = (next++)->second;
    if (__builtin_add_overflow(total, static_cast<__int128>(sign) * value, &total))
      sum["warning.jobs in which a counter overflowed 64 bits (use a counter of doubles)"] = 1;
  }
}

uint64_t JobEntry::ReducedBytes() const {
  if (reduces_completed == 0) return 0;
  if (reduces_completed == reduces.size()) return partitions.all_bytes;
  uint64_t bytes = 0;
  for (size_t i = 0; i < reduces.size(); ++i) {
    if (reduces[i].completion) bytes += partitions.BytesOf(RangeOf(static_cast<uint32_t>(i)));
  }
  return bytes;
}

EndedSums JobEntry::SumTasks() const {
  EndedSums all;
  const auto add_counters = [&all](const Completion& won) {
    AddCounters(all.counters, won.counters);
    AddCounters(all.counters, won.UnpackCounters());
    all.packed_counter_bytes += won.packed_counters.size();
  };
  for (size_t i = 0; i < maps.size(); ++i) {
    const uint64_t bytes = plan.BytesOf(i);
    all.input_bytes += bytes;
    if (!maps[i].completion) continue;
    all.mapped_bytes += bytes;
    add_counters(*maps[i].completion);
  }
  for (const TaskEntry& reduce : reduces) {
    if (reduce.completion) add_counters(*reduce.completion);
  }
  all.reduced_bytes = ReducedBytes();
  all.reported_bytes = ReportedBytes(*this);
  return all;
}

uint64_t JobEntry::InputBytesOf(const TaskId& task) const {
  return task.phase == Phase::kMap ? plan.BytesOf(task.index)
                                   : partitions.BytesOf(RangeOf(task.index));
}

bool JobEntry::HadOtherPartitions(const AttemptId& attempt) const {
  if (attempt.task.phase != Phase::kReduce || attempt.task.index >= formed.size()) return false;
  const wire::FormedReduce& reduce = formed[attempt.task.index];
  return std::pair(attempt.epoch, attempt.number) < std::pair(reduce.epoch, reduce.first_attempt);
}

PartitionSums JobEntry::SumsByReduce() const {
  if (formed.empty()) return partitions;
  std::vector<uint64_t> bytes(formed.size()), records(formed.size());
  for (const wire::FormedReduce& reduce : formed) {
    bytes[reduce.index] = partitions.BytesOf(reduce.range);
    records[reduce.index] = partitions.RecordsOf(reduce.range);
  }
  PartitionSums sums(formed.size());
  sums.Add(bytes, records);
  return sums;
}

std::vector<uint32_t> JobEntry::ReducesByPartition() const {
  std::vector<uint32_t> owners(partitions.bytes.size());
  for (uint32_t reduce = 0; reduce < reduces.size(); ++reduce)
    std::fill_n(owners.begin() + RangeOf(reduce).first, RangeOf(reduce).count(), reduce);
  return owners;
}

uint32_t JobEntry::give_up_limit(Phase phase) const {
  if (phase == Phase::kFinish) return 0;
  const uint64_t tasks = phase == Phase::kMap ? maps.size() : reduces.size();
  return static_cast<uint32_t>(tasks * spec.config.faults.max_failed_permille / 1000);
}

bool JobEntry::CanGiveUp(const TaskId& id) const {
  const TaskEntry* task = Find(id);
  if (task == nullptr || task->completion || task->granted || task->given_up || task->output_lost)
    return false;
  const uint32_t given_up = id.phase == Phase::kMap ? maps_given_up : reduces_given_up;
  return !task->failures.empty() && given_up < give_up_limit(id.phase);
}

const TaskEntry* JobEntry::Find(const TaskId& task) const {
  if (task.phase == Phase::kFinish) return nullptr;
  const PackedList<TaskEntry>& tasks = task.phase == Phase::kMap ? maps : reduces;
  return task.index < tasks.size() ? &tasks[task.index] : nullptr;
}

TaskEntry* JobEntry::Find(const TaskId& task) {
  if (std::as_const(*this).Find(task) == nullptr) return nullptr;
  return &(task.phase == Phase::kMap ? maps : reduces)[task.index];
}

const TaskEntry& JobEntry::At(const TaskId& task) const {
  const TaskEntry* entry = Find(task);
  CHECK(entry != nullptr) << "there is no entry for " << ToString(task);
  return *entry;
}

TaskEntry& JobEntry::At(const TaskId& task) {
  TaskEntry* entry = Find(task);
  CHECK(entry != nullptr) << "there is no entry for " << ToString(task);
  return *entry;
}

void JobEntry::CloseTasks() const {
  plan.inputs().Close();
  maps.CloseRead();
  reduces.CloseRead();
}

size_t JobEntry::PackTasks(size_t blocks) const {
  plan.inputs().Close();
  const size_t packed = maps.Pack(blocks);
  return packed + reduces.Pack(blocks - packed);
}

const JobEntry& State::At(JobId job) const {
  const JobEntry* entry = Find(job);
  CHECK(entry != nullptr) << "there is no entry for " << ToString(job);
  return *entry;
}

JobEntry& State::At(JobId job) { return const_cast<JobEntry&>(std::as_const(*this).At(job)); }

const TaskEntry& State::At(const TaskId& task) const { return At(task.job).At(task); }

TaskEntry& State::At(const TaskId& task) { return At(task.job).At(task); }

const JobEntry* State::Find(JobId job) const {
  const auto found = jobs.find(job);
  return found == jobs.end() ? nullptr : &found->second;
}

const JobEntry* State::FindNumber(uint64_t number) const {
  const auto found = jobs.lower_bound(JobId{number, 0});
  return found == jobs.end() || found->first.value != number ? nullptr : &found->second;
}

const TaskEntry* State::Find(const TaskId& task) const {
  const JobEntry* job = Find(task.job);
  return job == nullptr ? nullptr : job->Find(task);
}

Result<std::vector<StoredPage>> State::FindPages(const std::vector<std::string>& names) const {
  if (names.size() > wire::kMaxInputPages) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("the list of inputs has ", names.size(), " pages; the limit is ",
                       wire::kMaxInputPages, ". Split the job, or merge small files"));
  }
  std::vector<StoredPage> pages;
  for (const std::string& name : names) {
    const auto found = input_pages.find(name);
    if (found == input_pages.end())
      return Fail(ErrorCode::kNotFound, "a page of the job's inputs is missing; send all again");
    pages.push_back(found->second.page);
  }
  return pages;
}

bool State::HasPlugin(const std::string& sha256) const {
  const auto found = plugins.find(sha256);
  return found != plugins.end() && found->second.size_bytes > 0;
}

bool State::IsOpen(const TaskId& task) const {
  const JobEntry* job = Find(task.job);
  if (job == nullptr || job->stage != JobStage::kActive) return false;
  const TaskEntry* entry = job->Find(task);
  return entry != nullptr && !entry->completion && !entry->given_up;
}

DeathToll State::TollOf(const TaskId& task) const {
  DeathToll toll;
  for (const WorkerDeath& death : deaths) {
    if (std::find(death.tasks.begin(), death.tasks.end(), task) == death.tasks.end()) {
      if (toll.deaths > 0) ++toll.others;
      continue;
    }
    ++toll.deaths;
    if (death.alone) ++toll.alone;
    if (std::find(toll.workers.begin(), toll.workers.end(), death.worker) == toll.workers.end())
      toll.workers.push_back(death.worker);
  }
  return toll;
}

bool State::DiedWith(const TaskId& task, const std::string& worker) const {
  return std::any_of(deaths.begin(), deaths.end(), [&](const WorkerDeath& death) {
    return death.worker == worker &&
           std::find(death.tasks.begin(), death.tasks.end(), task) != death.tasks.end();
  });
}

bool State::HasChangeOf(const wire::RequestKey& request) const {
  return std::find(changes.begin(), changes.end(), request) != changes.end();
}

bool State::IsDead(const std::string& worker, uint64_t process) const {
  return std::any_of(deaths.begin(), deaths.end(), [&](const WorkerDeath& death) {
    return death.process == process && death.worker == worker;
  });
}

wire::WorkerChanged RecordOf(const State& state, const std::string& worker) {
  const auto known = state.workers.find(worker);
  if (known == state.workers.end()) return {worker, "", false, "", "", 0};
  const WorkerEntry& entry = known->second;
  return {worker, entry.key, entry.drained, entry.reason, entry.by, entry.unix_ms};
}

size_t PackEndedJobs(const State& state, size_t blocks) {
  size_t packed = 0;
  for (const auto& [id, job] : state.jobs) {
    if (packed == blocks) break;
    if (job.stage == JobStage::kEnded) packed += job.PackTasks(blocks - packed);
  }
  return packed;
}

}  // namespace mr::coordinator
