#include "test/sim/copy_store.h"

#include <chrono>
#include <vector>

#include "common/base/strings.h"

namespace mr::sim {

Duration CopyStore::Begin(const wire::CopyOrder& order) {
  const JobId job = order.maps.front().task.job;
  if (!names_.emplace(job, order.name).second)
    world_.Blame(StrCat("the copy ", order.name, " of ", ToString(job), " is written twice"));
  return world_.Uniform(std::chrono::milliseconds(5),
                        std::chrono::milliseconds(is_slow_ ? 20'000 : 100));
}

std::string CopyStore::Complete(const wire::CopyOrder& order, Outputs outputs) {
  if (outputs.size() < order.maps.size()) return "an output is missing";
  if (is_full_) return "the store is full";
  for (const auto& [map, is_damaged] : outputs) {
    if (is_damaged) waste_.OnCopyLost(map.task.job, order.name);
  }
  files_[order.maps.front().task.job][order.name] = std::move(outputs);
  return "";
}

std::optional<ErrorCode> CopyStore::Read(const wire::MapOutput& source) {
  const JobId job = source.attempt.task.job;
  const auto file = files_[job].find(source.copy);
  if (file == files_[job].end()) return ErrorCode::kNotFound;
  const auto output = file->second.find(source.attempt);
  if (output == file->second.end())
    world_.Blame(StrCat(ToString(source.attempt), " is not in the copy ", source.copy));
  if (output == file->second.end() || output->second) return ErrorCode::kDataLoss;
  ++reads_;
  return std::nullopt;
}

// Chooses a file to damage. Its outputs share their blocks, so it counts as lost as a whole.
CopyStore::Outputs* CopyStore::AnyFile() {
  std::vector<std::pair<JobId, std::string>> all;
  for (const auto& [job, files] : files_) {
    for (const auto& [name, outputs] : files) all.emplace_back(job, name);
  }
  if (all.empty()) return nullptr;
  const auto& [job, name] = all[world_.random().Below(all.size())];
  waste_.OnCopyLost(job, name);
  return &files_[job][name];
}

void CopyStore::DamageOne() {
  Outputs* file = AnyFile();
  if (file == nullptr) return;
  world_.Note(StrCat("the copy of ", ToString(file->rbegin()->first), " is damaged"));
  file->rbegin()->second = true;
}

void CopyStore::CutOne() {
  Outputs* file = AnyFile();
  if (file == nullptr) return;
  world_.Note(StrCat("the file with the copy of ", ToString(file->begin()->first), " is cut"));
  for (auto& [map, is_damaged] : *file) is_damaged = true;
}

}  // namespace mr::sim
