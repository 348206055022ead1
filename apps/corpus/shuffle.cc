// The jobs of the pipeline shuffle.toml, in the order of its stages.
//
// Plan numbers the rows of the result in the order of tag, path and position; a repeated row gets
// several numbers. Write permutes the numbers to get each row's place in the output. So nothing
// depends on splits, and the parts are ranges of equal length.
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <mr/any_rows.hpp>
#include <mr/mr.hpp>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "byte_vector.hpp"
#include "param_range.hpp"
#include "report_text.hpp"
#include "row_hash.hpp"
#include "shuffle_order.hpp"
#include "text_hash.hpp"

namespace corpus {
namespace {

using mr::View;
using std::uint64_t;

// An entry of the plan has a row's position in its upper bits, and its number of copies below.
constexpr unsigned kCopyBits = 14;
constexpr uint64_t kCopyMask = (1u << kCopyBits) - 1;
constexpr double kWeightMax = 10'000;
// A block is a range of positions in a file. Write can begin to read the plan at any block.
constexpr unsigned kBlockBits = 16;

uint64_t BlockOf(uint64_t entry) { return entry >> kCopyBits >> kBlockBits; }

// Consecutive entries of one block.
struct Piece {
  View block;                 // see BlockName()
  uint64_t first_number = 0;  // of the first copy of the first entry
  mr::Binary entries;
  MR_COLUMNS(block, first_number, entries)
};

struct LeftOut {
  View file;  // see Escaped()
  uint64_t position = 0;
  View reason;
  MR_COLUMNS(file, position, reason)
};

// The TAB sorts before all characters of a tag or an escaped path.
std::string SourceName(const mr::Task& task) {
  return std::string(task.input_tag) + '\t' + Escaped(task.input_name);
}

// These names sort like their sources and blocks.
std::string BlockName(View source, uint64_t block) {
  return std::string(source) + '\t' + Sortable(block);
}

void AppendEntries(View bytes, std::vector<uint64_t>& entries) {
  const std::size_t count = bytes.size() / sizeof(uint64_t);
  entries.resize(entries.size() + count);
  std::memcpy(entries.data() + entries.size() - count, bytes.data(), count * sizeof(uint64_t));
}

// The engine's WARC reader uses this parameter. Plan and Write must get the same rows.
struct WithoutWarcinfo {
  mr::Param<std::string> warcinfo{"mr_warcinfo", "omit: warcinfo records are no rows", "omit"};
};

// ---- plan

// The key is a source and the first position of a piece. The value holds the piece's entries, whose
// number of copies is 1 for a row of the training set, and 0 for a row that is held out.
struct Plan : mr::Job<std::tuple<View, uint64_t>, View, mr::First<1>> {
  static constexpr const char* kHelp = "decides how often each row is written, and numbers them";
  static constexpr bool kExactOffsets = true;  // Write finds a row by its position
  using Input = mr::AnyRows;
  using Output = mr::Rows<Piece>;

  mr::Param<uint64_t> seed{"seed", "decides the samples and the order", 0};
  mr::Param<std::uint32_t> parts{"parts", "files of the output", 16};
  mr::Param<std::vector<std::string>> weights{"weights", "TAG=WEIGHT for inputs with tags", {}};
  mr::Param<double> validation{"validation", "the share of rows that is held out", 0};
  enum class Set { kTrain, kValidation };
  mr::Param<Set> write{"write",
                       "which set to write",
                       {{"train", Set::kTrain}, {"validation", Set::kValidation}},
                       Set::kTrain};
  WithoutWarcinfo reading;
  mr::Counter rows{"rows"};

  Plan() {
    DeclareRange(parts, "1..10000");
    DeclareRange(validation, "0..1");
    weights.type = "list:named:float:0..10000";
  }

  void setup(Task& task) {
    if (task.partition_count != 1) throw mr::Fatal("the job Plan needs exactly one reduce");
    if (*write == Set::kValidation && *validation == 0)
      throw mr::Fatal("-P write=validation needs the share that is held out: -P validation=0.01");
    for (const View item : *weights) {
      const std::size_t equals = item.find('=');
      const View tag = item.substr(0, equals == View::npos ? 0 : equals);
      const auto weight = mr::to<double>(item.substr(equals + 1));
      if (!(weight >= 0 && weight <= kWeightMax) ||
          !tags_.emplace(tag, TagCounts{.weight = weight}).second)
        throw mr::Fatal("-P weights needs one weight from 0 to 10,000 for each tag that it names");
    }
    mr::Rng seeds(~*seed);  // inverted, because Permutation draws from Rng(seed)
    validation_seed_ = seeds();
    sample_seed_ = seeds();
  }

  void map(const mr::AnyRow& row, Emit& emit) {
    const uint64_t position = task().record_offset();
    // A piece must not reach into another split, whose rows are numbered from 0 again.
    if (task().record_no != next_record_ || task().input_name != path_) {
      finish(emit);
      path_ = task().input_name;
      source_ = SourceName(task());
    }
    next_record_ = task().record_no + 1;
    if (!entries_.empty() && BlockOf(entries_[0]) != position >> kBlockBits) finish(emit);
    // The row's hash decides, so that equal rows are never in both sets.
    const bool is_held_out =
        *validation > 0 && mr::Rng(validation_seed_ ^ hasher_.Hash(row)).uniform() < *validation;
    entries_.push_back(position << kCopyBits | (is_held_out ? 0 : 1));
  }

  void finish(Emit& emit) {
    if (!entries_.empty()) emit({source_, entries_[0] >> kCopyBits}, BytesOf<uint64_t>(entries_));
    entries_.clear();
  }

  void reduce(View source, Values& pieces, Out& out) {
    const View tag = source.substr(0, source.find('\t')), file = source.substr(tag.size() + 1);
    TagCounts& counts = tags_[std::string(tag)];
    // Each tag has its own random numbers, so its sample does not depend on the other inputs.
    if (counts.read == 0) sample_ = mr::Rng(sample_seed_ ^ HashText(tag).low);
    Piece piece;
    for (const View bytes : pieces) {
      entries_.clear();
      AppendEntries(bytes, entries_);
      const std::string block = BlockName(source, BlockOf(entries_[0]));
      piece.block = block;
      piece.first_number = numbers_;
      for (uint64_t& entry : entries_) {
        const uint64_t position = entry >> kCopyBits;
        const bool is_held_out = (entry & kCopyMask) == 0;
        const uint64_t copies = CountCopies(is_held_out, counts);
        entry = position << kCopyBits | copies;
        numbers_ += copies;
        if (copies == 0 && *write == Set::kTrain)
          out.to("left_out").row(LeftOut{file, position, is_held_out ? "validation" : "weight"});
      }
      piece.entries.bytes = BytesOf<uint64_t>(entries_);
      out.row(piece);
    }
  }

  void finish(Out& out) {
    rows += static_cast<std::int64_t>(numbers_);
    TagCounts all;
    for (const auto& [tag, counts] : tags_) {
      if (counts.read == 0) {
        throw mr::Fatal("-P weights names the tag '" + tag + "', but no input with that tag has " +
                        "rows. Give such an input with -I TAG=PATH, or remove the weight");
      }
      all.read += counts.read;
      all.held_out += counts.held_out;
      all.unsampled += counts.unsampled;
    }
    all.written = numbers_;
    Out summary = out.to("summary");
    summary.line(TextOf(all));
    const uint64_t fewest = numbers_ / std::max(*parts, 1u);
    summary.line("parts\t", WithCommas(*parts), " with ", WithCommas(fewest),
                 fewest * *parts == numbers_ ? "" : " or " + WithCommas(fewest + 1), " rows");
    if (numbers_ < *parts) summary.line("warning\tsome parts are empty; use fewer -P parts");
    if (*write == Set::kTrain && all.held_out > 0)
      summary.line("validation\tto write it, add -P write=validation, with another -o");
    for (const auto& [tag, counts] : tags_) {
      if (tags_.size() > 1) summary.line(tag.empty() ? "no tag" : tag, '\t', TextOf(counts));
    }
  }

 private:
  struct TagCounts {
    double weight = 1;
    uint64_t read = 0, written = 0, held_out = 0, unsampled = 0;
  };

  uint64_t CountCopies(bool is_held_out, TagCounts& counts) {
    const auto whole = static_cast<uint64_t>(counts.weight);
    const bool has_more = sample_.uniform() < counts.weight - static_cast<double>(whole);
    uint64_t copies = is_held_out ? 0 : whole + (has_more ? 1 : 0);
    ++counts.read;
    if (copies == 0) ++(is_held_out ? counts.held_out : counts.unsampled);
    if (*write == Set::kValidation) copies = is_held_out ? 1 : 0;
    counts.written += copies;
    return copies;
  }

  std::string TextOf(const TagCounts& counts) const {
    std::string text = WithCommas(counts.read) + (counts.read == 1 ? " row: " : " rows: ") +
                       WithCommas(counts.written) + " written";
    if (*write == Set::kValidation) return text + " for validation";
    if (counts.held_out > 0) text += ", " + WithCommas(counts.held_out) + " held out";
    if (counts.unsampled > 0) text += ", " + WithCommas(counts.unsampled) + " not sampled";
    return text;
  }

  std::map<std::string, TagCounts> tags_;
  uint64_t validation_seed_ = 0, sample_seed_ = 0, numbers_ = 0;
  mr::Rng sample_{0};
  RowHasher hasher_;
  std::string path_, source_;
  uint64_t next_record_ = 0;
  std::vector<uint64_t> entries_;
};

// ---- summary

struct Summary : mr::MapOnly {
  static constexpr const char* kHelp = "copies the summary of Plan, which mrsubmit make prints";
  void map(View line, Out& out) { out.line(line); }
};

// ---- write

// The key is a row's place in the whole output.
struct Write : mr::Job<uint64_t, View> {
  static constexpr const char* kHelp = "writes the rows in their random order";
  static constexpr bool kExactOffsets = true;
  using Input = mr::AnyRows;
  using Output = mr::AnyRows;

  mr::Param<uint64_t> seed{"seed", "decides the order", 0};
  mr::Param<uint64_t> rows{"rows", "the counter of Plan"};
  mr::SideRows<Piece> plan{"plan", "the output of Plan"};
  WithoutWarcinfo reading;

  void setup(Task& task) {
    order_ = std::make_unique<Permutation>(*seed, *rows);
    if (!task.is_map) next_place_ = FirstPlace(task.task_index);
  }

  void map(const mr::AnyRow& row, Emit& emit) {
    const uint64_t position = task().record_offset();
    if (task().input_name != path_ || position <= last_position_) {
      path_ = task().input_name;
      source_ = SourceName(task());
      end_block_ = 0;
      blocks_ = kBlocksMin;
    }
    last_position_ = position;
    if (position >> kBlockBits >= end_block_) Load(position >> kBlockBits);
    for (; next_ < entries_.size() && entries_[next_] >> kCopyBits < position; ++next_)
      number_ += entries_[next_] & kCopyMask;
    const bool is_planned = next_ < entries_.size() && entries_[next_] >> kCopyBits == position;
    const uint64_t copies = is_planned ? entries_[next_] & kCopyMask : 0;
    if (!is_planned || number_ + copies > *rows)
      RefuseChange(PlaceText(Escaped(task().input_name), position, std::nullopt) + " is new");
    const View bytes = copies > 0 ? row.bytes() : View();
    for (uint64_t copy = 0; copy < copies; ++copy) emit((*order_)(number_ + copy), bytes);
  }

  std::uint32_t partition(uint64_t place, std::uint32_t count) {
    return static_cast<std::uint32_t>(Wide{place} * count / *rows);
  }

  // A part is published only if each of its places has got exactly one row.
  void reduce(uint64_t place, Values& values, Out& out) {
    for (const View row : values) {
      if (place != next_place_++) RefuseChange("a row is missing");
      writer_.write(row, out);
    }
  }

  void finish(Out& out) {
    if (next_place_ != FirstPlace(task().task_index + 1)) RefuseChange("a row is missing");
    writer_.finish(out);
  }

 private:
  __extension__ using Wide = unsigned __int128;
  static constexpr uint64_t kBlocksMin = 8;

  [[noreturn]] static void RefuseChange(const std::string& what) {
    throw mr::Fatal(what +
                    ": the input has changed since the stage plan. Run the pipeline with --force "
                    "plan");
  }

  uint64_t FirstPlace(std::uint32_t part) {
    const std::uint32_t count = task().partition_count;
    return static_cast<uint64_t>((Wide{*rows} * part + count - 1) / count);
  }

  // Reads the entries of some blocks from `first` on. A block of Parquet has thousands of times as
  // many rows as one of long lines, so the number of blocks adapts.
  void Load(uint64_t first) {
    constexpr std::size_t kFewEntries = 1u << 14, kManyEntries = 1u << 19;
    constexpr uint64_t kBlocksMax = 512;
    entries_.clear();
    next_ = 0;
    end_block_ = first + blocks_;
    const auto take = [this](const Piece& piece) {
      if (entries_.empty()) number_ = piece.first_number;
      if (entries_.size() >= kManyEntries) end_block_ = BlockOf(entries_.back()) + 1;
      if (entries_.size() < kManyEntries || piece.block == BlockName(source_, end_block_ - 1))
        AppendEntries(piece.entries.view(), entries_);
    };
    plan.between<&Piece::block>(BlockName(source_, first), BlockName(source_, end_block_ - 1),
                                take);
    if (entries_.size() < kFewEntries) blocks_ = std::min(8 * blocks_, kBlocksMax);
  }

  std::unique_ptr<Permutation> order_;
  std::string path_, source_;
  uint64_t last_position_ = 0, end_block_ = 0, blocks_ = kBlocksMin;
  std::vector<uint64_t> entries_;
  std::size_t next_ = 0;
  uint64_t number_ = 0;  // of the first copy of entries_[next_]

  uint64_t next_place_ = 0;
  mr::AnyRowWriter writer_;
};

MR_JOB(Plan);
MR_JOB(Summary);
MR_JOB(Write);

}  // namespace
}  // namespace corpus
