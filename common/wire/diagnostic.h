// A warning as a value. The same record goes from where it is detected to the job's state, its
// receipt and every reader. diagnostic_table.h lists the codes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/wire/fields.h"

namespace mr::wire {

enum class DiagnosticClass : uint8_t {
  kMayBeWrong,  // strict mode denies these
  kSuspicion,
  kOperation,  // about time, resources or cleanup; the result is not affected
};
std::string_view ClassName(DiagnosticClass value);  // as in JSON

// Who detects a diagnostic.
enum class DiagnosticSource : uint8_t {
  kFinding,
  kSubmission,
  kResult,
  kTask,
  kPlugin,   // the C++ SDK has constants for these
  kPython,   // and the Python package for these
  kCluster,  // not durable while the job runs
  kCommand,  // no job has them
};

struct DiagnosticRow {
  std::string_view code;
  std::string_view name;  // by which our sources refer to it
  DiagnosticClass kind;
  DiagnosticSource source;
  std::string_view release;  // the first that has this code
  std::string_view text;     // each {} stands for an argument
  std::string_view remedy;

  bool can_be_denied() const {
    return source != DiagnosticSource::kCluster && source != DiagnosticSource::kCommand;
  }
};

std::span<const DiagnosticRow> DiagnosticRows();

// A code that has taken over one cause from an older code. Programs that name the older code in
// --allow or --deny, or deny it with --strict, also get the part.
struct CodePart {
  std::string_view whole;
  std::string_view part;
  bool is_wider = false;  // it also warns where the older code did not, so only --allow covers it
};
std::span<const CodePart> CodeParts();

// Null if there is no such row, as for a code of a later release.
const DiagnosticRow* FindDiagnosticRow(std::string_view code);

struct Diagnostic {
  std::string code;
  std::vector<std::string> arguments = {};
  int64_t count = 1;
  // The row's text with the arguments, so that a reader needs no table. It may begin with the name
  // of an input or a stage.
  std::string text = {};
  bool is_counted = false;  // tasks have counted it, and its text says what they count
  // A command that finds the output up to date repeats this check, so it ignores the old record.
  bool is_rechecked = false;
  MR_FIELDS(Diagnostic, code, arguments, count, text, is_counted, is_rechecked)
};
using Diagnostics = std::vector<Diagnostic>;

// Use Diagnose() of diagnose.h, unless the code is known only at run time.
Diagnostic MakeDiagnostic(const DiagnosticRow& row, std::vector<std::string> arguments);
Diagnostic Prefixed(std::string_view prefix, Diagnostic diagnostic);

// A code of a later release is a suspicion.
DiagnosticClass ClassOf(const Diagnostic& diagnostic);
bool IsFrom(DiagnosticSource source, const Diagnostic& diagnostic);
// The text, and the count if tasks have counted it.
std::string MessageOf(const Diagnostic& diagnostic);

// A list has this many different records with one code, and one more that counts the others.
inline constexpr size_t kRecordsPerCodeMax = 10;
// Adds to the count of an equal record, or appends within that limit.
void AddDiagnostic(Diagnostic diagnostic, Diagnostics& list);

// --allow and --deny. No code is in both lists.
struct DiagnosticPolicy {
  std::vector<std::string> allowed;
  std::vector<std::string> denied;
  bool Allows(std::string_view code) const;
  bool Denies(std::string_view code) const;
  bool operator==(const DiagnosticPolicy&) const = default;
};
Diagnostics WithoutAllowed(const DiagnosticPolicy& policy, Diagnostics list);
// The reason for failing a job that has these diagnostics; empty if none of them is denied.
std::string DescribeDenial(const DiagnosticPolicy& policy, const Diagnostics& list);

// ---- Tasks report a record as a counter, whose name has its code and arguments. So it is counted
// once for each task, survives a restart, and stays with kept work.

inline constexpr std::string_view kWarningGroup = "warning.";

std::string CounterNameOf(const Diagnostic& diagnostic);
// The inverse, for a name without kWarningGroup. nullopt: it has no code of this release.
std::optional<Diagnostic> DecodeDiagnostic(std::string_view name);
// Counters of that group without a code, such as those of older plugins, all get the same one.
Diagnostics DiagnosticsInCounters(const std::map<std::string, int64_t>& counters);
// The counters as users see them: each record is named by its sentence, as in earlier releases.
std::map<std::string, int64_t> WithWarningSentences(std::map<std::string, int64_t> counters);

}  // namespace mr::wire
