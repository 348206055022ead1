#include "worker/shuffle/merged_run.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "worker/run/buffered_file.h"
#include "worker/run/run_index.h"
#include "worker/shuffle/run_files.h"

namespace mr::worker {
namespace {

constexpr size_t kMergedPieceBytes = 256u << 10;  // passed to `append` at once
constexpr size_t kInputIndexBytes = 16u << 10;    // read at once

// A hard disk seeks for each read of an input, so large inputs get large buffers. Small inputs get
// small ones, because touching new memory costs more than a read from the page cache.
size_t InputBufferBytes(uint64_t file_bytes, size_t maps) {
  constexpr uint64_t kLeastBytes = 32u << 10, kBytesOfAllInputs = 64u << 20, kMostBytes = 2u << 20;
  return std::max(kLeastBytes, std::min({file_bytes / 16, kBytesOfAllInputs / maps, kMostBytes}));
}

// Reads all inputs from front to back. It reads their indexes twice, first for the segments and
// then for its own index, so that its memory does not grow with maps times partitions.
class MergedRunWriter {
 public:
  MergedRunWriter(std::vector<AttemptId> maps,
                  const std::function<Status(std::string_view)>& append)
      : maps_(std::move(maps)), append_(append) {}

  Status Open(Env& env, const std::vector<std::string>& output_dirs) {
    for (const AttemptId& map : maps_) {
      MR_ASSIGN_OR_RETURN(OpenRun run, OpenRunFile(env, output_dirs, map));
      const size_t place = run.place;
      if (!inputs_.empty() && run.index.partitions() != partitions()) {
        return Fail(ErrorCode::kDataLoss,
                    StrCat(run.file->path(), " has ", run.index.partitions(),
                           " partitions, but other outputs of its job have ", partitions()));
      }
      // Several maps may be in the same merged run, which is then read only once.
      const auto same = std::ranges::find_if(inputs_, [&run](const Input& input) {
        return run.index.is_merged() && input.run.index.maps() == run.index.maps();
      });
      const size_t block_bytes = InputBufferBytes(run.index.file_bytes(), maps_.size());
      Input& input = same != inputs_.end()
                         ? *same
                         : inputs_.emplace_back(std::move(run), block_bytes, kInputIndexBytes);
      parts_.push_back({&input, place});
    }
    return {};
  }

  void Open(OpenRun source, size_t read_bytes) {
    Input& input = inputs_.emplace_back(std::move(source), read_bytes, read_bytes);
    for (const AttemptId& map : maps_) {
      const std::optional<size_t> place = input.run.index.PlaceOf(map.task.index);
      if (place) parts_.push_back({&input, *place});
    }
    CHECK_EQ(parts_.size(), maps_.size()) << input.run.file->path() << " lacks a map";
  }

  Status Write() {
    DCHECK_EQ(parts_.size(), maps_.size()) << "Open() must succeed first";
    uint64_t index_offset = 0;
    for (uint32_t partition = 0; partition < partitions(); ++partition) {
      MR_RETURN_IF_ERROR(ReadEntries(partition));
      for (const Part& part : parts_) {
        const PartitionExtent& extent = part.input->entry[part.place];
        MR_RETURN_IF_ERROR(Copy(part.input->blocks, extent));
        index_offset += extent.bytes;
      }
    }
    uint64_t offset = 0;
    std::vector<PartitionExtent> entry;
    for (uint32_t partition = 0; partition < partitions(); ++partition) {
      MR_RETURN_IF_ERROR(ReadEntries(partition));
      entry.clear();
      for (const Part& part : parts_) {
        entry.push_back(part.input->entry[part.place]);
        entry.back().offset = offset;
        offset += entry.back().bytes;
      }
      AppendIndexEntry(partition, entry, piece_);
      MR_RETURN_IF_ERROR(PassIfFull());
    }
    if (offset != index_offset)
      return Fail(ErrorCode::kDataLoss, "a map output has changed while it was merged");
    AppendRunTail(index_offset, partitions(), maps_, piece_);
    return append_(piece_);
  }

 private:
  struct Input {
    Input(OpenRun opened, size_t block_bytes, size_t index_bytes)
        : run(std::move(opened)), blocks(*run.file, block_bytes), index(*run.file, index_bytes) {}
    OpenRun run;
    BufferedFile blocks;
    BufferedFile index;
    std::vector<PartitionExtent> entry;  // of the current partition
  };
  struct Part {  // where the output of one map is
    Input* input;
    size_t place;
  };

  uint32_t partitions() const { return inputs_.front().run.index.partitions(); }

  Status ReadEntries(uint32_t partition) {
    for (Input& input : inputs_)
      MR_RETURN_IF_ERROR(input.run.index.ReadEntry(input.index, partition, input.entry));
    return {};
  }

  Status Copy(const ReadableFile& file, const PartitionExtent& extent) {
    DCHECK_LT(piece_.size(), kMergedPieceBytes);
    for (uint64_t done = 0; done < extent.bytes;) {
      const size_t had = piece_.size();
      const size_t bytes = std::min<uint64_t>(extent.bytes - done, kMergedPieceBytes - had);
      piece_.resize(had + bytes);
      MR_RETURN_IF_ERROR(ReadBlocks(file, extent.offset + done, {piece_.data() + had, bytes}));
      done += bytes;
      MR_RETURN_IF_ERROR(PassIfFull());
    }
    return {};
  }

  Status PassIfFull() {
    if (piece_.size() < kMergedPieceBytes) return {};
    MR_RETURN_IF_ERROR(append_(piece_));
    piece_.clear();
    return {};
  }

  const std::vector<AttemptId> maps_;
  const std::function<Status(std::string_view)>& append_;
  std::deque<Input> inputs_;  // one for each file
  std::vector<Part> parts_;   // parallel to maps_
  std::string piece_;
};

}  // namespace

Status WriteMergedRun(Env& env, const std::vector<std::string>& output_dirs,
                      const std::vector<AttemptId>& maps,
                      const std::function<Status(std::string_view)>& append) {
  std::vector<AttemptId> sorted = maps;
  std::ranges::sort(sorted);
  const auto clash = [](const AttemptId& a, const AttemptId& b) {
    return a.task == b.task || a.task.job != b.task.job;
  };
  if (sorted.empty() || std::ranges::adjacent_find(sorted, clash) != sorted.end()) {
    return Fail(ErrorCode::kInvalidArgument,
                "a merged run needs the outputs of different maps of one job");
  }
  MergedRunWriter writer(std::move(sorted), append);
  MR_RETURN_IF_ERROR(writer.Open(env, output_dirs));
  return writer.Write();
}

Status WriteMergedRun(OpenRun source, size_t read_bytes, const std::vector<AttemptId>& maps,
                      const std::function<Status(std::string_view)>& append) {
  MergedRunWriter writer(maps, append);
  writer.Open(std::move(source), read_bytes);
  return writer.Write();
}

}  // namespace mr::worker
