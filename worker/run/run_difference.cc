#include "worker/run/run_difference.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/hash.h"
#include "common/base/key_text.h"
#include "common/base/strings.h"
#include "common/io/paths.h"
#include "worker/run/run_reader.h"
#include "worker/run/value_list.h"

namespace mr::worker {
namespace {

constexpr size_t kShownRecordBytes = 200;
constexpr size_t kUnmatchedMax = 100'000;  // bounds the memory, at the price of a poorer example

bool IsPrintable(std::string_view bytes) {
  return IsValidUtf8(bytes) && std::none_of(bytes.begin(), bytes.end(), [](char byte) {
           return (static_cast<unsigned char>(byte) < 0x20 && byte != '\t' && byte != '\n') ||
                  byte == 0x7f;
         });
}

std::string Shown(std::string_view type, std::string_view bytes) {
  // Strings get quotes here, so that an empty one can be seen.
  const bool is_text = type == "string" || type == "ordered";
  if (const std::optional<std::string> text = DecodeKey(type, bytes))
    return is_text || text->empty() ? StrCat("\"", *text, "\"") : *text;
  if (IsPrintable(bytes)) return StrCat("\"", Printable(bytes, kShownRecordBytes), "\"");
  const std::string_view begin = bytes.substr(0, kShownRecordBytes / 2);
  return StrCat("0x", ToHex(begin), begin.size() < bytes.size() ? "…" : "");
}

// The values of one key in two runs, in any order.
class ValueBalance {
 public:
  explicit ValueBalance(std::string_view type) : type_(type) {}

  // `count`: 1 for a value of the first run, -1 for one of the second.
  void Add(std::string_view value, int64_t count) {
    const uint64_t hash = Hash64(value);
    total_ += count;
    digest_ += static_cast<uint64_t>(count) * hash;
    const auto found = unmatched_.find(hash);
    if (found != unmatched_.end()) {
      if ((found->second.count += count) == 0) unmatched_.erase(found);
    } else if (unmatched_.size() < kUnmatchedMax) {
      unmatched_.emplace(hash, Unmatched{count, Shown(type_, value)});
    }
  }

  // Whether both runs have the same values.
  bool even() const { return total_ == 0 && digest_ == 0; }
  // A value that the first run (`sign` 1) or the second one (-1) has more often; empty = none.
  std::string Excess(int64_t sign) const {
    for (const auto& [hash, value] : unmatched_) {
      if (value.count * sign > 0) return value.text;
    }
    return "";
  }

 private:
  struct Unmatched {
    int64_t count = 0;
    std::string text;
  };
  std::string_view type_;
  int64_t total_ = 0;
  uint64_t digest_ = 0;
  std::map<uint64_t, Unmatched> unmatched_;  // by hash
};

// The records of a segment by key. Those of a packed one are sorted in memory.
class KeyOrder {
 public:
  KeyOrder(Env& env, const SegmentInput& input) : cursor_(env, WithItsKind(env, input)) {
    if (!is_packed()) return;
    while (cursor_.Next()) packs_ += cursor_.value();
    VisitPack(packs_, [this](auto key, auto value) { records_.push_back({key, value}); });
    std::ranges::stable_sort(records_, {}, &Record::key);
  }

  bool Next() { return is_packed() ? ++read_ <= records_.size() : cursor_.Next(); }
  std::string_view key() const { return is_packed() ? records_[read_ - 1].key : cursor_.key(); }
  std::string_view value() const {
    return is_packed() ? records_[read_ - 1].value : cursor_.value();
  }
  const Status& status() const { return cursor_.status(); }

 private:
  struct Record {
    std::string_view key, value;
  };

  bool is_packed() const { return cursor_.input().is_packed; }

  SegmentCursor cursor_;
  std::string packs_;
  std::vector<Record> records_;
  size_t read_ = 0;
};

struct Run {
  std::shared_ptr<const ReadableFile> file;
  std::vector<PartitionExtent> extents;
};

Result<Run> OpenRunToCompare(Env& env, const std::string& path) {
  Run run;
  MR_ASSIGN_OR_RETURN(run.file, OpenOwnFile(env, path));
  MR_ASSIGN_OR_RETURN(run.extents, ReadRunIndex(*run.file));
  return run;
}

}  // namespace

Result<std::optional<wire::RecordDifference>> FindDifference(Env& env, const SegmentInput& one,
                                                             const SegmentInput& other,
                                                             const RecordTypes& types) {
  KeyOrder first(env, one), second(env, other);
  std::optional<wire::RecordDifference> found;
  bool in_first = first.Next(), in_second = second.Next();
  while (!found && (in_first || in_second)) {
    const bool begins_first = in_first && (!in_second || first.key() < second.key());
    const std::string key(begins_first ? first.key() : second.key());
    ValueBalance balance(types.value);
    for (;;) {
      const bool left = in_first && first.key() == key, right = in_second && second.key() == key;
      if (!left && !right) break;
      if (!left || !right || first.value() != second.value()) {
        if (left) balance.Add(first.value(), 1);
        if (right) balance.Add(second.value(), -1);
      }
      if (left) in_first = first.Next();
      if (right) in_second = second.Next();
    }
    if (!balance.even()) found = {0, Shown(types.key, key), balance.Excess(1), balance.Excess(-1)};
  }
  // A damaged segment ends early, which looks like a difference.
  MR_RETURN_IF_ERROR(first.status());
  MR_RETURN_IF_ERROR(second.status());
  return found;
}

Result<std::optional<wire::RecordDifference>> FindDifference(Env& env, const std::string& first,
                                                             const std::string& second,
                                                             const RecordTypes& types) {
  MR_ASSIGN_OR_RETURN(const Run one, OpenRunToCompare(env, first));
  MR_ASSIGN_OR_RETURN(const Run other, OpenRunToCompare(env, second));
  const size_t partitions = std::min(one.extents.size(), other.extents.size());
  for (size_t i = 0; i < partitions; ++i) {
    const PartitionExtent &left = one.extents[i], &right = other.extents[i];
    if (left.records == right.records && left.digest == right.digest) continue;
    MR_ASSIGN_OR_RETURN(std::optional<wire::RecordDifference> found,
                        FindDifference(env, SegmentInput::From(one.file, left),
                                       SegmentInput::From(other.file, right), types));
    if (!found) continue;
    found->partition = static_cast<uint32_t>(i);
    return found;
  }
  return std::nullopt;
}

}  // namespace mr::worker
