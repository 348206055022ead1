#include "test/sim/copy_store.h"

#include <chrono>
#include <iterator>

#include "common/base/strings.h"

namespace mr::sim {

Duration CopyStore::Begin(const wire::CopyOrder& order) {
  const JobId job = order.maps.front().task.job;
  if (!names_.emplace(job, order.name).second)
    world_.Blame(StrCat("the copy ", order.name, " of ", ToString(job), " is written twice"));
  return world_.Uniform(std::chrono::milliseconds(5),
                        std::chrono::milliseconds(is_slow_ ? 20'000 : 100));
}

std::string CopyStore::Complete(HostId host, const wire::CopyOrder& order, Outputs outputs) {
  if (IsHiddenFrom(host)) return "the store cannot be reached";
  if (is_full_) return "the store is full";
  const std::string name = FullCopyName(order.maps.front().task.job, order.name);
  if (!directories_.WriteCopy(order, name)) return "the job does not hold its output directory";
  for (const auto& [map, output] : outputs) {
    if (output.is_damaged) waste_.OnCopyDestroyed(name);
  }
  files_[name] = std::move(outputs);
  return "";
}

std::optional<ErrorCode> CopyStore::Read(HostId host, const wire::JobConfig& config,
                                         const AttemptId& map, const std::string& name) {
  if (IsHiddenFrom(host)) {
    waste_.OnCopiesUnreachable(map.task.job);
    // A file system that is not mounted looks empty.
    return config.writing.output_dir.starts_with(OutputFiles::kStore) ? ErrorCode::kUnavailable
                                                                      : ErrorCode::kNotFound;
  }
  const auto file = files_.find(directories_.ReadCopy(map.task.job, config, name));
  if (file == files_.end()) return ErrorCode::kNotFound;
  const Output& output = file->second[map.task.index];
  if (output.digest != waste_.DigestOf(map))
    world_.Blame(StrCat(ToString(map), " is not in the copy ", name));
  if (output.is_damaged) return ErrorCode::kDataLoss;
  ++reads_;
  return std::nullopt;
}

bool CopyStore::Evict(const wire::CopyOrder& order) {
  const JobId job = order.maps.front().task.job;
  if (!directories_.EvictCopiesOf(job, order.config)) return false;
  waste_.OnCopiesEvicted(job);
  return true;
}

// The outputs in a file share their blocks, so any damage counts as the loss of the whole file.
CopyStore::Outputs* CopyStore::DestroyAnyFile(std::string_view how) {
  if (files_.empty()) return nullptr;
  const auto file =
      std::next(files_.begin(), static_cast<std::ptrdiff_t>(world_.random().Below(files_.size())));
  world_.Note(StrCat("the copy ", file->first, " is ", how));
  waste_.OnCopyDestroyed(file->first);
  return &file->second;
}

void CopyStore::DamageOne() {
  if (Outputs* file = DestroyAnyFile("damaged")) file->rbegin()->second.is_damaged = true;
}

void CopyStore::CutOne() {
  Outputs* file = DestroyAnyFile("cut");
  if (file == nullptr) return;
  for (auto& [map, output] : *file) output.is_damaged = true;
}

}  // namespace mr::sim
