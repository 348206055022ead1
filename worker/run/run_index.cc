#include "worker/run/run_index.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/hash.h"
#include "common/base/limits.h"
#include "common/base/little_endian.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "worker/run/buffered_file.h"
#include "worker/run/frame.h"
#include "worker/run/run_reader.h"

namespace mr::worker {
namespace {

constexpr uint32_t kTrailerMagic = 0x314e524d;  // "MRN1"
constexpr size_t kTrailerBytes = 32;
constexpr size_t kTrailerChecksumAt = 24;
constexpr size_t kIndexBufferBytes = 64u << 10;

constexpr uint32_t kFooterMagicV1 = 0x3158524d;  // "MRX1"
constexpr size_t kFooterHeadBytesV1 = 8;
constexpr size_t kEntryBytesV1 = 32;

constexpr uint64_t IndexEntryBytes(uint64_t maps) { return 16 + 24 * std::max<uint64_t>(maps, 1); }
constexpr uint64_t MapListBytes(uint64_t maps) { return maps == 0 ? 0 : 16 + 16 * maps; }

// `covered`: the list of maps, or the footer of version 1.
uint64_t TrailerChecksum(std::string_view covered, const char* trailer) {
  return Hash64(covered, Hash64(std::string_view(trailer, kTrailerChecksumAt)));
}

// `out` ends with the first 16 bytes of the trailer. What its checksum covers begins at `begin`.
void EndTrailer(uint32_t version, size_t begin, std::string& out) {
  AppendLittle(out, version);
  AppendLittle(out, kTrailerMagic);
  const size_t trailer_at = out.size() - kTrailerChecksumAt;
  const std::string_view covered = std::string_view(out).substr(begin, trailer_at - begin);
  AppendLittle(out, TrailerChecksum(covered, out.data() + trailer_at));
}

tl::unexpected<Error> Damaged(const ReadableFile& file, std::string_view what) {
  return Fail(ErrorCode::kDataLoss, StrCat("run file ", file.path(), " is damaged: ", what,
                                           "; the task that wrote it has to run again"));
}

// Fills `place` with the bytes at `offset`, or fails with kDataLoss.
Status ReadExactly(const ReadableFile& file, uint64_t offset, std::span<char> place) {
  MR_ASSIGN_OR_RETURN(size_t got, file.ReadAt(offset, place));
  if (got != place.size()) return Damaged(file, "it is shorter than expected");
  return {};
}

Result<std::string> ReadExactly(const ReadableFile& file, uint64_t offset, uint64_t bytes) {
  std::string result(bytes, '\0');
  MR_RETURN_IF_ERROR(ReadExactly(file, offset, result));
  return result;
}

Status CheckTrailer(const ReadableFile& file, std::string_view covered, const char* trailer) {
  if (TrailerChecksum(covered, trailer) == LoadLittle<uint64_t>(trailer + kTrailerChecksumAt))
    return {};
  return Damaged(file, "its index's checksum does not match");
}

Result<std::vector<AttemptId>> DecodeMapList(const ReadableFile& file, std::string_view list) {
  std::vector<AttemptId> maps;
  if (list.empty()) return maps;
  maps.reserve(list.size() / 16);
  const JobId job{LoadLittle<uint64_t>(list.data()), LoadLittle<uint64_t>(list.data() + 8)};
  for (size_t at = 16; at < list.size(); at += 16) {
    const char* const map = list.data() + at;
    const auto index = LoadLittle<uint32_t>(map);
    if (!maps.empty() && index <= maps.back().task.index)
      return Damaged(file, "its maps are not in order");
    maps.push_back(
        {{job, Phase::kMap, index}, LoadLittle<uint32_t>(map + 4), LoadLittle<uint64_t>(map + 8)});
  }
  return maps;
}

}  // namespace

// ---- writing ------------------------------------------------------------------------------------

void AppendIndexEntry(uint32_t partition, std::span<const PartitionExtent> extents,
                      std::string& out) {
  CHECK(!extents.empty());
  const size_t bytes = IndexEntryBytes(extents.size());
  out.resize(out.size() + bytes);
  char* const entry = out.data() + out.size() - bytes;
  StoreLittle(entry, extents.front().offset);
  char* at = entry + 8;
  for (const PartitionExtent& extent : extents) {
    StoreLittle(at, extent.bytes);
    StoreLittle(at + 8, extent.records);
    StoreLittle(at + 16, extent.digest);
    at += 24;
  }
  // The seed reveals an entry that is sound, but in the place of another.
  StoreLittle(at, Hash64({entry, bytes - 8}, partition));
}

void AppendRunTail(uint64_t index_offset, uint32_t partitions, std::span<const AttemptId> maps,
                   std::string& out) {
  const size_t begin = out.size();
  if (!maps.empty()) {
    AppendLittle(out, maps.front().task.job.value);
    AppendLittle(out, maps.front().task.job.nonce);
  }
  for (const AttemptId& map : maps) {
    AppendLittle(out, map.task.index);
    AppendLittle(out, map.number);
    AppendLittle(out, map.epoch);
  }
  AppendLittle(out, index_offset);
  AppendLittle(out, partitions);
  AppendLittle(out, static_cast<uint32_t>(maps.size()));
  EndTrailer(kRunVersion, begin, out);
}

uint64_t MergedIndexBytes(uint32_t partitions, size_t maps) {
  return partitions * IndexEntryBytes(maps) + MapListBytes(maps) + kTrailerBytes;
}

std::string EncodeRunIndex(std::span<const PartitionExtent> extents, uint64_t index_offset,
                           uint32_t version) {
  const auto partitions = static_cast<uint32_t>(extents.size());
  std::string out;
  out.reserve(partitions * IndexEntryBytes(1) + kTrailerBytes);
  if (version == kRunVersion) {
    for (uint32_t partition = 0; partition < partitions; ++partition)
      AppendIndexEntry(partition, extents.subspan(partition, 1), out);
    AppendRunTail(index_offset, partitions, {}, out);
    return out;
  }
  CHECK_EQ(version, 1u);
  AppendLittle(out, kFooterMagicV1);
  AppendLittle(out, partitions);
  for (const PartitionExtent& extent : extents) {
    for (const uint64_t field : {extent.offset, extent.bytes, extent.records, extent.digest})
      AppendLittle(out, field);
  }
  const uint64_t footer_bytes = out.size();
  AppendLittle(out, index_offset);
  AppendLittle(out, footer_bytes);
  EndTrailer(version, 0, out);
  return out;
}

// ---- reading ------------------------------------------------------------------------------------

Result<RunIndex> RunIndex::Read(const ReadableFile& file, size_t expected_maps) {
  MR_ASSIGN_OR_RETURN(const FileStat stat, file.Stat());
  const uint64_t size = stat.size_bytes;
  if (size < kTrailerBytes) return Damaged(file, "it is too short");
  const uint64_t tail_bytes = std::min(size, MapListBytes(expected_maps) + kTrailerBytes);
  MR_ASSIGN_OR_RETURN(const std::string tail, ReadExactly(file, size - tail_bytes, tail_bytes));
  const char* const trailer = tail.data() + tail.size() - kTrailerBytes;
  if (LoadLittle<uint32_t>(trailer + 20) != kTrailerMagic)
    return Damaged(file, "it has no valid trailer");
  RunIndex index;
  index.file_bytes_ = size;
  index.index_offset_ = LoadLittle<uint64_t>(trailer);
  const auto version = LoadLittle<uint32_t>(trailer + 16);
  if (version == 1) {
    MR_RETURN_IF_ERROR(index.ReadVersion1(file, trailer));
    return index;
  }
  if (version != kRunVersion) {
    return Damaged(file, StrCat("it has format version ", version, ", this program reads up to ",
                                kRunVersion));
  }
  index.partitions_ = LoadLittle<uint32_t>(trailer + 8);
  const auto maps = LoadLittle<uint32_t>(trailer + 12);
  const uint64_t list_bytes = MapListBytes(maps);
  if (index.partitions_ == 0 || index.partitions_ > kMaxPartitions || maps > kMaxMapTasks ||
      index.index_offset_ > size ||
      size - index.index_offset_ != MergedIndexBytes(index.partitions_, maps)) {
    return Damaged(file, "its trailer does not point to its index");
  }
  std::string list;
  if (maps <= expected_maps) {
    list.assign(trailer - list_bytes, list_bytes);
  } else {
    MR_ASSIGN_OR_RETURN(list, ReadExactly(file, size - kTrailerBytes - list_bytes, list_bytes));
  }
  MR_RETURN_IF_ERROR(CheckTrailer(file, list, trailer));
  MR_ASSIGN_OR_RETURN(index.maps_, DecodeMapList(file, list));
  return index;
}

Status RunIndex::ReadVersion1(const ReadableFile& file, const char* trailer) {
  const uint64_t trailer_offset = file_bytes_ - kTrailerBytes;
  const auto footer_bytes = LoadLittle<uint64_t>(trailer + 8);
  if (footer_bytes < kFooterHeadBytesV1 || footer_bytes > trailer_offset ||
      footer_bytes > kFooterHeadBytesV1 + uint64_t{kMaxPartitions} * kEntryBytesV1 ||
      index_offset_ != trailer_offset - footer_bytes) {
    return Damaged(file, "its trailer does not point to its index");
  }
  MR_ASSIGN_OR_RETURN(const std::string footer, ReadExactly(file, index_offset_, footer_bytes));
  MR_RETURN_IF_ERROR(CheckTrailer(file, footer, trailer));
  partitions_ = LoadLittle<uint32_t>(footer.data() + 4);
  if (LoadLittle<uint32_t>(footer.data()) != kFooterMagicV1 || partitions_ == 0 ||
      footer.size() != kFooterHeadBytesV1 + uint64_t{partitions_} * kEntryBytesV1) {
    return Damaged(file, "its index is invalid");
  }
  all_entries_.resize(partitions_);
  const char* at = footer.data() + kFooterHeadBytesV1;
  for (PartitionExtent& extent : all_entries_) {
    extent = {LoadLittle<uint64_t>(at), LoadLittle<uint64_t>(at + 8), LoadLittle<uint64_t>(at + 16),
              LoadLittle<uint64_t>(at + 24)};
    at += kEntryBytesV1;
  }
  return {};
}

std::optional<size_t> RunIndex::PlaceOf(uint32_t map) const {
  if (!is_merged()) return 0;
  const auto found = std::ranges::lower_bound(
      maps_, map, {}, [](const AttemptId& attempt) { return attempt.task.index; });
  if (found == maps_.end() || found->task.index != map) return std::nullopt;
  return static_cast<size_t>(found - maps_.begin());
}

Status RunIndex::ReadEntry(const ReadableFile& file, uint32_t partition,
                           std::vector<PartitionExtent>& extents) const {
  if (partition >= partitions_) {
    return Fail(ErrorCode::kDataLoss, StrCat(file.path(), " has ", partitions_,
                                             " partitions; there is no partition ", partition));
  }
  extents.resize(std::max<size_t>(maps_.size(), 1));
  if (!all_entries_.empty()) {
    extents.front() = all_entries_[partition];
  } else {
    const uint64_t bytes = IndexEntryBytes(maps_.size());
    // A merge reads each entry of each unmerged run twice, so these need no allocation.
    std::array<char, IndexEntryBytes(1)> single{};
    std::vector<char> merged(is_merged() ? bytes : 0);
    const std::span<char> entry(is_merged() ? merged.data() : single.data(), bytes);
    MR_RETURN_IF_ERROR(ReadExactly(file, index_offset_ + partition * bytes, entry));
    if (Hash64({entry.data(), bytes - 8}, partition) != LoadLittle<uint64_t>(&entry[bytes - 8]))
      return Damaged(file, StrCat("the checksum of index entry ", partition, " does not match"));
    auto offset = LoadLittle<uint64_t>(entry.data());
    const char* at = entry.data() + 8;
    for (PartitionExtent& extent : extents) {
      extent = {offset, LoadLittle<uint64_t>(at), LoadLittle<uint64_t>(at + 8),
                LoadLittle<uint64_t>(at + 16)};
      offset += extent.bytes;
      at += 24;
    }
  }
  for (const PartitionExtent& extent : extents) {
    if (extent.offset > index_offset_ || extent.bytes > index_offset_ - extent.offset)
      return Damaged(file, "its index points outside its blocks");
  }
  return {};
}

Result<std::vector<PartitionExtent>> RunIndex::ReadExtents(const ReadableFile& file,
                                                           size_t place) const {
  const BufferedFile buffered(file, kIndexBufferBytes);
  std::vector<PartitionExtent> extents, entry;
  extents.reserve(partitions_);
  uint64_t end = 0;
  for (uint32_t partition = 0; partition < partitions_; ++partition) {
    MR_RETURN_IF_ERROR(ReadEntry(buffered, partition, entry));
    if (entry.front().offset != end) return Damaged(file, "its partitions are not contiguous");
    end = entry.back().offset + entry.back().bytes;
    extents.push_back(entry.at(place));
  }
  if (end != index_offset_) return Damaged(file, "its partitions do not fill the file");
  return extents;
}

Result<std::vector<PartitionExtent>> ReadRunIndex(const ReadableFile& file) {
  MR_ASSIGN_OR_RETURN(const RunIndex index, RunIndex::Read(file));
  return index.ReadExtents(file, 0);
}

}  // namespace mr::worker
