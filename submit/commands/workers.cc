// workers: lists the workers.
#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/wire/gpus.h"
#include "submit/commands/commands.h"
#include "submit/views/json_views.h"
#include "submit/views/table.h"

namespace mr::submit {
namespace {

// "basic, without landlock-signals"
std::string SandboxText(const wire::Sandbox& sandbox) {
  std::vector<std::string> missing;
  for (const wire::MissingMechanism& mechanism : sandbox.missing) missing.push_back(mechanism.name);
  return StrCat(NameOf(sandbox.level), missing.empty() ? "" : ", without ", Join(missing, ", "));
}

// "0.5/2": how many are busy, and how many there are.
std::string GpuCell(const wire::WorkerView& worker) {
  if (worker.gpus.empty()) return "";
  return StrCat(wire::AsGpus(worker.busy_gpu_milli), "/", worker.gpus.size());
}

bool HasControlGroup(const wire::WorkerView& worker) {
  return std::ranges::any_of(worker.sandbox.active,
                             [](const std::string& name) { return name.starts_with("cgroup"); });
}

}  // namespace

Result<int> WorkersCommand(Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const auto cluster, Cluster::Connect(invocation.settings));
  MR_ASSIGN_OR_RETURN(const wire::ClusterResponse answer,
                      cluster->Ask<wire::ClusterResponse>(wire::GetClusterRequest{}));
  if (invocation.console.json()) {
    invocation.console.Out(WorkersJson(answer.workers) + "\n");
    return kExitDone;
  }
  const bool wide = invocation.settings.Flag("wide");
  std::vector<Table::Column> columns = {{"WORKER"},
                                        {"HOST"},
                                        {"STATE"},
                                        {"BUSY", true},
                                        {"DONE", true},
                                        {"FAILED", true},
                                        {"SCRATCH FREE", true},
                                        {"VERSION"},
                                        {"LABELS"},
                                        {"NOTE"}};
  constexpr int kGpuColumn = 4;
  const bool has_gpus = std::ranges::any_of(
      answer.workers, [](const wire::WorkerView& worker) { return !worker.gpus.empty(); });
  if (has_gpus) columns.insert(columns.begin() + kGpuColumn, Table::Column{"GPUS", true});
  if (wide) columns.push_back({"SANDBOX"});
  Table table(std::move(columns));
  for (const wire::WorkerView& worker : answer.workers) {
    std::vector<std::string> labels;
    for (const auto& [name, value] : worker.labels) labels.push_back(StrCat(name, "=", value));
    std::vector<std::string> cells = {worker.name,
                                      worker.host,
                                      std::string(StateName(worker)),
                                      StrCat(worker.busy, "/", worker.slots),
                                      FormatCount(worker.tasks_completed),
                                      FormatCount(worker.tasks_failed),
                                      FormatSize(worker.scratch_free_bytes),
                                      worker.version,
                                      Join(labels, ","),
                                      worker.note};
    if (has_gpus) cells.insert(cells.begin() + kGpuColumn, GpuCell(worker));
    if (wide) cells.push_back(SandboxText(worker.sandbox));
    table.Add(std::move(cells));
  }
  invocation.console.Out(table.Render());
  if (wide && !std::ranges::all_of(answer.workers, HasControlGroup)) {
    invocation.console.Note(
        "Without cgroup, --memory does not count files in memory that no process has mapped, for "
        "example in /dev/shm.");
  }
  if (answer.workers.empty()) {
    invocation.console.Hint(StrCat("no workers. Start one: mrworker -c ", cluster->endpoint()));
  }
  return kExitDone;
}

}  // namespace mr::submit
