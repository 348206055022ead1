// mr_sim: runs seeds, and reports which of them broke a rule and how to reproduce it.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <string>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "test/sim/cluster.h"
#include "test/sim/history_file.h"
#include "test/sim/overrides.h"
#include "test/sim/shrink.h"
#include "test/support/random_seeds.h"

namespace mr::sim {
namespace {

constexpr uint64_t kSeedsForCoverage = 200;

struct Arguments {
  uint64_t seeds = 500;
  uint64_t first = 1;
  bool has_first = false;  // the user has chosen the seeds, so MR_TEST_SEED adds none
  uint64_t at_least = 0;
  uint64_t failures = 10;
  double seconds = 0;
  Overrides overrides;
  int shrink = 0;  // 0: the first seed that fails; 1: each, before it runs; -1: never
  bool trace = false;
  bool twice = false;
  bool pairs = false;
  std::string history;  // a file for mr_check; empty: none

  // What to type to see a seed again.
  std::string Again(uint64_t seed, const std::string& only = "") const {
    return StrCat("scripts/simulate", overrides.Text(only), " --seed ", seed, " --trace");
  }
  void PrintSmallest(uint64_t seed) const {
    if (const auto only = Shrink(overrides.OptionsOf(seed)))
      std::printf("  smallest: %s\n", Again(seed, *only).c_str());
  }
};

// CPU time of this process, so that other load on the machine does not matter.
double CpuSeconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// If a failed CHECK aborts the program, OnAbort prints this text, which names the seed.
char g_last_words[2048];
size_t g_last_words_bytes = 0;

void OnAbort(int) {
  [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, g_last_words, g_last_words_bytes);
}

void Announce(const Arguments& arguments, uint64_t seed) {
  std::fflush(stdout);
  g_last_words_bytes = static_cast<size_t>(std::snprintf(
      g_last_words, sizeof g_last_words,
      "seed %lu FAILED: aborted; --shrink finds the faults it needs\n  to see it: %.1900s\n", seed,
      arguments.Again(seed).c_str()));
}

struct Totals {
  uint64_t steps = 0;
  uint64_t backups = 0;
  uint64_t backups_won = 0;
  uint64_t outputs_refused = 0;
  uint64_t outputs_replaced = 0;
  uint64_t copies_read = 0;
  FaultPairs pairs;
  WasteCheck::Counts reuse;
  std::vector<uint32_t> convictions;
};

// Runs a seed and prints its problems. Returns true if there are any.
bool RunSeed(const Arguments& arguments, uint64_t seed, Totals& totals) {
  const Options options = arguments.overrides.OptionsOf(seed);
  if (arguments.trace) std::printf("seed %lu: %s\n", seed, options.Describe().c_str());
  Announce(arguments, seed);
  Verdict verdict = Cluster(options, arguments.trace).Run();
  totals.steps += verdict.events;
  totals.backups += verdict.backups;
  totals.backups_won += verdict.backups_won;
  totals.outputs_refused += verdict.outputs_refused;
  totals.outputs_replaced += verdict.outputs_replaced;
  totals.copies_read += verdict.copies_read;
  for (const auto& [what, count] : verdict.reuse) totals.reuse[what] += count;
  totals.pairs.Add(verdict.pairs);
  totals.convictions.insert(totals.convictions.end(), verdict.convictions.begin(),
                            verdict.convictions.end());
  if (!arguments.history.empty()) {
    std::ofstream(arguments.history, std::ios::app)
        << ToString(test::NamedHistory{StrCat("seed ", seed), verdict.history});
  }
  // Run every 100th seed twice: both runs must be identical. Not with a trace: it changes the hash.
  if (!arguments.trace && (arguments.twice || seed % 100 == 0) &&
      Cluster(options, false).Run().trace_hash != verdict.trace_hash)
    verdict.problems.push_back("a second run of this seed had a different trace");
  if (verdict.problems.empty()) return false;
  std::printf("seed %lu FAILED after %.1f simulated seconds: %s\n", seed,
              std::chrono::duration<double>(verdict.elapsed).count(), options.Describe().c_str());
  for (const std::string& problem : verdict.problems) std::printf("  %s\n", problem.c_str());
  std::printf("  to see it: %s\n", arguments.Again(seed).c_str());
  return true;
}

int RunSeeds(const Arguments& arguments) {
  if (!arguments.history.empty() && !std::ofstream(arguments.history)) {
    std::printf("cannot write %s\n", arguments.history.c_str());
    return 2;
  }
  std::signal(SIGABRT, OnAbort);
  // The demands below judge the fixed seeds only, so new seeds have their own totals.
  Totals totals, of_new_seeds;
  const bool is_mixed = !arguments.has_first && test::TestSeed();
  // Some pairs are rare, so that demand needs all fixed seeds.
  const std::vector<uint64_t> for_pairs =
      is_mixed && arguments.pairs
          ? test::MixedSeeds(arguments.first, arguments.seeds, test::KeepFixed::kAll)
          : std::vector<uint64_t>();
  const uint64_t count = std::max<uint64_t>(arguments.seeds, for_pairs.size());
  uint64_t failed = 0, ran = 0, ran_fixed = 0;
  for (; ran < count && failed < arguments.failures; ++ran) {
    const bool is_late = arguments.seconds > 0 && CpuSeconds() >= arguments.seconds;
    if (is_late && ran >= arguments.at_least) break;
    uint64_t seed = arguments.first + ran;
    if (is_mixed)
      seed = arguments.pairs ? for_pairs[ran] : test::AlternatingSeed(arguments.first, ran);
    const bool is_fixed = !is_mixed || test::IsFixedSeed(seed);
    ran_fixed += is_fixed ? 1 : 0;
    if (arguments.shrink > 0) arguments.PrintSmallest(seed);
    if (!RunSeed(arguments, seed, is_fixed ? totals : of_new_seeds)) continue;
    if (++failed == 1 && arguments.shrink == 0 && !arguments.trace) arguments.PrintSmallest(seed);
  }
  if (failed >= arguments.failures) std::printf("stopped after %lu failures\n", failed);
  totals.steps += of_new_seeds.steps;
  std::printf("%lu seeds, %lu failed, %lu simulated steps in %.1f s: %.0f steps/s\n", ran, failed,
              totals.steps, CpuSeconds(), static_cast<double>(totals.steps) / CpuSeconds());
  if (is_mixed) std::printf("%lu seeds were new; the other %lu had:\n", ran - ran_fixed, ran_fixed);
  std::printf("%lu backup attempts, of which %lu won\n", totals.backups, totals.backups_won);
  std::printf(
      "%lu attempts found their output directory taken, %lu outputs were replaced by later jobs\n",
      totals.outputs_refused, totals.outputs_replaced);
  std::printf("%lu map outputs were read from copies\n", totals.copies_read);
  for (const auto& [what, count] : totals.reuse) std::printf("%lu %s\n", count, what.c_str());
  if (std::vector<uint32_t>& kills = totals.convictions; !kills.empty()) {
    std::ranges::sort(kills);
    std::printf("%zu jobs failed because a task killed workers: %u in the median, at most %u\n",
                kills.size(), kills[kills.size() / 2], kills.back());
  }
  if (arguments.pairs) std::printf("%s", totals.pairs.Table().c_str());
  if (failed > 0) return 1;
  // Fail if the runs never exercised these rules.
  const bool covers =
      ran_fixed >= kSeedsForCoverage && !arguments.overrides.OptionsOf(arguments.first).only_kills;
  if (covers && (totals.backups_won == 0 || totals.backups_won == totals.backups)) {
    std::printf("FAILED: no backup attempt won, or none lost\n");
    return 1;
  }
  if (covers && (totals.outputs_refused == 0 || totals.outputs_replaced == 0)) {
    std::printf("FAILED: no output directory was refused, or no output was replaced\n");
    return 1;
  }
  if (covers && totals.copies_read == 0) {
    std::printf("FAILED: no reduce read a copy\n");
    return 1;
  }
  for (const auto& [what, count] : totals.reuse) {
    if (!covers || count > 0) continue;
    std::printf("FAILED: no %s\n", what.c_str());
    return 1;
  }
  if (arguments.pairs && ran_fixed == arguments.seeds && !totals.pairs.Missing().empty()) {
    std::printf("FAILED: no run had %s\n", Join(totals.pairs.Missing(), ", ").c_str());
    return 1;
  }
  return 0;
}

}  // namespace
}  // namespace mr::sim

int main(int argc, char** argv) {
  mr::sim::Arguments arguments;
  CLI::App app(
      "Runs whole clusters in virtual time, one per seed, with faults, and checks that nothing is "
      "lost.");
  app.add_option("--seeds", arguments.seeds, "how many (500)");
  app.add_option("--first", arguments.first,
                 "the first one (1); without it, MR_TEST_SEED adds new seeds");
  app.add_option("--seconds", arguments.seconds, "stop after this many seconds of CPU time");
  app.add_option("--at-least", arguments.at_least, "but not before so many seeds have run");
  app.add_option("--failures", arguments.failures, "stop after this many (10)");
  app.add_option_function<uint64_t>(
      "--seed",
      [&](uint64_t seed) {
        arguments.first = seed;
        arguments.seeds = 1;
      },
      "only this one");
  app.add_option("--history", arguments.history,
                 "write the clients' calls to this file, for mr_check");
  arguments.overrides.AddTo(app);
  app.add_flag("--shrink,!--no-shrink", arguments.shrink,
               "find the faults that a seed needs to fail (the first that fails)");
  app.add_flag("--trace", arguments.trace, "print everything that happens");
  app.add_flag("--twice", arguments.twice, "run each seed twice and compare");
  app.add_flag("--pairs", arguments.pairs,
               "count the faults during restarts, drains and commits; fail if a pair is missing");
  CLI11_PARSE(app, argc, argv);
  arguments.has_first = app.count("--first") + app.count("--seed") > 0;
  FLAGS_minloglevel = google::GLOG_FATAL;  // the members' logs; --trace shows what matters
  return mr::sim::RunSeeds(arguments);
}
