#include "coordinator/replica/command_parts.h"

#include <zstd.h>

#include <algorithm>
#include <utility>

#include "common/base/logging.h"

namespace mr::coordinator {
namespace {

constexpr int kCommandLevel = -3;  // others wait meanwhile, so speed counts more than size
constexpr uint64_t kMaxCommandBytes = uint64_t{4} << 30;

std::string Compress(const std::string& command) {
  std::string packed(ZSTD_compressBound(command.size()), '\0');
  const size_t size =
      ZSTD_compress(packed.data(), packed.size(), command.data(), command.size(), kCommandLevel);
  CHECK(!ZSTD_isError(size)) << ZSTD_getErrorName(size);
  packed.resize(size);
  return packed;
}

// Empty if the bytes are no compressed command.
std::string Decompress(const std::string& packed) {
  const unsigned long long size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size > kMaxCommandBytes) return "";  // also if it is unknown
  std::string command(size, '\0');
  const size_t got = ZSTD_decompress(command.data(), command.size(), packed.data(), packed.size());
  return got == command.size() ? command : "";
}

}  // namespace

std::vector<std::string> CutCommand(std::string command) {
  std::vector<std::string> parts;
  if (command.size() <= kMaxEntryBytes) {
    parts.push_back(std::move(command));
    return parts;
  }
  const std::string packed = Compress(command);
  // At least two, because a command in a single entry is not compressed.
  const size_t bytes = std::min(kMaxEntryBytes, (packed.size() + 1) / 2);
  for (size_t begin = 0; begin < packed.size(); begin += bytes)
    parts.push_back(packed.substr(begin, bytes));
  return parts;
}

const raft::Entry* CommandParts::Add(const raft::Entry& entry) {
  if (!whole_.payload.empty()) whole_ = {};  // it may be large
  switch (entry.kind) {
    case raft::EntryKind::kPart:
      begun_ += entry.payload;
      return nullptr;
    case raft::EntryKind::kCommand:
      if (begun_.empty()) return &entry;
      begun_ += entry.payload;
      whole_ = {entry.index, entry.term, entry.kind, Decompress(std::exchange(begun_, {}))};
      return &whole_;
    case raft::EntryKind::kNoOp:
    case raft::EntryKind::kMembers:
      begun_.clear();
      return nullptr;
  }
  return nullptr;
}

}  // namespace mr::coordinator
