#include "coordinator/core/views/findings.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <utility>

#include <span>
#include "common/base/counter_values.h"
#include "common/base/limits.h"
#include "common/base/strings.h"
#include "common/options/sizing.h"
#include "common/wire/diagnose.h"
#include "coordinator/core/views/result_findings.h"

namespace mr::coordinator {
namespace {

using wire::Finding;
using wire::Severity;
using Found = std::optional<Finding>;

constexpr uint64_t kMiB = 1u << 20;
constexpr uint64_t kGiB = 1u << 30;
constexpr size_t kMaxKeys = 5;
constexpr uint32_t kHotPermille = 100;
// Smaller differences of time are the noise of starting tasks.
constexpr int64_t kNoticeableMs = 500;
constexpr int64_t kSmallJobMs = 5'000;
constexpr uint64_t kSmallJobBytes = 256 * kMiB;

// ---- numbers ------------------------------------------------------------------------------------

uint64_t CounterOf(const JobFacts& facts, const char* name) {
  return CountIn(facts.counters, name);
}

double Ratio(uint64_t a, uint64_t b) {
  return b == 0 ? 0 : static_cast<double>(a) / static_cast<double>(b);
}

double OneDecimal(double value) { return std::round(value * 10) / 10; }

// Short times have two decimals, as in the summary of a job.
std::string Seconds(int64_t ms) {
  const auto exact = static_cast<double>(ms);
  return StrCat(ms < 1000 ? std::round(exact / 10) / 100 : OneDecimal(exact / 1000), " s");
}

// A size as an option's value, rounded up: "192Mi", "2Gi".
std::string OptionSize(uint64_t bytes) {
  const uint64_t mib = std::max<uint64_t>((bytes + kMiB - 1) / kMiB, 1);
  return mib < 4096 ? StrCat(mib, "Mi") : StrCat((mib + 1023) / 1024, "Gi");
}

bool IsSmallJob(const JobFacts& facts) {
  return facts.elapsed_ms < kSmallJobMs && facts.input_bytes < kSmallJobBytes;
}

// How much longer than the median the reduce of this partition takes; 0 = unknown.
int64_t ExcessOf(const JobFacts& facts, uint32_t partition) {
  for (const TaskTime& task : facts.reduce.slowest) {
    if (task.task.index == partition && facts.reduce.median_ms > 0)
      return std::max<int64_t>(task.ms - facts.reduce.median_ms, 0);
  }
  return 0;
}

uint32_t PermilleOf(const JobFacts& facts, const HotKey& key) {
  const double share =
      std::max(Ratio(key.records, facts.shuffled_records), Ratio(key.bytes, facts.shuffled_bytes));
  return static_cast<uint32_t>(std::lround(std::min(share, 1.0) * 1000));
}

// ---- data ---------------------------------------------------------------------------------------

// The largest share that one key of the partition has of the whole map output.
uint32_t HottestPermilleIn(const JobFacts& facts, uint32_t partition) {
  uint32_t most = 0;
  for (const HotKey& key : facts.hot_keys) {
    if (key.partition == partition) most = std::max(most, PermilleOf(facts, key));
  }
  return most;
}

// A small local run skips the combiner at random, so its frequent keys say nothing about the job.
bool MayHaveSkippedCombiner(const JobFacts& facts) {
  const uint64_t in = CounterOf(facts, "mr.combine_input_records");
  return facts.is_local && facts.input_bytes <= kVariedCombinerInputBytes && facts.has_combiner &&
         !facts.is_streaming &&
         (in == 0 || Ratio(in, CounterOf(facts, "mr.combine_output_records")) >= 1.2);
}

// The beginning of a list of remedies for frequent keys.
std::string CombinerAdvice(const JobFacts& facts) {
  if (facts.has_combiner) return "";
  if (facts.combiner_off) return "leave out --combiner off, ";
  return facts.maps_files_to_strings ? "merge the key's values in map(), " : "add a combiner, ";
}

// How this kind of job can merge its map output.
std::string_view HowToCombine(const JobFacts& facts) {
  if (facts.combiner_off) return "leave out --combiner off";
  if (facts.is_streaming) return "--combine COMMAND, if partial results can be merged";
  if (facts.is_python)
    return "add combine(key, values) to the job, if it has a reduce() method whose partial results "
           "can be merged";
  if (facts.maps_files_to_strings)
    return "merge the values of each key in the map function, which sees the whole file";
  return "add a combiner to the job: using Combine = …";
}

// Whether the text of a key reads back as that key in a list of parameter values: it has no comma,
// and is neither escaped nor cut.
bool CanListKey(const std::string& key) {
  const auto has = [&key](std::string_view text) { return key.find(text) != std::string::npos; };
  return !key.empty() && Trim(key) == key && !has(",") && !has("\\") && !has("␉") && !has("␊") &&
         !key.ends_with("…");
}

// A join has no combiner and no map() of its own, so the usual remedies do not apply.
std::string JoinAdvice(const JoinFacts& join, const std::vector<wire::FoundKey>& keys) {
  if (join.could_search) return "-P find_hot=on";
  std::string hot = join.hot_keys;
  for (const wire::FoundKey& key : keys) {
    if (join.takes_hot_keys && CanListKey(key.key)) hot += StrCat(hot.empty() ? "" : ",", key.key);
  }
  // Map tasks do not report the side of a key's rows, and -P hot would multiply left ones.
  const std::string swap = "if most of the key's rows are left rows, swap the sides; ";
  if (hot == join.hot_keys) return swap + "or drop the key in keep_left() or keep_right()";
  return StrCat(swap, "if they are right rows, -P ", ShellWord(StrCat("hot=", hot)));
}

// A join emits each row at most once, except for the left rows of the keys that it spreads. A
// search chooses only keys whose copies do not outnumber their right rows.
Found CopiedLeftRows(const JobFacts& facts) {
  const uint64_t rows = CounterOf(facts, "mr.map_input_records");
  if (!facts.join || facts.join->hot_keys.empty() || rows == 0 ||
      facts.shuffled_records <= 2 * rows)
    return {};
  Finding found;
  found.text = StrCat("the keys of -P hot have many left rows, which every reduce task gets: ",
                      FormatCounted(rows, "row"), " became ",
                      FormatCounted(facts.shuffled_records, "record"));
  found.fix = "swap the sides, or leave these keys out of -P hot";
  return found;
}

bool IsSkewed(const PartitionFacts& partitions) {
  return partitions.largest_bytes > 64 * kMiB &&
         partitions.largest_bytes / 3 > partitions.median_bytes;
}

Found Skew(const JobFacts& facts) {
  const PartitionFacts& partitions = facts.partitions;
  if (!IsSkewed(partitions) || MayHaveSkippedCombiner(facts)) return {};
  Finding found;
  found.text =
      StrCat("partition ", partitions.largest, " has ", FormatSize(partitions.largest_bytes),
             "; the median partition has ", FormatSize(partitions.median_bytes));
  for (const HotKey& key : facts.hot_keys) {
    if (key.partition != partitions.largest || found.keys.size() == kMaxKeys) continue;
    found.text +=
        StrCat(found.keys.empty() ? "; its most frequent keys: \"" : ", \"", key.key, "\"");
    found.keys.push_back(ToFoundKey(facts, key));
  }
  // Formed tasks are uneven on purpose, and more partitions do not divide a single key.
  if (found.keys.empty() && facts.forms_reduces) return {};
  if (found.keys.empty() && facts.reducers < kMaxReducers) {
    found.fix = StrCat("--reducers ", std::min(facts.reducers * 4, kMaxReducers));
  } else if (facts.join) {
    found.fix = JoinAdvice(*facts.join, found.keys);
  } else {
    found.fix = StrCat(CombinerAdvice(facts), facts.has_combiner ? "" : "or ",
                       "make the key finer (a composite key)");
  }
  found.tasks = {{facts.job, Phase::kReduce, partitions.largest}};
  found.saves_ms = ExcessOf(facts, partitions.largest);
  return found;
}

Found HotKeys(const JobFacts& facts) {
  if (facts.reducers < 2 || facts.shuffled_records < 10'000 || MayHaveSkippedCombiner(facts))
    return {};
  Finding found;
  const HotKey* hottest = nullptr;
  for (const HotKey& key : facts.hot_keys) {
    const uint32_t permille = PermilleOf(facts, key);
    if (permille <= kHotPermille) continue;
    if (hottest == nullptr || permille > PermilleOf(facts, *hottest)) hottest = &key;
    if (found.keys.size() < kMaxKeys) found.keys.push_back(ToFoundKey(facts, key));
  }
  if (hottest == nullptr) return CopiedLeftRows(facts);
  found.text = StrCat((PermilleOf(facts, *hottest) + 5) / 10, " % of the map output has the key \"",
                      hottest->key, "\" (", FormatCounted(hottest->records, "record"), ")");
  found.fix = facts.join
                  ? JoinAdvice(*facts.join, found.keys)
                  : CombinerAdvice(facts) + "drop the key in map(), or spread it over several keys";
  found.tasks = {{facts.job, Phase::kReduce, hottest->partition}};
  found.saves_ms = ExcessOf(facts, hottest->partition);
  return found;
}

Found WholeInput(const JobFacts& facts) {
  if (!facts.whole_file || facts.split_bytes == 0) return {};
  const WholeFile& file = *facts.whole_file;
  // A file is too big only if other slots are idle while one task reads it.
  const bool big = file.bytes / 4 > facts.split_bytes &&
                   file.bytes > facts.input_bytes / std::max(facts.slots, 1u);
  const bool starves = file.bytes > facts.split_bytes && facts.map.tasks < facts.slots &&
                       facts.input_bytes / facts.split_bytes >= facts.slots;
  if (!big && !starves) return {};
  Finding found;
  found.text = StrCat(Printable(file.path), " (", FormatSize(file.bytes),
                      ") cannot be split, so one map task reads all of it; the job has ",
                      Counted(facts.map.tasks, "map task"), " for ", Counted(facts.slots, "slot"));
  found.fix = file.bgzip_helps ? "store the input as several files, or compress it with bgzip"
                               : "store the input as several files";
  return found;
}

// ---- machines -----------------------------------------------------------------------------------

Found FindStraggler(const JobFacts& facts) {
  const TaskTime* worst = nullptr;
  int64_t median = 0;
  for (const PhaseFacts* phase : {&facts.map, &facts.reduce}) {
    for (const TaskTime& task : phase->slowest) {
      // A large input or a hot key takes long on any worker.
      const uint32_t index = task.task.index;
      const bool skewed = task.task.phase == Phase::kReduce &&
                          ((IsSkewed(facts.partitions) && index == facts.partitions.largest) ||
                           HottestPermilleIn(facts, index) > kHotPermille);
      const auto expected_ms =
          static_cast<int64_t>(static_cast<double>(phase->median_ms) * std::max(task.size, 1.0));
      if (skewed || expected_ms == 0 || task.ms <= 5'000 || task.ms / 3 <= expected_ms) continue;
      if (worst != nullptr && worst->ms - median >= task.ms - phase->median_ms) continue;
      worst = &task;
      median = phase->median_ms;
    }
  }
  if (worst == nullptr) return {};
  Finding found;
  found.text =
      StrCat(ToString(worst->task), worst->running ? " has run for " : " took ", Seconds(worst->ms),
             " on ", worst->worker, "; the median is ", Seconds(median));
  // The times in the summary of a job include that wait.
  if (worst->task.phase == Phase::kReduce) found.text += " without the wait for maps";
  if (!worst->backup_on.empty())
    found.text += StrCat("; a backup attempt runs on ", worst->backup_on);
  // One slow task does not show whether its records or its worker are the cause.
  found.fix = worst->backup_on.empty() ? StrCat("mrsubmit logs ", ToString(worst->task))
                                       : "wait for the backup attempt";
  found.tasks = {worst->task};
  found.workers = {worst->worker};
  found.saves_ms = worst->ms - median;
  return found;
}

Found SlowMachine(const JobFacts& facts) {
  if (!facts.slow_worker) return {};
  const SlowWorker& worker = *facts.slow_worker;
  const uint32_t enough = facts.workers >= 3 ? 10 : 30;
  if (facts.workers < 2 || worker.tasks < enough || worker.others_median_ms == 0 ||
      worker.median_ms <= 2 * worker.others_median_ms ||
      worker.median_ms - worker.others_median_ms < kNoticeableMs)
    return {};
  Finding found;
  found.text = StrCat("tasks take ", Seconds(worker.median_ms), " on ", worker.name, " and ",
                      Seconds(worker.others_median_ms), " on the other workers (medians)");
  if (!worker.note.empty()) found.text += StrCat("; ", worker.note);
  found.fix = StrCat("mrsubmit drain ", worker.name);
  found.workers = {worker.name};
  found.saves_ms = (worker.median_ms - worker.others_median_ms) * worker.tasks /
                   std::max<int64_t>(worker.slots, 1);
  return found;
}

Found SlowShuffle(const JobFacts& facts) {
  constexpr int64_t kLeastWaitMs = 3000;
  const SlowServerFacts& server = facts.slow_server;
  const int64_t slot_time_ms = facts.reduce_phase_ms * std::min(facts.slots, facts.reducers);
  if (server.waited_ms < std::max(kLeastWaitMs, slot_time_ms / 50)) return {};
  Finding found;
  found.text = StrCat(FormatCounted(server.reduces, "reduce task"), " waited ",
                      Seconds(server.waited_ms), " in all for the map outputs on ", server.name);
  found.fix =
      StrCat("check its disks and network, or mrsubmit drain ", server.name,
             server.has_copies ? "" : "; with --copy-maps on, reduces bypass a slow worker");
  found.workers = {server.name};
  found.saves_ms = server.waited_ms / std::max(std::min(facts.slots, server.reduces), 1u);
  return found;
}

Found LostMaps(const JobFacts& facts) {
  if (!facts.losses.copying_began) return {};
  Finding found;
  found.text = StrCat("the job has lost ", FormatCounted(facts.losses.maps, "finished map"),
                      " with their workers, so it copies each output as soon as it is complete");
  found.fix = "--copy-maps on, to copy from the start";
  return found;
}

Found NoHeadway(const JobFacts& facts) {
  const LossFacts& losses = facts.losses;
  if (!losses.repeats_maps && !losses.repeats_attempts) return {};
  Finding found;
  found.text = "the job loses work as fast as it does it, so its end cannot be estimated: ";
  if (!losses.repeats_maps) {
    found.text += StrCat(FormatCounted(losses.attempts, "attempt"),
                         " have ended with their workers since a task was last completed");
    found.fix = "make tasks shorter than workers live: a lower --split-size, or a higher -r";
    return found;
  }
  found.text += StrCat(FormatCounted(losses.maps, "finished map"),
                       " were lost with their workers, and it has never had more than ",
                       FormatCount(losses.most_finished), " of ", FormatCount(facts.map.tasks));
  found.fix = losses.copies_off  ? "leave out --copy-maps off"
              : !losses.can_copy ? "upgrade all coordinators and workers, so that they make copies"
                                 : "if copies fail or are slow, name another place with --copy-dir";
  return found;
}

Found Waiting(const JobFacts& facts) {
  if (facts.wait.ms <= 10'000 || facts.wait.reason.empty()) return {};
  Finding found;
  found.text = StrCat("no task has run for ", Seconds(facts.wait.ms), ": ", facts.wait.reason);
  found.fix = facts.wait.fix;
  found.tasks = facts.wait.tasks;
  return found;
}

// ---- settings -----------------------------------------------------------------------------------

Found TinySplits(const JobFacts& facts) {
  const PhaseFacts& map = facts.map;
  if (map.tasks <= 1'000 || map.median_ms >= 500 || facts.maps_completed == 0) return {};
  if (map.tasks / 4 <= facts.slots) return {};  // larger splits would leave slots idle
  const uint64_t bytes = facts.input_bytes / map.tasks;
  const auto median = static_cast<uint64_t>(std::max<int64_t>(map.median_ms, 1));
  Finding found;
  found.text = StrCat("the median of ", FormatCount(map.tasks), " map tasks took ", map.median_ms,
                      " ms, for ", FormatSize(bytes), " of input each");
  // Small files are packed into one split up to this size.
  found.fix =
      StrCat("--split-size ", OptionSize(std::max(bytes * 2'000 / median, 2 * facts.split_bytes)));
  if (!facts.split_option.empty())
    found.fix = StrCat("change or leave out ", facts.split_option, ", which decides the map tasks");
  return found;
}

// The size of all partitions when every map has ended, projected from the input read so far.
uint64_t ProjectedPartitionBytes(const JobFacts& facts) {
  const uint64_t read = CounterOf(facts, "mr.map_input_bytes");
  if (facts.maps_completed >= facts.map.tasks || read == 0) return facts.partitions.all_bytes;
  const double bytes = static_cast<double>(facts.partitions.all_bytes) *
                       std::max(Ratio(facts.input_bytes, read), 1.0);
  return static_cast<uint64_t>(std::min(bytes, static_cast<double>(kMaxInputBytes)));
}

Found FewReducers(const JobFacts& facts) {
  if (facts.reducers == 0 || facts.reducers >= kMaxReducers) return {};
  // More partitions do not divide a key that makes up most of the largest one.
  const uint64_t all_bytes = std::max(facts.partitions.all_bytes, facts.partitions.largest_bytes);
  const double share = all_bytes == 0 ? 1 : Ratio(facts.partitions.largest_bytes, all_bytes);
  if (HottestPermilleIn(facts, facts.partitions.largest) > 500 * share) return {};
  const int64_t idle_ms = facts.reduce_phase_ms * facts.reduce_idle_percent / 100;
  // The coordinator corrects a task's size, but it needs a while to judge its time, and may fail.
  const int64_t least_idle_ms = facts.forms_reduces ? 6 * kNoticeableMs : kNoticeableMs;
  const bool idle =
      facts.reduce_idle_percent > 50 && idle_ms >= least_idle_ms && facts.reducers < facts.slots;
  if (facts.forms_reduces && !idle) return {};
  const bool large =
      facts.task_memory_bytes > 0 && facts.partitions.largest_bytes / 20 > facts.task_memory_bytes;
  const uint64_t mean_bytes = facts.partitions.all_bytes / facts.reducers;
  const bool oversized = facts.part_bytes > 0 && Ratio(mean_bytes, facts.part_bytes) > 4;
  if (!oversized && (IsSmallJob(facts) || (!idle && !large))) return {};
  Finding found;
  uint64_t reducers = facts.slots;
  if (oversized) {
    found.text = StrCat("the partitions have ", FormatSize(mean_bytes),
                        " on average, and --part-size is ", FormatSize(facts.part_bytes));
    reducers = ReducesForParts(ProjectedPartitionBytes(facts), facts.part_bytes,
                               ReducesPerWave(facts.slots));
  } else if (large) {
    found.text = StrCat("partition ", facts.partitions.largest, " has ",
                        FormatSize(facts.partitions.largest_bytes), ", and a task has ",
                        FormatSize(facts.task_memory_bytes), " of memory to sort it");
    const uint64_t parts = facts.partitions.largest_bytes / (10 * facts.task_memory_bytes) + 1;
    reducers = std::max(reducers, facts.reducers * parts);
  } else {
    found.text =
        StrCat(facts.reduce_idle_percent, " % of the slots were idle while ",
               Counted(facts.reducers, "reduce task"), " ran for ", Seconds(facts.reduce_phase_ms));
    found.saves_ms = idle_ms;
  }
  found.fix = StrCat("--reducers ", std::min<uint64_t>(reducers, kMaxReducers));
  if (facts.reducers == 1) found.fix += ", unless one reduce task must see all keys";
  return found;
}

Found Spills(const JobFacts& facts) {
  const uint64_t spills = CounterOf(facts, "mr.spills");
  if (facts.maps_completed == 0 || spills <= facts.maps_completed) return {};
  const uint64_t bytes = CounterOf(facts, "mr.map_output_bytes") / facts.maps_completed;
  const uint64_t records = CounterOf(facts, "mr.map_output_records") / facts.maps_completed;
  // The collector also keeps an index entry per record, and shares the memory with I/O buffers.
  const uint64_t needed = (bytes + 24 * records) / 4 * 5 + 16 * kMiB;
  Finding found;
  found.text = StrCat("map tasks spilled ", OneDecimal(Ratio(spills, facts.maps_completed)),
                      " times each; a map emits ", FormatSize(bytes), " on average");
  found.fix = StrCat("--task-memory ", OptionSize(std::max(needed, 2 * facts.task_memory_bytes)));
  if (needed > 8 * kGiB && facts.split_option.empty())
    found.fix = StrCat("--split-size ", OptionSize(facts.split_bytes / 4));
  return found;
}

// ---- user code ----------------------------------------------------------------------------------

Found UselessCombiner(const JobFacts& facts) {
  const uint64_t in = CounterOf(facts, "mr.combine_input_records");
  const uint64_t out = CounterOf(facts, "mr.combine_output_records");
  if (in == 0 || out == 0 || Ratio(in, out) >= 1.2 || facts.combine_percent.value_or(0) <= 5)
    return {};
  Finding found;
  found.text =
      StrCat("the combiner turned ", FormatCounted(in, "record"), " into ", FormatCount(out),
             " and took ", *facts.combine_percent, " % of the map tasks' time");
  found.fix = "--combiner off";
  return found;
}

// A reduce that is a fold needs no Combine: the SDK makes it the combiner too. Nothing tells
// whether any other reduce could run as one, so the sizes of its input and output have to do.
Found MissingCombiner(const JobFacts& facts) {
  const double reduced =
      Ratio(CounterOf(facts, "mr.reduce_input_records"), CounterOf(facts, "mr.output_records"));
  if (facts.reducers == 0 || facts.has_combiner || facts.join ||
      CounterOf(facts, "mr.combine_input_records") > 0 || facts.records_per_group < 5 ||
      !(facts.combiner_off || reduced > 5))
    return {};
  Finding found;
  found.text = StrCat("map output has ", OneDecimal(facts.records_per_group),
                      " records per key in each map task, and no combiner merges them");
  found.fix = HowToCombine(facts);
  return found;
}

Found Retries(const JobFacts& facts) {
  const FailureFacts& failures = facts.failures;
  if (failures.failed < 3 || uint64_t{failures.failed} * 50 <= failures.attempts) return {};
  Finding found;
  found.text = StrCat(failures.failed, " of ", Counted(failures.attempts, "attempt"),
                      " failed; most often (", failures.times, "): ", failures.cause);
  if (failures.task) {
    found.tasks = {*failures.task};
    found.fix = failures.replayable ? StrCat("mrsubmit replay ", ToString(*failures.task))
                                    : StrCat("mrsubmit tasks ", ToString(facts.job), " --failed");
  }
  return found;
}

Found Unoptimized(const JobFacts& facts) {
  if (!facts.unoptimized || facts.cpu_ms <= 10'000) return {};
  Finding found;
  found.text = StrCat("the tasks have used ", Seconds(facts.cpu_ms),
                      " of CPU time, and the plugin was built without optimisation");
  found.fix = "build the plugin with -O2 (CMake: -DCMAKE_BUILD_TYPE=Release)";
  return found;
}

// ---- all rules ----------------------------------------------------------------------------------

using wire::kDiagnostic;

struct FindingRule {
  const wire::DiagnosticRow& row;
  Severity severity;
  bool at_any_size;  // also for small jobs
  std::string_view title;
  Found (*check)(const JobFacts&);
};

constexpr FindingRule kRules[] = {
    {kDiagnostic<"uneven-partitions">, Severity::kWarning, false, "uneven partitions", Skew},
    {kDiagnostic<"hot-key">, Severity::kWarning, true, "hot key", HotKeys},
    {kDiagnostic<"straggler">, Severity::kWarning, false, "straggler", FindStraggler},
    {kDiagnostic<"slow-worker">, Severity::kWarning, false, "slow worker", SlowMachine},
    {kDiagnostic<"useless-combiner">, Severity::kNote, true, "useless combiner", UselessCombiner},
    {kDiagnostic<"missing-combiner">, Severity::kNote, false, "missing combiner", MissingCombiner},
    {kDiagnostic<"tiny-splits">, Severity::kNote, false, "tiny splits", TinySplits},
    {kDiagnostic<"few-reducers">, Severity::kNote, true, "too few reduce tasks", FewReducers},
    {kDiagnostic<"spills">, Severity::kNote, false, "maps spill to disk", Spills},
    {kDiagnostic<"many-failures">, Severity::kWarning, false, "many failed attempts", Retries},
    {kDiagnostic<"waiting">, Severity::kWarning, false, "waiting", Waiting},
    {kDiagnostic<"unsplit-file">, Severity::kNote, false, "a large file that cannot be split",
     WholeInput},
    {kDiagnostic<"unoptimized">, Severity::kWarning, true, "unoptimised plugin", Unoptimized},
    {kDiagnostic<"binary-text">, Severity::kWarning, true, "input that is not ordinary text",
     BinaryInputs},
    {kDiagnostic<"broken-rows">, Severity::kWarning, true, "broken rows in the output", BrokenRows},
    {kDiagnostic<"differing-parts">, Severity::kWarning, true, "parts with different columns",
     DifferingParts},
    {kDiagnostic<"lost-maps">, Severity::kNote, true, "finished maps are lost", LostMaps},
    {kDiagnostic<"no-headway">, Severity::kWarning, true, "no headway", NoHeadway},
    {kDiagnostic<"differing-maps">, Severity::kWarning, true, "maps that are not deterministic",
     DifferingMaps},
    {kDiagnostic<"slow-server">, Severity::kWarning, true, "a worker serves map outputs slowly",
     SlowShuffle},
    {kDiagnostic<"cr-line-ends">, Severity::kWarning, true, "CR as line end", CrInputs},
    {kDiagnostic<"not-utf8">, Severity::kWarning, true, "input that is not UTF-8", NonUtf8Inputs},
    {kDiagnostic<"unmatched-format">, Severity::kWarning, true, "a file that is one record",
     UnmatchedInputs},
    {kDiagnostic<"no-member-read">, Severity::kWarning, true, "unread archives", NoMemberRead},
    {kDiagnostic<"no-record">, Severity::kWarning, true, "a file without records",
     RecordlessInputs},
    {kDiagnostic<"empty-rows">, Severity::kWarning, true, "empty rows", EmptyRows},
};

}  // namespace

wire::FoundKey ToFoundKey(const JobFacts& facts, const HotKey& key) {
  return {key.key, PermilleOf(facts, key), key.records};
}

std::vector<Finding> FindingsOf(const JobFacts& facts) {
  const bool small = IsSmallJob(facts);
  std::vector<Finding> all;
  for (const FindingRule& rule : kRules) {
    if (small && !rule.at_any_size) continue;
    Found found = rule.check(facts);
    if (!found) continue;
    found->code = rule.row.code;
    found->severity = rule.severity;
    found->title = rule.title;
    all.push_back(std::move(*found));
  }
  std::stable_sort(all.begin(), all.end(), [](const Finding& a, const Finding& b) {
    return std::pair(a.saves_ms, a.severity) > std::pair(b.saves_ms, b.severity);
  });
  // Reports show only the first few findings, and a wrong result matters more than a slow one.
  std::stable_partition(all.begin(), all.end(), [](const Finding& finding) {
    return wire::FindDiagnosticRow(finding.code)->kind == wire::DiagnosticClass::kMayBeWrong;
  });
  return all;
}

}  // namespace mr::coordinator
