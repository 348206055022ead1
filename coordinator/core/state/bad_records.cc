#include "coordinator/core/state/bad_records.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "common/base/counter_values.h"
#include "common/base/key_text.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/json/deprecated.h"
#include "common/wire/file_cuts.h"
#include "common/wire/key_types.h"
#include "common/wire/output_name.h"
#include "common/wire/python_jobs.h"
#include "coordinator/core/state/describe.h"

namespace mr::coordinator {
namespace {

// Failures at a bad record that do not count against max_attempts. Attempts that started before it
// was found fail at it too; further failures show that skipping it does not help.
constexpr size_t kExcusedPerRecord = 3;
constexpr size_t kMaxErrorBytes = 300;
// A quarter of what a finish task can take; the rest is for the job's output files.
constexpr uint64_t kMaxListingBytes = 8u << 20;

bool Condemns(wire::FailureCause cause) { return cause == wire::FailureCause::kBadRecord; }

bool Accuses(wire::FailureCause cause) {
  switch (cause) {
    case wire::FailureCause::kException:
    case wire::FailureCause::kSignal:
    case wire::FailureCause::kExit:
    case wire::FailureCause::kTimeout:
    case wire::FailureCause::kMemory:
    case wire::FailureCause::kBadRecord:
      return true;
    default:
      return false;
  }
}

// A group is identified by its key. If the key is truncated, the group number must match too.
bool SamePlace(const wire::Failure& a, const wire::Failure& b) {
  if (a.input_path != b.input_path) return false;
  if (!a.input_path.empty()) return a.record_offset == b.record_offset;
  const bool whole = a.excerpt.size() == a.record_bytes;
  return a.excerpt == b.excerpt && a.record_bytes == b.record_bytes &&
         (whole || a.record_no == b.record_no);
}

wire::BadRecord MakeBadRecord(const wire::Failure& failure) {
  return {failure.input_path, failure.record_offset,
          failure.record_no,  failure.record_bytes,
          failure.excerpt,    Printable(DescribeFailure(failure), kMaxErrorBytes),
          failure.row};
}

// One record, and the failures at it.
struct Suspect {
  std::vector<const FailedAttempt*> failures;
  bool condemned = false;
};

// Uses the same names as a failure in common/json.
Json LineOf(const wire::JobCode& code, const TaskId& task, const wire::BadRecord& record) {
  Json line{{"task", ToString(task)}};
  if (task.phase == Phase::kMap) {
    line["input"] = record.input_path;
    const wire::RecordPlace place = wire::RecordPlaceOf(record.offset);
    line["offset"] = place.distance;
    if (place.block > 0) line["block"] = place.block;
    if (record.row > 0) line["row"] = record.row;
  }
  line["record"] = record.number + 1;
  line["record_bytes"] = record.bytes;
  line["cause"] = record.error;
  line["excerpt"] = JsonData(record.data, record.bytes);
  if (task.phase == Phase::kReduce) {
    line["key_text"] =
        KeyText(wire::GroupTypeOf(code), record.data, record.data.size() < record.bytes);
  }
  const Json excerpt{{"bytes", record.data}, {"text", line["excerpt"]}};
  AddDeprecatedFields(
      JsonKind::kBadRecord, line,
      task.phase == Phase::kMap
          ? Json{{"data", excerpt}}
          : Json{{"partition", task.index}, {"group", record.number}, {"key", excerpt}});
  return line;
}

const std::vector<wire::BadRecord>& SkippedBy(const Completion& completion) {
  if (const auto* map = std::get_if<wire::MapResult>(&completion.result)) return map->skipped;
  return std::get<wire::ReduceResult>(completion.result).skipped;
}

// Calls what(task, completion) for each completed task that has skipped records.
template <class What>
void ForSkipped(const JobEntry& job, What what) {
  for (const auto& [tasks, phase] :
       {std::pair(&job.maps, Phase::kMap), std::pair(&job.reduces, Phase::kReduce)}) {
    for (uint32_t index = 0; index < tasks->size(); ++index) {
      const std::optional<Completion>& completion = (*tasks)[index].completion;
      if (completion && CountSkipped(*completion) > 0)
        what(TaskId{job.id, phase, index}, *completion);
    }
  }
}

}  // namespace

BadRecords FindBadRecords(const wire::FaultPolicy& faults, const TaskEntry& task) {
  const size_t limit = std::min(faults.skip_bad_records, kMaxSkipBadRecords);
  BadRecords bad;
  std::vector<Suspect> suspects;
  std::vector<const FailedAttempt*> excused;
  for (const FailedAttempt& failed : task.failures) {
    const wire::Failure& failure = failed.failure;
    if (!failure.at_record || !Accuses(failure.cause)) continue;
    auto suspect = std::find_if(suspects.begin(), suspects.end(), [&](const Suspect& each) {
      return SamePlace(each.failures.front()->failure, failure);
    });
    if (suspect == suspects.end()) suspect = suspects.insert(suspects.end(), Suspect{});
    suspect->failures.push_back(&failed);
    const bool guilty = Condemns(failure.cause) || suspect->failures.size() > 1;
    const bool has_room = bad.skip.size() < limit && !failure.skips_used_up;
    bad.awaits_second_failure = !guilty && has_room && &failed == &task.failures.back();
    if (!guilty || suspect->condemned) continue;
    if (!has_room) {
      bad.used_up = faults.skip_bad_records > 0;
      continue;
    }
    suspect->condemned = true;
    bad.skip.push_back(MakeBadRecord(failure));
  }
  DCHECK_LE(bad.skip.size(), limit) << "--skip-bad-records is exceeded";
  for (const Suspect& suspect : suspects) {
    const auto count = static_cast<ptrdiff_t>(std::min(suspect.failures.size(), kExcusedPerRecord));
    if (suspect.condemned)
      excused.insert(excused.end(), suspect.failures.begin(), suspect.failures.begin() + count);
  }
  for (const FailedAttempt& failed : task.failures) {
    if (std::find(excused.begin(), excused.end(), &failed) == excused.end())
      bad.charged.push_back(&failed);
  }
  bad.newest_charged = !bad.charged.empty() && bad.charged.back() == &task.failures.back();
  return bad;
}

uint32_t CountBadRecords(const JobEntry& job) {
  uint32_t count = 0;
  for (const auto* tasks : {&job.maps, &job.reduces}) {
    for (const TaskEntry& task : *tasks) {
      if (!task.failures.empty())
        count += static_cast<uint32_t>(FindBadRecords(job.spec.config.faults, task).skip.size());
    }
  }
  return count;
}

size_t CountPlaces(const std::vector<wire::BadRecord>& skipped) {
  std::set<std::tuple<std::string_view, uint64_t, std::string_view>> places;
  for (const wire::BadRecord& record : skipped) {
    if (record.input_path.empty())
      places.emplace("", record.number, record.data);
    else
      places.emplace(record.input_path, record.offset, "");
  }
  return places.size();
}

std::string WhyNoMoreSkips(const wire::FaultPolicy& faults, const BadRecords& bad) {
  if (!bad.used_up) return "";
  if (bad.skip.size() == kMaxSkipBadRecords) {
    return StrCat("; the task had already skipped ", kMaxSkipBadRecords,
                  " records at which its code failed. Each costs an attempt, so that is the limit "
                  "for any --skip-bad-records: let the code count such records and return");
  }
  return StrCat("; the task had already skipped ", Counted(faults.skip_bad_records, "bad record"),
                ", the limit of --skip-bad-records ", faults.skip_bad_records);
}

std::string WhyShareIsExceeded(const JobEntry& job, Phase phase) {
  const wire::JobConfig& config = job.spec.config;
  const bool is_map = phase == Phase::kMap;
  const bool has_share = config.faults.skip_bad_permille > 0;
  if (!has_share &&
      !(is_map && config.faults.skip_bad_records > 0 && wire::MapsBatches(config.code)))
    return "";
  uint64_t skipped = 0, all = 0;
  std::string example;
  for (const TaskEntry& task : is_map ? job.maps : job.reduces) {
    if (!task.completion) continue;
    const Completion& completion = *task.completion;
    skipped += CountSkipped(completion);
    const char* const good = is_map ? "mr.map_input_records" : "mr.reduce_input_groups";
    // The records of a job with --columns may be blocks of many rows.
    all += std::max(CountIn(completion.counters, good) + CountSkipped(completion),
                    CountIn(completion.counters, "mr.column_rows"));
    if (!example.empty() || SkippedBy(completion).empty()) continue;
    const wire::BadRecord& first = SkippedBy(completion).front();
    example = StrCat("; the first", is_map ? " is in " : "", first.input_path, ": ", first.error);
  }
  if (skipped * 1000 <= all * config.faults.skip_bad_permille) return "";
  constexpr char kOfBatch[] = "mr.batch";  // kBatchLabel, whose header the core may not include
  const char* const scope =
      config.labels.contains(kOfBatch)
          ? "; the stage is incremental, so only the new or changed files of this batch count"
          : "";
  if (!has_share) {
    if (skipped < all) return "";
    return StrCat("every record was skipped as bad (", FormatCount(skipped), " of ",
                  FormatCount(all), "), so map_batch() or its model may be broken ",
                  "(--skip-bad-records 100% allows this)", scope, example);
  }
  const auto needed = static_cast<uint32_t>((skipped * 1000 + all - 1) / all);
  return StrCat(FormatCount(skipped), " of ", FormatCounted(all, is_map ? "record" : "group"),
                skipped == 1 ? " is" : " are", " bad, more than --skip-bad-records ",
                wire::FormatPermille(config.faults.skip_bad_permille), " allows (",
                wire::FormatPermille(needed), " would do)", scope, example);
}

void FitSkipped(const wire::JobConfig& config, const TaskId& task, uint64_t finish_bytes,
                std::vector<wire::BadRecord>& skipped) {
  if (config.faults.skip_bad_records <= kMaxSkipBadRecords) return;
  size_t count = 0;
  for (; count < skipped.size() && finish_bytes < kMaxListingBytes; ++count)
    finish_bytes += DumpJson(LineOf(config.code, task, skipped[count])).size() + 1;
  skipped.resize(count);
}

std::string BadRecordText(const wire::JobCode& code, const TaskId& task,
                          const Completion& completion) {
  std::string text;
  for (const wire::BadRecord& record : SkippedBy(completion))
    text += DumpJson(LineOf(code, task, record)) + "\n";
  return text;
}

std::vector<wire::BadRecordFile> BadRecordFiles(const JobEntry& job) {
  uint64_t unlisted = 0;
  ForSkipped(job, [&](const TaskId&, const Completion& completion) {
    unlisted += CountSkipped(completion) - SkippedBy(completion).size();
  });
  std::vector<wire::BadRecordFile> files;
  // Programs that load a directory take every file with the suffix .jsonl for data.
  const char* const suffix = job.spec.config.writing.dataset_layout ? ".log" : ".jsonl";
  ForSkipped(job, [&](const TaskId& task, const Completion& completion) {
    std::string text = BadRecordText(job.spec.config.code, task, completion);
    if (unlisted > 0 && CountSkipped(completion) > SkippedBy(completion).size())
      text += DumpJson(Json{{"unlisted_records", std::exchange(unlisted, 0)}}) + "\n";
    if (text.empty()) return;
    files.push_back(
        {wire::OutputFileName("part", task, wire::Compression::kNone) + suffix, std::move(text)});
  });
  return files;
}

uint64_t CountSkipped(const Completion& completion) {
  return std::max<uint64_t>(SkippedBy(completion).size(),
                            CountIn(completion.counters, "mr.skipped_records"));
}

uint64_t CountSkipped(const JobEntry& job) {
  uint64_t count = 0;
  ForSkipped(job, [&count](const TaskId&, const Completion& completion) {
    count += CountSkipped(completion);
  });
  return count;
}

}  // namespace mr::coordinator
