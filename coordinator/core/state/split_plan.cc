#include "coordinator/core/state/split_plan.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

// The hosts that have the byte at `offset`. Empty: unknown.
std::vector<std::string> HostsAt(const wire::InputFile& file, uint64_t offset) {
  const auto next = std::upper_bound(
      file.blocks.begin(), file.blocks.end(), offset,
      [](uint64_t position, const wire::FileBlock& block) { return position < block.begin; });
  return next == file.blocks.begin() ? std::vector<std::string>() : std::prev(next)->hosts;
}

std::string DescribeFirst(const wire::Split& first, size_t count) {
  std::string text = StrCat(first.file.path, "[", first.begin, ",", first.end, ")");
  if (!first.hosts.empty()) text += StrCat(" on ", Join(first.hosts, ", "));
  if (count > 1) text += StrCat(" and ", count - 1, " more");
  return text;
}

constexpr std::string_view kNoInput = "no input";

}  // namespace

SplitPlan::SplitPlan(InputList inputs, Cuts cuts)
    : inputs_(std::move(inputs)), cuts_(std::make_shared<const Cuts>(std::move(cuts))) {
  DCHECK(cuts_->ends.empty() || cuts_->ends.back() == cuts_->pieces.size());
}

std::span<const SplitPlan::Piece> SplitPlan::PiecesOf(size_t map) const {
  CHECK_LT(map, size());
  const size_t begin = map == 0 ? 0 : cuts_->ends[map - 1];
  return std::span(cuts_->pieces).subspan(begin, cuts_->ends[map] - begin);
}

// A task needs the hosts of its own split, not all blocks of the file.
wire::Split SplitPlan::SplitOf(const Piece& piece) const {
  wire::Split split{inputs_[piece.input], piece.begin, piece.end};
  split.hosts = HostsAt(split.file, piece.begin);
  split.file.blocks.clear();
  split.file.cuts = std::vector<uint64_t>();
  return split;
}

wire::MapWork SplitPlan::operator[](size_t map) const {
  wire::MapWork work;
  const auto pieces = PiecesOf(map);
  work.splits.reserve(pieces.size());
  for (const Piece& piece : pieces) work.splits.push_back(SplitOf(piece));
  for (const Piece& piece : cuts_->broadcast) work.splits.push_back(SplitOf(piece));
  return work;
}

uint64_t SplitPlan::BytesOf(size_t map) const {
  uint64_t bytes = 0;
  for (const Piece& piece : PiecesOf(map)) bytes += piece.end - piece.begin;
  if (map > 0) return bytes;
  for (const Piece& piece : cuts_->broadcast) bytes += piece.end - piece.begin;
  return bytes;
}

std::vector<std::string> SplitPlan::HostsOf(size_t map) const {
  const auto pieces = PiecesOf(map);
  if (pieces.empty() || !inputs_.ShapeOf(pieces[0].input).has_hosts) return {};
  return SplitOf(pieces[0]).hosts;
}

std::string SplitPlan::Describe(size_t map) const {
  const auto pieces = PiecesOf(map);
  return pieces.empty() ? std::string(kNoInput) : DescribeFirst(SplitOf(pieces[0]), pieces.size());
}

bool operator==(const SplitPlan& a, const SplitPlan& b) {
  const bool same_cuts = a.cuts_ == b.cuts_ || (a.cuts_ && b.cuts_ && *a.cuts_ == *b.cuts_);
  return same_cuts && a.inputs_ == b.inputs_;
}

std::string DescribeSplits(const wire::MapWork& work) {
  return work.splits.empty() ? std::string(kNoInput)
                             : DescribeFirst(work.splits.front(), work.splits.size());
}

bool IsInputNear(const std::vector<std::string>& hosts, std::string_view host) {
  if (hosts.empty()) return true;
  const auto begins = [](std::string_view whole, std::string_view name) {
    return whole.starts_with(name) && (whole.size() == name.size() || whole[name.size()] == '.');
  };
  return !host.empty() && std::any_of(hosts.begin(), hosts.end(), [&](const std::string& each) {
    return begins(each, host) || (!each.empty() && begins(host, each));
  });
}

}  // namespace mr::coordinator
