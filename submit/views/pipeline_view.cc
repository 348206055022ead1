#include "submit/views/pipeline_view.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <string_view>

#include "common/base/clock.h"
#include "common/base/counter_values.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/json/diagnostics.h"
#include "common/json/json.h"
#include "common/json/views.h"
#include "common/wire/diagnose.h"
#include "common/wire/result_diagnostics.h"
#include "submit/errors/error_codes.h"
#include "submit/errors/exit_codes.h"
#include "submit/views/counter_text.h"
#include "submit/views/report.h"
#include "submit/views/table.h"

namespace mr::submit {
namespace {

constexpr size_t kStageNameColumns = 24;
constexpr size_t kSummaryLinesOfAKind = 3;

struct StageStateNames {
  std::string_view json;
  std::string_view text;
};
// In the order of StageView::State.
constexpr std::array<StageStateNames, 6> kStageStateNames = {{{"waiting", "waiting"},
                                                              {"up_to_date", "up to date"},
                                                              {"running", "running"},
                                                              {"done", "done"},
                                                              {"failed", "failed"},
                                                              {"stopped", "stopped"}}};

const StageStateNames& StateNamesOf(const StageView& stage) {
  return kStageStateNames.at(static_cast<size_t>(stage.state));
}

std::string JoinWithDots(const std::vector<std::string>& parts, const Style& style) {
  return Join(parts, StrCat(" ", style.dot(), " "));
}

std::string StageOutputSize(const StageView& stage) {
  return StrCat(FormatCounted(stage.output_files, "file"), ", ", FormatSize(stage.output_bytes));
}

std::string BatchesText(uint64_t count) {
  return StrCat(FormatCount(count), count == 1 ? " batch" : " batches");
}

// ---- the frame

double RunningStageFraction(const StageView& stage) {
  double jobs = stage.batches_done;
  for (const wire::JobView& job : stage.running) jobs += api::DoneFraction(job);
  return jobs / std::max<uint32_t>(stage.batches_to_run, 1);
}

std::string RunningJobText(const wire::JobView& job) {
  const std::string id = ToString(job.id);
  if (job.state == wire::JobState::kPaused) return StrCat(id, " paused: ", ReasonOf(job));
  if (job.state == wire::JobState::kQueued)
    return StrCat(id, " waiting: ", job.reason.empty() ? "queued" : ReasonOf(job));
  if (!job.file_wait.empty()) return StrCat(id, ": ", InOneLine(job.file_wait));
  const bool reduces = job.reduce.total > 0 && job.map.done == job.map.total;
  const wire::PhaseProgress& phase = reduces ? job.reduce : job.map;
  return StrCat(id, reduces ? " reduce " : " map ", phase.done, "/", phase.total);
}

// What matters most comes first, because a narrow terminal cuts off the end.
std::string RunningStageText(const StageView& stage, const FrameOptions& options) {
  std::vector<std::string> parts;
  const JobRole& role = stage.role;
  if (role.kind == JobRole::Kind::kRound) {
    parts.push_back(StrCat("round ", role.round, "/", role.rounds_max));
    if (!stage.round_counter.empty()) parts.push_back(stage.round_counter);
  }
  if (role.kind == JobRole::Kind::kBatch)
    parts.push_back(StrCat(stage.batches_done, "/", BatchesText(stage.batches_to_run)));
  if (role.kind == JobRole::Kind::kCopy) parts.emplace_back("copying the last round");
  for (const wire::JobView& job : stage.running) parts.push_back(RunningJobText(job));
  const double fraction = std::min(RunningStageFraction(stage), 1.0);
  return StrCat(Bar(fraction, std::clamp<size_t>(options.width / 6, 8, 30), options.style), " ",
                PadLeft(PercentDone(fraction), 3), " %  ", JoinWithDots(parts, options.style));
}

std::string StageMark(const StageView& stage, const Style& style) {
  switch (stage.state) {
    case StageView::State::kUpToDate:
    case StageView::State::kDone:
      return style.Green(style.ok());
    case StageView::State::kFailed:
      return style.Red(style.bad());
    default:
      return "";
  }
}

bool IsStageFinished(const StageView& stage) {
  return stage.state == StageView::State::kDone || stage.state == StageView::State::kUpToDate;
}

std::string PipelineHeadLine(const PipelineView& pipeline, const FrameOptions& options) {
  std::vector<std::string> parts = {
      StrCat(std::ranges::count_if(pipeline.stages, IsStageFinished), "/",
             Counted(pipeline.stages.size(), "stage")),
      StrCat(WholeSeconds(static_cast<double>(options.now_unix_ms - pipeline.started_unix_ms) /
                          1000.0),
             " elapsed")};
  const auto busy = std::ranges::find_if(
      pipeline.stages, [](const StageView& stage) { return !stage.running.empty(); });
  if (busy != pipeline.stages.end()) {
    const wire::JobView& job = busy->running.front();
    parts.push_back(StrCat(job.slots_busy, "/", job.slots_total, " slots busy"));
  }
  return StrCat(options.style.Bold(Printable(pipeline.name)), "   ",
                JoinWithDots(parts, options.style), pipeline.page.empty() ? "" : "   ",
                pipeline.page);
}

// The indexes of all stages, from the most to the least interesting.
std::vector<size_t> StagesByInterest(const std::vector<StageView>& stages) {
  std::vector<size_t> distance(stages.size(), stages.size());  // from a running stage
  for (size_t running = 0; running < stages.size(); ++running) {
    if (stages[running].state != StageView::State::kRunning) continue;
    for (size_t i = 0; i < stages.size(); ++i)
      distance[i] = std::min(distance[i], std::max(i, running) - std::min(i, running));
  }
  std::vector<size_t> order(stages.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](size_t i) {
    return stages[i].state == StageView::State::kFailed ? 0 : distance[i] + 1;
  });
  return order;
}

// "40 more: 12 up to date, 28 waiting"
std::string HiddenStagesText(const std::vector<StageView>& stages,
                             const std::vector<size_t>& hidden) {
  std::array<size_t, kStageStateNames.size()> counts{};
  for (const size_t i : hidden) ++counts.at(static_cast<size_t>(stages[i].state));
  std::vector<std::string> parts;
  for (size_t state = 0; state < counts.size(); ++state) {
    if (counts[state] > 0)
      parts.push_back(StrCat(counts[state], " ", kStageStateNames[state].text));
  }
  return StrCat(hidden.size(), " more: ", Join(parts, ", "));
}

// ---- the summary

std::string SummaryLine(std::string_view label, std::string_view text) {
  return StrCat("  ", Padded(std::string(label), 10), text, "\n");
}

std::string SomeSummaryLines(std::string_view label, const std::vector<std::string>& texts) {
  std::string lines;
  for (size_t i = 0; i < std::min(texts.size(), kSummaryLinesOfAKind); ++i)
    lines += SummaryLine(label, texts[i]);
  if (texts.size() > kSummaryLinesOfAKind)
    lines += SummaryLine("", StrCat("and ", texts.size() - kSummaryLinesOfAKind, " more"));
  return lines;
}

// The names of the stages in `state`, each with its failed job or its count of rounds or batches.
std::vector<std::string> StagesIn(const PipelineView& pipeline, StageView::State state) {
  std::vector<std::string> names;
  for (const StageView& stage : pipeline.stages) {
    if (stage.state != state) continue;
    std::string note;
    if (state == StageView::State::kFailed && stage.job.value != 0)
      note = ToString(stage.job);
    else if (stage.rounds > 0)
      note = Counted(stage.rounds, "round");
    else if (stage.batches_done > 0)
      note = BatchesText(stage.batches_done);
    names.push_back(note.empty() ? stage.name : StrCat(stage.name, " (", note, ")"));
  }
  return names;
}

std::string StageListLine(std::string_view label, const std::vector<std::string>& names) {
  return names.empty() ? "" : SummaryLine(label, NameSome(names));
}

std::string ReusedLine(const PipelineView& pipeline) {
  std::vector<std::string> reused = StagesIn(pipeline, StageView::State::kUpToDate);
  for (const StageView& stage : pipeline.stages) {
    if (stage.batches_reused > 0 && stage.state != StageView::State::kUpToDate)
      reused.push_back(StrCat(BatchesText(stage.batches_reused), " of ", stage.name));
  }
  return StageListLine("reused", reused);
}

std::string StageTroubleLines(const PipelineView& pipeline, const Style& style) {
  std::vector<std::string> missing, skipped;
  std::string warnings;
  for (const StageView& stage : pipeline.stages) {
    const std::string name = StrCat(Printable(stage.name), ": ");
    if (stage.failed_tasks > 0) {
      missing.push_back(
          StrCat(name, "the output of ", FormatCounted(stage.failed_tasks, "failed task")));
    }
    if (stage.skipped_records > 0) {
      const std::string where = stage.skipped_in.empty()
                                    ? "; their list was removed with the work files, which a run "
                                      "with an output directory keeps by default"
                                    : StrCat(", see ", InOneLine(stage.skipped_in), "/_bad");
      skipped.push_back(StrCat(name, FormatCounted(stage.skipped_records, "bad record"), where,
                               SkippedGroupsNote(stage.skipped_groups)));
    }
    for (const wire::Diagnostic& each : stage.diagnostics) {
      if ((stage.skipped_records > 0 && each.code == wire::kDiagnostic<"skipped-records">.code) ||
          (stage.failed_tasks > 0 && each.code == wire::kDiagnostic<"failed-tasks">.code))
        continue;
      const bool is_finding = wire::IsFrom(wire::DiagnosticSource::kFinding, each);
      warnings += SummaryLine(is_finding ? "finding" : "warning", name + WarningText(each));
    }
  }
  return SomeSummaryLines(style.Red("missing"), missing) +
         SomeSummaryLines(style.Red("skipped"), skipped) + warnings;
}

// "✓ NAME   HEADLINE   OUTPUT", and a line for each other entry.
std::string OwnSummaryLines(const PipelineView& pipeline, const std::string& output,
                            const Style& style) {
  size_t width = 0;
  for (const SummaryEntry& entry : pipeline.summary)
    width = std::max(width, DisplayWidth(Printable(entry.label)) + 2);
  std::string head = StrCat(style.Green(style.ok()), " ", Printable(pipeline.name)), lines;
  for (const SummaryEntry& entry : pipeline.summary) {
    if (entry.label.empty()) {
      head += StrCat("   ", SummaryEntryText(entry, 2));
      continue;
    }
    const std::string label = Padded(Printable(entry.label), width);
    lines += StrCat("  ", entry.label == "warning" ? style.Yellow(label) : label,
                    SummaryEntryText(entry, width + 2), "\n");
  }
  return StrCat(head, "   ", InOneLine(output), "\n", lines);
}

Json StageJsonObject(const StageView& stage) {
  Json object = {{"name", stage.name},
                 {"state", StateNamesOf(stage).json},
                 {"job", stage.job.value == 0 ? Json() : Json(ToString(stage.job))}};
  const bool in_round = stage.role.kind == JobRole::Kind::kRound;
  if (in_round || stage.rounds > 0) object["round"] = in_round ? stage.role.round : stage.rounds;
  if (stage.batches_reused + stage.batches_to_run > 0) {
    object["batches"] = {{"reused", stage.batches_reused},
                         {"to_run", stage.batches_to_run},
                         {"done", stage.batches_done}};
  }
  if (!stage.diagnostics.empty()) object["diagnostics"] = ToJson(stage.diagnostics);
  if (stage.state == StageView::State::kRunning) object["attached"] = stage.role.attached;
  if (stage.state == StageView::State::kDone) {
    object["elapsed_s"] = JsonSeconds(stage.elapsed_ms);
    object["output_bytes"] = stage.output_bytes;
    object["skipped_records"] = stage.skipped_records;
  }
  return object;
}

}  // namespace

void AddEndedJob(StageView& stage, const JobRole& role, const wire::JobView& job) {
  if (job.state != wire::JobState::kSucceeded) return;
  if (role.kind == JobRole::Kind::kBatch) {
    ++stage.batches_done;
  } else {
    stage.output_files = stage.output_bytes = 0;
  }
  stage.output_files += job.files.size();
  for (const wire::OutputFile& file : job.files) stage.output_bytes += file.size_bytes;
  if (role.kind != JobRole::Kind::kCopy) stage.counters = job.counters;
  if (role.kind == JobRole::Kind::kRound) stage.rounds = role.round;
  if (role.kind == JobRole::Kind::kRound && !role.until_zero.empty()) {
    stage.round_counter = StrCat(Printable(role.until_zero), " ",
                                 ShownCounter(ValueOfCounter(job.counters, role.until_zero)));
  }
  if (const uint64_t skipped = CountIn(job.counters, "mr.skipped_records"); skipped > 0) {
    stage.skipped_records += skipped;
    stage.skipped_in = job.output_dir;
    for (const char* name : {"mr.skipped_groups", "mr.skipped_group_records"})
      stage.skipped_groups[name] += static_cast<int64_t>(CountIn(job.counters, name));
  }
  stage.failed_tasks += job.map.failed + job.reduce.failed;
  if (role.kind == JobRole::Kind::kRound)
    stage.diagnostics.clear();  // a round has those of earlier ones
  for (wire::Diagnostic& each : wire::DiagnosticsOf(job))
    wire::AddDiagnostic(std::move(each), stage.diagnostics);
}

std::string JobLabel(const StageView& stage, const JobRole& role) {
  std::string label = Printable(stage.name);
  if (role.kind == JobRole::Kind::kRound) label += StrCat(" round ", role.round);
  if (role.kind == JobRole::Kind::kBatch) label += " batch";
  if (role.kind == JobRole::Kind::kCopy) label += " copy";
  return label;
}

std::string StageStateText(const StageView& stage, const Style& style) {
  std::string text(StateNamesOf(stage).text);
  if (stage.state == StageView::State::kFailed && stage.job.value != 0)
    return StrCat(text, ": ", ToString(stage.job));
  if (stage.state != StageView::State::kDone) return text;
  std::vector<std::string> parts = {StrCat(text, " in ", FormatElapsed(stage.elapsed_ms))};
  if (stage.job.value != 0) parts.push_back(StageOutputSize(stage));
  if (stage.rounds > 0) parts.push_back(Counted(stage.rounds, "round"));
  if (stage.batches_done + stage.batches_reused > 0)
    parts.push_back(StrCat(BatchesText(stage.batches_done), ", ", stage.batches_reused, " reused"));
  return JoinWithDots(parts, style);
}

std::vector<std::string> RenderPipelineFrame(const PipelineView& pipeline,
                                             const FrameOptions& options) {
  const std::vector<StageView>& stages = pipeline.stages;
  const Style& style = options.style;
  std::string warning;
  size_t name_columns = 0;
  for (const StageView& stage : stages) {
    name_columns = std::max(name_columns, DisplayWidth(Printable(stage.name)));
    for (const wire::JobView& job : stage.running) {
      if (!job.warnings.empty()) warning = InOneLine(job.warnings.back());
    }
  }
  name_columns = std::min({name_columns, kStageNameColumns, options.width / 4});

  const size_t fixed_lines = warning.empty() ? 1 : 2;
  std::vector<size_t> shown = StagesByInterest(stages), hidden;
  if (fixed_lines + shown.size() > options.height) {
    const size_t rows = std::max(options.height, fixed_lines + 2) - fixed_lines - 1;
    while (shown.size() > rows) {
      hidden.push_back(shown.back());
      shown.pop_back();
    }
  }
  std::ranges::sort(shown);

  const size_t mark_columns = DisplayWidth(style.bad());
  std::vector<std::string> lines = {PipelineHeadLine(pipeline, options)};
  for (const size_t i : shown) {
    const StageView& stage = stages[i];
    const bool runs = stage.state == StageView::State::kRunning;
    lines.push_back(StrCat("  ", Padded(StageMark(stage, style), mark_columns), " ",
                           Padded(CutToWidth(Printable(stage.name), name_columns), name_columns),
                           "  ",
                           runs ? RunningStageText(stage, options) : StageStateText(stage, style)));
  }
  if (!hidden.empty())
    lines.push_back(std::string(mark_columns + 3, ' ') + HiddenStagesText(stages, hidden));
  if (!warning.empty()) lines.push_back(StrCat("  ", style.Yellow(style.warning()), " ", warning));
  lines.resize(std::min(lines.size(), options.height));
  for (std::string& line : lines) line = CutToWidth(line, options.width);
  return lines;
}

std::vector<SummaryEntry> ParseSummary(std::string_view lines, const std::string& directory) {
  constexpr size_t kLinesMax = 40;
  const std::string prefix = directory + "/";
  std::vector<SummaryEntry> entries;
  size_t count = 0;
  for (const std::string_view line : Split(lines, '\n')) {
    if (line.empty() || ++count > kLinesMax) continue;
    const size_t tab = line.find('\t');
    std::string text(tab == line.npos ? line : line.substr(tab + 1));
    for (size_t at = 0; (at = text.find(prefix, at)) != text.npos; ++at) {
      if (at == 0 || text[at - 1] == ' ' || text[at - 1] == '\'') text.erase(at, prefix.size());
    }
    if (tab == 0 && !entries.empty()) {
      entries.back().text += StrCat("\n", text);
    } else {
      entries.push_back({std::string(line.substr(0, tab == line.npos ? 0 : tab)), std::move(text)});
    }
  }
  return entries;
}

std::string SummaryEntryText(const SummaryEntry& entry, size_t indent) {
  constexpr size_t kLineBytesMax = 2000;
  std::vector<std::string> lines;
  for (const std::string_view line : Split(entry.text, '\n'))
    lines.push_back(Printable(line, kLineBytesMax));
  return Join(lines, "\n" + std::string(indent, ' '));
}

std::string PipelineSummary(const PipelineView& pipeline, const PipelineEnd& end,
                            const Style& style) {
  using State = StageView::State;
  const std::vector<std::string> ran = StagesIn(pipeline, State::kDone);
  const std::vector<std::string> failed = StagesIn(pipeline, State::kFailed);
  const std::string name = Printable(pipeline.name);
  const std::string elapsed =
      FormatElapsed(std::max<int64_t>(end.unix_ms - pipeline.started_unix_ms, 0));
  const bool succeeded = end.exit_code == kExitDone;
  const StageView& last = pipeline.stages.at(end.output_stage);
  const bool last_ran = succeeded && last.state == State::kDone && last.job.value != 0 &&
                        last.role.kind != JobRole::Kind::kBatch;

  std::string text;
  if (succeeded) {
    text = StrCat(style.Green(style.ok()), " ", name,
                  ran.empty() ? " is up to date" : StrCat(" succeeded in ", elapsed), "\n");
    text += SummaryLine(
        "output", InOneLine(end.output) + (last_ran ? StrCat("   ", StageOutputSize(last)) : ""));
  } else {
    text = StrCat(style.Red(style.bad()), " ", name, failed.empty() ? " stopped" : " failed",
                  " after ", elapsed, "\n");
  }
  text += StageListLine("failed", failed);
  text += StageListLine("stopped", StagesIn(pipeline, State::kStopped));
  text += StageListLine("ran", ran) + ReusedLine(pipeline);
  text += StageListLine("not run", StagesIn(pipeline, State::kWaiting));
  text += StageTroubleLines(pipeline, style);
  if (end.hints && !pipeline.page.empty()) text += SummaryLine("page", InOneLine(pipeline.page));
  if (!pipeline.summary.empty()) return text + OwnSummaryLines(pipeline, end.output, style);
  if (const std::string counters = UserCounters(last.counters, style);
      last_ran && !counters.empty())
    text += SummaryLine("counters", counters);
  if (succeeded && end.hints && last.batches_reused + last.batches_to_run == 0)
    text += SummaryLine("next", StrCat("mrsubmit cat ", InOneLine(ShellWord(end.output))));
  return text;
}

std::string_view CodeOfSummary(const PipelineView& pipeline) {
  for (const StageView& stage : pipeline.stages) {
    if (!stage.diagnostics.empty()) return stage.diagnostics.front().code;
  }
  return {};
}

std::string PipelineStageJson(const StageView& stage, int64_t now_unix_ms) {
  Json line = JsonLine("pipeline_stage");
  line["time"] = FormatUtc(now_unix_ms);
  line.update(StageJsonObject(stage));
  return DumpJson(line);
}

std::string PipelineResultJson(const PipelineView& pipeline, const PipelineEnd& end) {
  Json stages = Json::array();
  for (const StageView& stage : pipeline.stages) {
    stages.push_back(StageJsonObject(stage));
    if (stage.stored_counters) stages.back()["counters"] = ToJson(*stage.stored_counters);
  }
  Json line = JsonLine("pipeline_result");
  line.update(
      {{"time", FormatUtc(end.unix_ms)},
       {"name", pipeline.name},
       {"exit_code", end.exit_code},
       {"elapsed_s", JsonSeconds(std::max<int64_t>(end.unix_ms - pipeline.started_unix_ms, 0))},
       {"output", end.output},
       {"stages", stages}});
  if (!pipeline.page.empty()) line["page"] = pipeline.page;
  for (const SummaryEntry& entry : pipeline.summary)
    line["summary"].push_back({{"label", entry.label}, {"text", entry.text}});
  return DumpJson(line);
}

}  // namespace mr::submit
