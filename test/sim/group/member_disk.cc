#include "test/sim/group/member_disk.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/strings.h"

namespace mr::sim {
namespace {

constexpr size_t kSectorBytes = 512;

bool HasChecksums(const std::string& path) {
  const std::string name = BaseName(path);
  return name.ends_with(".seg") || name.ends_with(".snap") || name == "META" ||
         name == "hardstate" || name == "wm";
}

}  // namespace

MemberDisk::MemberDisk(World& world) : world_(world) { env_.ForgetCalls(); }

void MemberDisk::LosePower() {
  const double kept = static_cast<double>(world_.random().Below(5)) / 4;
  files_.LosePower([&] { return world_.random().Chance(kept); });
}

void MemberDisk::FillUp() {
  if (is_lost()) return;
  fails_ = true;
  env_.SetPlan(
      [](const test::FaultCall& call) {
        if (call.op == "Append") return test::Fault::kTorn;
        return call.op == "CreateNew" ? test::Fault::kFail : test::Fault::kNone;
      },
      ErrorCode::kNoSpace);
}

void MemberDisk::BreakDown() {
  if (is_lost()) return;
  fails_ = true;
  env_.SetPlan([this](const test::FaultCall& /*call*/) {
    constexpr test::Fault kFaults[] = {test::Fault::kFail, test::Fault::kFailAfter,
                                       test::Fault::kTorn};
    return world_.random().Chance(0.5) ? test::Fault::kNone : kFaults[world_.random().Below(3)];
  });
}

void MemberDisk::Mend() {
  fails_ = false;
  if (!hangs_) env_.Heal();
}

void MemberDisk::Hang() {
  hangs_ = true;
  env_.SetPlan([this](const test::FaultCall& /*call*/) {
    has_blocked_ = true;
    return test::Fault::kFail;
  });
}

std::string MemberDisk::Corrupt() {
  Random& random = world_.random();
  std::vector<File> files;
  for (auto& [path, bytes] : files_.Tree(kMemberDirectory))
    if (HasChecksums(path) && !bytes.empty()) files.push_back({path, std::move(bytes)});
  // Segments and snapshots are the larger files, and the ones with more cases in their recovery.
  const File& one = files[random.Below(files.size())];
  const File& another = files[random.Below(files.size())];
  intact_ = one.bytes.size() >= another.bytes.size() ? one : another;

  // Most of a segment may still be zeros, so aim at the part that is in use, or just behind it.
  std::string bytes = intact_->bytes;
  const size_t used = std::min(bytes.size(), bytes.find_last_not_of('\0') + 1 + kSectorBytes);
  const size_t at = random.Below(used);
  const size_t sector = at - at % kSectorBytes;
  const size_t end = std::min(sector + kSectorBytes, bytes.size());

  std::string_view kind;
  switch (random.Below(3)) {
    case 0:
      kind = "a flipped bit";
      bytes[at] = static_cast<char>(bytes[at] ^ (1 << random.Below(8)));
      break;
    case 1: {
      kind = "a misdirected write";
      const std::string& other = files[random.Below(files.size())].bytes;
      const size_t from = random.Below(other.size()) / kSectorBytes * kSectorBytes;
      other.copy(&bytes[sector], end - sector, from);
      break;
    }
    default:  // files only grow into zeros, so this is an earlier version of the sector
      kind = "a stale sector";
      bytes.replace(at, end - at, end - at, '\0');
  }
  files_.Write(intact_->path, std::move(bytes));
  return StrCat(kind, " at byte ", at, " of ", intact_->path);
}

void MemberDisk::Replace() {
  hangs_ = has_blocked_ = false;
  Mend();
  if (intact_) files_.Write(intact_->path, intact_->bytes);
  intact_.reset();
}

bool MemberDisk::HasPlugin(const std::string& sha256) const {
  return files_.Stat(JoinPath(kPluginDirectory, sha256)).has_value();
}

bool MemberDisk::Explains(const Error& error) const {
  if (error.code == ErrorCode::kIo || error.code == ErrorCode::kNoSpace) return fails_ || hangs_;
  return intact_ && (error.code == ErrorCode::kDataLoss || error.code == ErrorCode::kUnsupported);
}

}  // namespace mr::sim
