#include "common/wire/diagnostic.h"

#include <gtest/gtest.h>

#include <set>

#include "common/base/random.h"
#include "common/wire/diagnose.h"
#include "common/wire/result_diagnostics.h"

namespace mr::wire {
namespace {

TEST(Diagnostic, EveryRowHasItsOwnNameAndARemedy) {
  std::set<std::string_view> names;
  for (const DiagnosticRow& row : DiagnosticRows()) {
    EXPECT_TRUE(names.insert(row.name).second) << row.name;
    EXPECT_FALSE(row.text.empty() || row.remedy.empty() || row.release.empty()) << row.code;
    EXPECT_EQ(FindDiagnosticRow(row.code), &row);
  }
  EXPECT_EQ(FindDiagnosticRow("MR9999"), nullptr);
}

TEST(Diagnostic, AllowingADividedCodeAllowsItsParts) {
  for (const CodePart& each : CodeParts()) {
    ASSERT_NE(FindDiagnosticRow(each.whole), nullptr);
    ASSERT_NE(FindDiagnosticRow(each.part), nullptr);
    EXPECT_TRUE((DiagnosticPolicy{{std::string(each.whole)}, {}}.Allows(each.part)));
    EXPECT_FALSE((DiagnosticPolicy{{std::string(each.part)}, {}}.Allows(each.whole)));
  }
}

TEST(Diagnostic, SurvivesACounterAndKeepsItsOldName) {
  const Diagnostic found = Diagnose<"counter-overflow">("a {} b");
  const Counters counters{{CounterNameOf(found), 3}, {"words", 7}};
  const Diagnostics list = DiagnosticsInCounters(counters);
  ASSERT_EQ(list.size(), 1u);
  EXPECT_EQ(list[0].code, found.code);
  EXPECT_EQ(list[0].arguments, std::vector<std::string>{"a {} b"});
  const std::string sentence =
      "tasks in which 'a {} b' overflowed 64 bits (use an mr::RealCounter)";
  EXPECT_EQ(MessageOf(list[0]), sentence + ": 3");
  EXPECT_EQ(WithWarningSentences(counters), (Counters{{"warning." + sentence, 3}, {"words", 7}}));
}

TEST(Diagnostic, OldPluginsAndCoordinatorsStillWarn) {
  JobView job;
  job.counters = {{"warning.odd rows", 2}, {"warning.never seen", 0}};
  job.warnings = {"worker w is lost"};
  const Diagnostics list = DiagnosticsOf(job);
  ASSERT_EQ(list.size(), 2u);
  EXPECT_EQ(list[0].code, kDiagnostic<"uncoded">.code);
  EXPECT_EQ(MessageOf(list[0]), "odd rows: 2");
  EXPECT_EQ(MessageOf(list[1]), "worker w is lost");
}

TEST(Diagnostic, SimilarOnesAreGroupedWithoutHidingOthers) {
  Diagnostics list, copy;
  for (int i = 0; i < 1000; ++i) AddDiagnostic(Diagnose<"empty-range">(i), list);
  AddDiagnostic(Diagnose<"octal-delimiter">(), list);
  for (const Diagnostic& each : list) AddDiagnostic(each, copy);
  for (const Diagnostics& each : {list, copy}) {
    ASSERT_EQ(each.size(), kRecordsPerCodeMax + 2);
    EXPECT_EQ(MessageOf(each[kRecordsPerCodeMax]), "… and 990 more such warnings");
    EXPECT_EQ(each.back().code, kDiagnostic<"octal-delimiter">.code);
  }
}

TEST(Diagnostic, AnyCounterOfTheGroupIsOneRecord) {
  Random random(1);
  constexpr std::string_view kPieces[] = {"MR3401", "MR3403", "MR", "\x1f", "{}", "\xff", "x"};
  for (int round = 0; round < 2000; ++round) {
    std::string name(kWarningGroup);
    for (uint64_t i = 1 + random.Below(5); i > 0; --i)
      name += kPieces[random.Below(std::size(kPieces))];
    const Diagnostics list = DiagnosticsInCounters({{name, 5}});
    ASSERT_EQ(list.size(), 1u) << name;
    EXPECT_EQ(list[0].count, 5);
    EXPECT_EQ(WithWarningSentences({{name, 5}}).begin()->second, 5);
  }
}

// The cases in which 0.3.0 kept a doubtful result, and warned.
TEST(Diagnostic, StrictModeDeniesTheResultsThatStayedTheSame) {
  std::set<std::string_view> denied;
  for (const DiagnosticRow& row : DiagnosticRows()) {
    if (row.kind == DiagnosticClass::kMayBeWrong && row.can_be_denied()) denied.insert(row.name);
  }
  constexpr std::string_view kNames =
      "generator-copied value-converted batch-order schema-order batch-orders-differ "
      "frame-column-coerced records-as-lines operator-ignored member-omitted fraction-dropped "
      "other-thread step-drops-values step-result-ignored parameter-narrows group-split "
      "shipped-file-removed combiner-changed-key exponent-ignored separator-dropped changed-files "
      "input-unpublished input-lacks-tasks stray-quotes "
      "unnamed-column surrogates raw-bytes key-lengths-differ line-break "
      "values-searched series-labels-lost files-added counter-overflow same-draws series-unaligned "
      "pruned-partition-type partition-local-time backslash-escapes where-literal "
      "where-word-for-null where-truth-as-text inherited-format stage-outputs-removed "
      "resume-changed-code resume-touched-input returned-one-result";
  for (const std::string_view name : mr::Split(kNames, ' '))
    EXPECT_TRUE(denied.contains(name)) << name;
}

}  // namespace
}  // namespace mr::wire
