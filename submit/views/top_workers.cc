#include "submit/views/top_workers.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string_view>

#include "common/base/strings.h"
#include "submit/views/console.h"
#include "submit/views/table.h"

namespace mr::submit {
namespace {

using Sample = wire::ResourceSample;
using Figure = std::optional<uint64_t>;

constexpr size_t kResourceWidth = 7;
constexpr size_t kNoteWidth = 17;  // at least, if there is a note

std::string TenthsText(double value) {
  const auto tenths = std::llround(value * 10);
  return StrCat(tenths / 10, ".", tenths % 10);
}

// A figure that is not reported is "-", never 0.
std::string CoresCell(Figure millicores) {
  return millicores ? TenthsText(static_cast<double>(*millicores) / 1000) : "-";
}

// "812", "3.4M", "120G": in powers of 1024, as top(1) and ls(1) write sizes.
std::string SizeCell(Figure bytes) {
  if (!bytes) return "-";
  if (*bytes < 1000) return StrCat(*bytes);
  constexpr std::string_view kUnits = "KMGTPE";
  double value = static_cast<double>(*bytes) / 1024;
  size_t unit = 0;
  for (; value >= 999.5; ++unit) value /= 1024;
  return StrCat(value < 9.95 ? TenthsText(value) : StrCat(std::llround(value)),
                kUnits.substr(unit, 1));
}

std::string FreeScratchCell(const Sample& sample) {
  if (!sample.scratch_total_bytes || !sample.scratch_used_bytes) return "-";
  const uint64_t total = *sample.scratch_total_bytes;
  return SizeCell(total - std::min(total, *sample.scratch_used_bytes));
}

constexpr std::string_view kResourceTitles[] = {"CORES",   "MEMORY", "SCRATCH", "READ/S",
                                                "WRITE/S", "RECV/S", "SEND/S"};

std::vector<std::string> ResourceCells(const wire::WorkerView& worker) {
  const Sample sample = worker.resources.value_or(Sample{});
  return {CoresCell(sample.cpu_millicores),
          SizeCell(sample.memory_bytes),
          FreeScratchCell(sample),
          SizeCell(sample.host_disk_read_bytes_per_s),
          SizeCell(sample.host_disk_write_bytes_per_s),
          SizeCell(sample.host_network_receive_bytes_per_s),
          SizeCell(sample.host_network_send_bytes_per_s)};
}

std::string LeftCell(const std::string& text, size_t width) {
  return " " + Padded(CutToWidth(text, width), width);
}

std::string RightCell(std::string_view text, size_t width) {
  const std::string cut = CutToWidth(std::string(text), width);
  return std::string(1 + width - DisplayWidth(cut), ' ') + cut;
}

std::string TaskCells(const std::string& state, std::string_view busy, std::string_view per_minute,
                      std::string_view failed) {
  return LeftCell(state, 11) + RightCell(busy, 9) + RightCell(per_minute, 9) + RightCell(failed, 7);
}

std::string TaskCells(const TopWorker& worker) {
  const wire::WorkerView& view = *worker.view;
  const auto per_minute = static_cast<uint64_t>(std::lround(worker.tasks_per_s * 60));
  return TaskCells(std::string(StateName(view)), StrCat(view.busy, "/", view.slots),
                   worker.tasks_per_s > 0 ? FormatCount(per_minute) : "",
                   view.tasks_failed > 0 ? FormatCount(view.tasks_failed) : "");
}

}  // namespace

std::vector<std::string> WorkerLines(const std::vector<TopWorker>& workers, size_t columns,
                                     bool only_resources) {
  const bool notes = !only_resources && std::ranges::any_of(workers, [](const TopWorker& worker) {
    return !worker.view->note.empty();
  });
  std::string titles = " " + LeftCell("WORKER", 20);
  if (!only_resources) titles += TaskCells("STATE", "BUSY", "TASKS/MIN", "FAILED");
  const size_t room = columns - std::min(columns, titles.size() + (notes ? kNoteWidth + 1 : 0));
  const size_t shown = std::min(std::size(kResourceTitles), room / (kResourceWidth + 1));
  for (size_t i = 0; i < shown; ++i) titles += RightCell(kResourceTitles[i], kResourceWidth);
  std::vector<std::string> lines = {notes ? titles + " NOTE" : titles};
  for (const TopWorker& worker : workers) {
    std::string& line = lines.emplace_back(" " + LeftCell(Printable(worker.view->name), 20));
    if (!only_resources) line += TaskCells(worker);
    const std::vector<std::string> cells = ResourceCells(*worker.view);
    for (size_t i = 0; i < shown; ++i) line += RightCell(cells[i], kResourceWidth);
    if (notes) line += " " + Printable(worker.view->note);
  }
  return lines;
}

std::string ResourceTable(const std::vector<wire::WorkerView>& workers) {
  std::vector<Table::Column> columns = {{"WORKER"}};
  for (const std::string_view title : kResourceTitles)
    columns.push_back({std::string(title), true});
  Table table(std::move(columns));
  for (const wire::WorkerView& worker : workers) {
    if (!worker.alive) continue;
    std::vector<std::string> cells = ResourceCells(worker);
    cells.insert(cells.begin(), worker.name);
    table.Add(std::move(cells));
  }
  return table.empty() ? "" : table.Render();
}

}  // namespace mr::submit
