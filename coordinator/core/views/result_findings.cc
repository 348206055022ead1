#include "coordinator/core/views/result_findings.h"

#include <string_view>

#include "common/base/counter_values.h"
#include "common/base/strings.h"
#include "coordinator/core/state/audit_counters.h"

namespace mr::coordinator {

namespace {

std::optional<wire::Finding> FlawedFiles(const JobFacts& facts, const char* counter,
                                         std::string_view flaw,
                                         std::string_view verdict = "the result may be wrong: ") {
  const uint64_t files = CountIn(facts.counters, counter);
  if (files == 0) return {};
  wire::Finding found;
  found.text = StrCat(verdict, "the input has ", FormatCounted(files, "file"), " with ", flaw);
  found.fix = StrCat("mrsubmit logs ", ToString(facts.job), " --all-attempts --grep 'input file'");
  return found;
}

}  // namespace

std::optional<wire::Finding> BinaryInputs(const JobFacts& facts) {
  return FlawedFiles(facts, "mr.binary_inputs", "binary data");
}

std::optional<wire::Finding> CrInputs(const JobFacts& facts) {
  return FlawedFiles(facts, "mr.cr_inputs",
                     "CR as line end, read as one line (use --input-format 'delimited:\\r')");
}

std::optional<wire::Finding> NonUtf8Inputs(const JobFacts& facts) {
  return FlawedFiles(facts, "mr.non_utf8_inputs", "text that is not UTF-8");
}

std::optional<wire::Finding> UnmatchedInputs(const JobFacts& facts) {
  return FlawedFiles(facts, "mr.unmatched_inputs",
                     "no match for start:REGEX or delimited:SEP, read as one record");
}

std::optional<wire::Finding> RecordlessInputs(const JobFacts& facts) {
  return FlawedFiles(facts, "mr.recordless_inputs", "data but no record", "");
}

std::optional<wire::Finding> NoMemberRead(const JobFacts& facts) {
  if (CountIn(facts.counters, "mr.skipped_members") == 0 ||
      CountIn(facts.counters, "mr.archive_members") > 0)
    return {};
  wire::Finding found;
  found.text = "no member of the archives was read";
  found.fix = "list them with tar tf or unzip -l, and choose some with --members PATTERN";
  return found;
}

std::optional<wire::Finding> EmptyRows(const JobFacts& facts) {
  const uint64_t rows = CountIn(facts.counters, "mr.null_rows");
  if (rows == 0) return {};
  wire::Finding found;
  found.text =
      StrCat("the job left out ", FormatCounted(rows, "row"), " of CSV whose fields are all empty");
  found.fix = "if they are rows of nulls, add --keep-null-rows";
  return found;
}

std::optional<wire::Finding> BrokenRows(const JobFacts& facts) {
  const uint64_t rows = CountIn(facts.counters, "mr.output_broken_rows");
  if (rows == 0) return {};
  wire::Finding found;
  found.text = StrCat("a TAB or line break inside a key or value breaks ",
                      FormatCounted(rows, "row"), " of the output");
  found.fix = "choose a format that escapes them: --output-format jsonl";
  if (!facts.is_python && !facts.is_streaming && !facts.maps_files_to_strings)
    found.fix += ", or using Output = mr::KeyValueFile";
  return found;
}

std::optional<wire::Finding> DifferingParts(const JobFacts& facts) {
  if (!facts.differing_parts) return {};
  const auto& [first, second] = *facts.differing_parts;
  wire::Finding found;
  found.text = StrCat(first, " and ", second, " have different columns or formats, so other ",
                      "programs may misread the output as one table");
  found.fix = "run the job once for each kind of input, or write rows instead of keeping them";
  return found;
}

std::optional<wire::Finding> DifferingMaps(const JobFacts& facts) {
  const uint64_t maps = CountIn(facts.counters, kDifferingMapsCounter);
  if (maps == 0) return {};
  wire::Finding found;
  found.text = StrCat(FormatCounted(maps, "map task"), " ran again and wrote different records");
  found.text += CountIn(facts.counters, kMixedMapsCounter) > 0
                    ? " after reduce tasks had begun, so the output may mix both runs: records may "
                      "be lost or repeated"
                    : "; the output has only the later ones, but the result differs between runs";
  found.fix =
      "make the map deterministic, so that no reduce task must run again; --audit fail stops such "
      "a job";
  return found;
}

}  // namespace mr::coordinator
