#include "common/web/api/pipeline_report.h"

#include <algorithm>
#include <set>
#include <span>
#include <string_view>
#include <type_traits>

#include "common/base/counter_values.h"
#include "common/base/hash.h"
#include "common/base/shown_name.h"
#include "common/base/strings.h"

namespace mr::api {
namespace {

constexpr std::string_view kReportFormat = "1";
constexpr size_t kReportBytesMax = kReportPiecesMax * kMaxShownNameBytes;
constexpr uint64_t kReportTimeMax = uint64_t{1} << 44;  // the year 2527

// The order of the fields. Add new ones only at the end.
template <class Record, class Visit>
void VisitFields(Record& r, Visit visit) {
  const auto each = [&](auto&... fields) { (visit(fields), ...); };
  if constexpr (std::is_same_v<std::remove_const_t<Record>, PipelineReport>) {
    each(r.newest_job, r.watched_jobs, r.has_ended, r.exit_code, r.stages_omitted);
  } else {
    each(r.name, r.after, r.state, r.kind, r.result_bytes, r.jobs, r.started_unix_ms, r.elapsed_ms,
         r.input_bytes, r.output_bytes, r.cpu_ms, r.units_done, r.units_reused, r.units_max,
         r.counter);
  }
}

std::string PieceLabel(size_t index) { return StrCat(kReportLabel, "-", index); }

// ---- writing

void AppendField(const std::string& name, std::string& text) {
  for (const char c : name) {
    if (IsPlainWord({&c, 1}))
      text += c;
    else
      text += "%" + ToHex({&c, 1});
  }
}

void AppendField(const std::vector<uint64_t>& list, std::string& text) {
  for (size_t i = 0; i < list.size(); ++i) text += StrCat(i > 0 ? "," : "", list[i]);
}

template <class Number>
void AppendField(Number number, std::string& text) {
  if (number != Number()) text += StrCat(static_cast<uint64_t>(number));
}

template <class Record>
void AppendRecord(const Record& record, std::string& text) {
  VisitFields(record, [&](const auto& field) {
    AppendField(field, text);
    text += ' ';
  });
  text.erase(text.find_last_not_of(' ') + 1);
}

// Encodes the report with only `count` stages, starting at `first`.
std::string ReportText(const PipelineReport& report, size_t first, size_t count) {
  std::string text;
  AppendRecord(
      PipelineReport{.newest_job = report.newest_job,
                     .watched_jobs = report.watched_jobs,
                     .has_ended = report.has_ended,
                     .exit_code = report.exit_code,
                     .stages_omitted = report.stages_omitted + report.stages.size() - count},
      text);
  for (StageReport stage : std::span(report.stages).subspan(first, count)) {
    std::erase_if(stage.after, [&](uint64_t earlier) { return earlier < first; });
    for (uint64_t& earlier : stage.after) earlier -= first;
    text += ';';
    AppendRecord(stage, text);
    if (text.size() > kReportBytesMax) break;
  }
  return text;
}

// ---- reading

bool ReadField(std::string_view text, std::string& name) {
  while (!text.empty()) {
    const bool is_escape = text.front() == '%';
    uint8_t byte = text.front();
    if (is_escape && (text.size() < 3 || !ParseWhole(text.substr(1, 2), byte, 16))) return false;
    name += static_cast<char>(byte);
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return CheckShownName("", name).has_value();
}

bool ReadField(std::string_view text, std::vector<uint64_t>& list) {
  return text.empty() || std::ranges::all_of(Split(text, ','), [&](std::string_view number) {
           return ParseWhole(number, list.emplace_back());
         });
}

constexpr uint64_t LargestOf(uint64_t) { return UINT64_MAX; }
constexpr uint64_t LargestOf(bool) { return 1; }
constexpr uint64_t LargestOf(StageReport::Kind) {
  return static_cast<uint64_t>(StageReport::Kind::kIncremental);
}
constexpr uint64_t LargestOf(StageReport::State) {
  return static_cast<uint64_t>(StageReport::State::kUnknown);
}

template <class Number>
bool ReadField(std::string_view text, Number& field) {
  uint64_t number = 0;
  if ((!text.empty() && !ParseWhole(text, number)) || number > LargestOf(field)) return false;
  field = static_cast<Number>(number);
  return true;
}

template <class Record>
bool ReadRecord(std::string_view text, Record& record) {
  bool is_valid = true;
  VisitFields(record, [&](auto& field) {
    const size_t end = std::min(text.find(' '), text.size());
    is_valid = is_valid && ReadField(text.substr(0, end), field);
    text.remove_prefix(std::min(end + 1, text.size()));
  });
  return is_valid;
}

bool IsPossibleStage(const StageReport& stage, size_t index) {
  return !stage.name.empty() && stage.started_unix_ms <= kReportTimeMax &&
         stage.elapsed_ms <= kReportTimeMax &&
         std::ranges::adjacent_find(stage.after, std::greater_equal()) == stage.after.end() &&
         (stage.after.empty() || stage.after.back() < index);
}

struct ReportHead {
  uint64_t sequence = 0;
  size_t pieces = 0;
};

// Returns zeros if kReportLabel is missing or malformed.
ReportHead ReportHeadOf(const Labels& labels) {
  const std::string text = LabelOf(labels, kReportLabel);
  const std::vector<std::string_view> words = Split(text, ' ');
  ReportHead head;
  const bool is_valid = words.size() == 3 && words[0] == kReportFormat &&
                        ParseWhole(words[1], head.sequence) && ParseWhole(words[2], head.pieces) &&
                        head.pieces <= kReportPiecesMax;
  return is_valid ? head : ReportHead();
}

}  // namespace

void StageReport::Count(const wire::JobView& job, int64_t now_unix_ms) {
  const auto submitted = static_cast<uint64_t>(job.submitted_unix_ms);
  const uint64_t end = std::max(started_unix_ms + elapsed_ms,
                                submitted + static_cast<uint64_t>(ElapsedMs(job, now_unix_ms)));
  started_unix_ms = started_unix_ms == 0 ? submitted : std::min(started_unix_ms, submitted);
  elapsed_ms = end - started_unix_ms;
  ++jobs;
  input_bytes += job.input_bytes;
  output_bytes += OutputBytesOf(job);
  cpu_ms += static_cast<uint64_t>(job.cpu_ms);
  const bool is_unit = job.labels.contains(kRoundLabel) || job.labels.contains(kBatchLabel);
  if (is_unit && job.state == wire::JobState::kSucceeded) ++units_done;
}

Labels EncodeReport(const PipelineReport& report) {
  using enum StageReport::State;
  const std::vector<StageReport>& stages = report.stages;
  const auto unfinished = std::ranges::find_if(stages, [](const StageReport& stage) {
    return stage.state != kDone && stage.state != kReused && stage.state != kLeftOut;
  });
  const auto middle = static_cast<size_t>(unfinished - stages.begin());
  std::string text;
  for (size_t count = std::min(stages.size(), kReportStagesMax);; count = count * 3 / 4) {
    const size_t first = std::min(middle - std::min(middle, count / 2), stages.size() - count);
    text = ReportText(report, first, count);
    if (text.size() <= kReportBytesMax || count == 0) break;
  }
  Labels labels;
  size_t pieces = 0;
  for (; pieces * kMaxShownNameBytes < text.size() && pieces < kReportPiecesMax; ++pieces)
    labels[PieceLabel(pieces)] = text.substr(pieces * kMaxShownNameBytes, kMaxShownNameBytes);
  labels[kReportLabel] = StrCat(kReportFormat, " ", report.sequence, " ", pieces);
  return labels;
}

std::optional<PipelineReport> DecodeReport(const Labels& labels) {
  const ReportHead head = ReportHeadOf(labels);
  std::string text;
  for (size_t i = 0; i < head.pieces; ++i) {
    const auto piece = labels.find(PieceLabel(i));
    if (piece == labels.end()) return std::nullopt;
    text += piece->second;
  }
  const std::vector<std::string_view> records = Split(text, ';');
  PipelineReport report{.sequence = head.sequence};
  if (head.sequence == 0 || records.size() < 2 || records.size() > kReportStagesMax + 1 ||
      !ReadRecord(records.front(), report))
    return std::nullopt;
  std::set<std::string> names;
  for (size_t index = 0; index + 1 < records.size(); ++index) {
    StageReport& stage = report.stages.emplace_back();
    if (!ReadRecord(records[index + 1], stage) || !IsPossibleStage(stage, index) ||
        !names.insert(stage.name).second)
      return std::nullopt;
  }
  return report;
}

uint64_t ReportSequenceOf(const Labels& labels) { return ReportHeadOf(labels).sequence; }

std::string RunIdOf(const wire::JobView& job) {
  const std::string run = LabelOf(job.labels, kRunLabel);
  // The hash is cryptographic, because users control its input.
  return run.empty() ? "" : Sha256Hex(StrCat(job.user, "\n", run)).substr(0, 16);
}

std::string RunPageOf(const wire::JobView& job, const std::string& job_page) {
  const size_t path = job_page.rfind("/jobs/");
  if (path == std::string::npos || !job.labels.contains(kRunLabel)) return "";
  return StrCat(job_page.substr(0, path), "/pipelines/", RunIdOf(job));
}

uint64_t OutputBytesOf(const wire::JobView& job) {
  return CountIn(job.counters, "mr.output_bytes");
}

}  // namespace mr::api
