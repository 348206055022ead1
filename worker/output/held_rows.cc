#include "worker/output/held_rows.h"

#include <cstring>

#include "common/base/hash.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/wait_meter.h"

namespace mr::worker {

Status HeldRows::Add(size_t partition, std::string_view row) {
  DCHECK(reader_ == nullptr && !row.empty());
  if (partition >= rows_.size()) rows_.resize(partition + 1);
  std::string& rows = rows_[partition];
  const size_t before = rows.capacity();
  rows += row;
  held_bytes_ += rows.capacity() - before;
  return held_bytes_ > memory_bytes_ ? Spill() : Status();
}

uint64_t HeldRows::ChecksumOf(std::string_view rows, const Piece& next) {
  return Hash64(rows, Hash64({reinterpret_cast<const char*>(&next), sizeof next}));
}

// The first partition at or after `partition` that has rows in memory.
HeldRows::Piece HeldRows::PieceFrom(size_t partition) const {
  while (partition < rows_.size() && rows_[partition].empty()) ++partition;
  return {partition, partition < rows_.size() ? rows_[partition].size() : 0};
}

Status HeldRows::Spill() {
  constexpr size_t kWriteBytes = 128u << 10;
  const WaitScope writing(WaitKind::kScratch);
  if (writer_ == nullptr) {
    MR_ASSIGN_OR_RETURN(writer_, env_.CreateNew(path_));
  }
  Trailer trailer{PieceFrom(0)};
  runs_.push_back({trailer.next, writer_->size_bytes()});
  std::string buffer;
  while (trailer.next.size_bytes > 0) {
    std::string rows;
    rows.swap(rows_[trailer.next.partition]);
    trailer.next = PieceFrom(trailer.next.partition + 1);
    trailer.checksum = ChecksumOf(rows, trailer.next);
    if (buffer.size() + rows.size() < kWriteBytes) {
      buffer += rows;
    } else {
      MR_RETURN_IF_ERROR(writer_->Append(buffer));
      MR_RETURN_IF_ERROR(writer_->Append(rows));
      buffer.clear();
    }
    buffer.append(reinterpret_cast<const char*>(&trailer), sizeof trailer);
  }
  held_bytes_ = 0;
  return writer_->Append(buffer);
}

Status HeldRows::Take(size_t partition, const std::function<Status(std::string_view)>& take) {
  if (writer_ != nullptr) {
    MR_RETURN_IF_ERROR(Spill());  // reading needs the memory
    MR_RETURN_IF_ERROR(std::exchange(writer_, nullptr)->Close());
    MR_ASSIGN_OR_RETURN(reader_, env_.OpenForRead(path_));
  }
  std::string bytes;
  bytes.swap(rows_.at(partition));
  if (runs_.empty()) return take(bytes);
  for (Cursor& run : runs_) {
    if (run.next.size_bytes == 0 || run.next.partition != partition) continue;
    Trailer trailer;
    bytes.resize(run.next.size_bytes + sizeof trailer);
    MR_ASSIGN_OR_RETURN(const size_t got, reader_->ReadAt(run.offset, bytes));
    const std::string_view rows(bytes.data(), run.next.size_bytes);
    std::memcpy(&trailer, bytes.data() + rows.size(), sizeof trailer);
    if (got < bytes.size() || trailer.checksum != ChecksumOf(rows, trailer.next))
      return Fail(ErrorCode::kDataLoss, StrCat(path_, " is damaged"));
    run = {trailer.next, run.offset + got};
    MR_RETURN_IF_ERROR(take(rows));
  }
  return {};
}

}  // namespace mr::worker
