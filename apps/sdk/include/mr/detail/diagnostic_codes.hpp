// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The diagnostics that plugins report. Made by packaging/docgen; do not edit.
#pragma once

#include <string_view>

namespace mr::detail::codes {

struct Code {
  std::string_view code, text;
};

// clang-format off
inline constexpr Code kCsvFormulas{"MR3401",
    "tasks that wrote CSV with text that a spreadsheet would evaluate, such as =1+1 "
    "(--csv-formulas escape puts ' before such text, and --csv-formulas keep ends this "
    "warning)"};
inline constexpr Code kSecondLoop{"MR3402",
    "tasks in which a second or nested loop found the values used up (they can be read "
    "only once; copy them into a std::vector to read them again)"};
inline constexpr Code kMemberOmitted{"MR3403",
    "tasks in which {} of {} omits a member, which is neither read nor written (list it, "
    "or declare `static constexpr bool kOmitsMembers = true`)"};
inline constexpr Code kMemberListedTwice{"MR3404",
    "tasks in which {} of {} lists a member twice (list each member once)"};
inline constexpr Code kOperatorIgnored{"MR3405",
    "tasks that ignored operator{} of {} (Millrace compares the listed members in turn; "
    "{})"};
inline constexpr Code kGroupSplit{"MR3406",
    "tasks in which partition() sent one group to several reduce tasks, so that reduce() "
    "gets it in pieces (use only the parts of the key that the job groups by)"};
inline constexpr Code kStepDropsValues{"MR3407",
    "tasks whose step() drops all values but the first (make it take `Value& sum`)"};
inline constexpr Code kCombinerNotRun{"MR3408",
    "tasks that did not run `using Combine = {}`, because it would change the result of "
    "the job's Reduce (remove it; mr::CountDistinct counts different values)"};
inline constexpr Code kCombinerChangesResult{"MR3409",
    "tasks whose result may depend on how often combine() runs, because the job's Reduce "
    "needs every value (remove combine())"};
inline constexpr Code kParameterTwice{"MR3410",
    "tasks with two parameters named '{}', whose defaults differ (both get the same value; "
    "rename or remove one)"};
inline constexpr Code kParameterUnset{"MR3411",
    "tasks in which the parameter '{}' did not get its value (make the mr::Param a "
    "non-static member of the job)"};
inline constexpr Code kFractionDropped{"MR3412",
    "tasks in which '{}' dropped a fraction (use an mr::RealCounter)"};
inline constexpr Code kCounterUnbound{"MR3413",
    "tasks in which '{}' counted nothing (make the mr::RealCounter a non-static member of "
    "the job)"};
inline constexpr Code kOtherThread{"MR3414",
    "records that another thread emitted or wrote (unless a mutex guards all such calls, "
    "the result is wrong; let the task's own thread make them)"};
inline constexpr Code kCounterOverflow{"MR3415",
    "tasks in which '{}' overflowed 64 bits (use an mr::RealCounter)"};
inline constexpr Code kSideFileNul{"MR3416",
    "tasks that read lines of a side file with NUL bytes (save it as plain UTF-8)"};
inline constexpr Code kNumbersUnread{"MR3417",
    "mappers that left numbers unread (use xargs -n 1)"};
inline constexpr Code kExponentIgnored{"MR3418",
    "tasks that ignored an exponent when sorting: 1e+05 counts as 1, as for sort -n (print "
    "such numbers with %f in the mapper)"};
inline constexpr Code kSeparatorDropped{"MR3419",
    "tasks that dropped the separator before an empty value (--trailing-tab keeps it)"};
inline constexpr Code kRecordWithNul{"MR3420",
    "records with a NUL, which the mapper takes for their end"};
inline constexpr Code kCombinerChangedKey{"MR3421",
    "tasks whose combiner changed a key, which can split its group (write the key, a tab "
    "or --separator, and the value)"};
inline constexpr Code kOtherLanguage{"MR3422",
    "documents that were removed, perhaps only for their language (set -P "
    "stop_words=WORD,WORD,… for it, or -P min_stop_words=0)"};
inline constexpr Code kMostlyRemoved{"MR3423",
    "files of which over 90 % was removed (the counters say by which rules)"};
inline constexpr Code kNoTextValue{"MR3424",
    "inputs without a value in '{}'"};
inline constexpr Code kUnknownMember{"MR3425",
    "inputs whose unknown member '{}' counts as text"};
inline constexpr Code kNoMessage{"MR3426",
    "rows without a message to compare, which match nothing"};
inline constexpr Code kNoRole{"MR3427",
    "inputs without a message of the role '{}'"};
inline constexpr Code kJsonColumnAbsent{"MR3428",
    "tasks in which no row of JSON has the column '{}', so it is None (check the names in "
    "`columns`)"};
inline constexpr Code kStepResultIgnored{"MR3429",
    "tasks that ignored what step() returns (let it change its first parameter)"};
inline constexpr Code kParameterNarrows{"MR3430",
    "tasks in which a parameter cannot hold every {} (the compiler's warning names it)"};
inline constexpr Code kRoundsRepeatDraws{"MR3431",
    "tasks in which rng() gave the same random numbers as in the first round "
    "(--round-seeds own gives each round its own, and --round-seeds same ends this "
    "warning)"};
inline constexpr Code kLettersDropped{"MR3432",
    "tasks that dropped letters beyond ASCII from words (-P words=unicode keeps them, and "
    "-P words=ascii ends this warning)"};
inline constexpr Code kInputNameInSetup{"MR3433",
    "map tasks that read input_name in setup(), where it is empty (read it in map())"};
inline constexpr Code kInputNameInFinish{"MR3434",
    "map tasks that read input_name in finish(), where it names only the last of several "
    "files (read it in map(), and keep it with your totals)"};
inline constexpr Code kMinOfNull{"MR3435",
    "tasks in which Min preferred a null to a value (inside of Aggregates, it skips nulls)"};
inline constexpr Code kOperatorUnchecked{"MR3436",
    "tasks that could not check that operator{} of {} agrees with the listed members, "
    "which Millrace compares instead (make it constexpr, or declare `static constexpr bool "
    "kCheckOperators = true`)"};
inline constexpr Code kOnlyNumberUnread{"MR3437",
    "mappers that did not read their only number (if the command needs it, use xargs)"};
inline constexpr Code kWordsNotUtf8{"MR3438",
    "tasks whose text has bytes that are not UTF-8, which end a word (if it has another "
    "encoding, convert it with iconv)"};

inline constexpr const Code* kAll[] = {
    &kCsvFormulas,
    &kSecondLoop,
    &kMemberOmitted,
    &kMemberListedTwice,
    &kOperatorIgnored,
    &kGroupSplit,
    &kStepDropsValues,
    &kCombinerNotRun,
    &kCombinerChangesResult,
    &kParameterTwice,
    &kParameterUnset,
    &kFractionDropped,
    &kCounterUnbound,
    &kOtherThread,
    &kCounterOverflow,
    &kSideFileNul,
    &kNumbersUnread,
    &kExponentIgnored,
    &kSeparatorDropped,
    &kRecordWithNul,
    &kCombinerChangedKey,
    &kOtherLanguage,
    &kMostlyRemoved,
    &kNoTextValue,
    &kUnknownMember,
    &kNoMessage,
    &kNoRole,
    &kJsonColumnAbsent,
    &kStepResultIgnored,
    &kParameterNarrows,
    &kRoundsRepeatDraws,
    &kLettersDropped,
    &kInputNameInSetup,
    &kInputNameInFinish,
    &kMinOfNull,
    &kOperatorUnchecked,
    &kOnlyNumberUnread,
    &kWordsNotUtf8,
};
// clang-format on

}  // namespace mr::detail::codes
