#include "submit/request/inputs/repeated_files.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/io/real_path_cache.h"
#include "common/wire/diagnose.h"
#include "submit/request/inputs/table_files.h"

namespace mr::submit {
namespace {

// The inputs with one tag.
struct TaggedInputs {
  std::vector<std::vector<size_t>> repeated;                 // the indexes of each repeated file
  std::unordered_map<std::string_view, size_t> times_given;  // by argument
  std::unordered_map<std::string, size_t> times_named;       // by the path of a repeated file
  bool repeats_pattern = false;  // the very same directory or pattern is given twice
};

}  // namespace

std::vector<std::vector<size_t>> FindSameFiles(
    size_t count, const std::function<const std::string&(size_t)>& path_of) {
  // There may be millions of files, so only those with equal hashes keep their real paths.
  RealPathCache real_paths;
  std::vector<std::pair<uint64_t, size_t>> hashes(count);
  for (size_t i = 0; i < count; ++i) hashes[i] = {Hash64(real_paths.Resolve(path_of(i))), i};
  std::ranges::sort(hashes);
  std::vector<bool> is_candidate(count);
  for (size_t i = 1; i < count; ++i) {
    if (hashes[i - 1].first == hashes[i].first)
      is_candidate[hashes[i - 1].second] = is_candidate[hashes[i].second] = true;
  }
  std::unordered_map<std::string, size_t> group_of;
  std::vector<std::vector<size_t>> groups;
  for (size_t i = 0; i < count; ++i) {
    if (!is_candidate[i]) continue;
    const auto [group, is_new] = group_of.emplace(real_paths.Resolve(path_of(i)), groups.size());
    if (is_new) groups.emplace_back();
    groups[group->second].push_back(i);
  }
  std::erase_if(groups, [](const auto& group) { return group.size() == 1; });
  return groups;
}

std::vector<bool> FindSurplusFiles(Env& env, const std::vector<InputPattern>& patterns,
                                   size_t count,
                                   const std::function<const wire::InputFile&(size_t)>& file_of,
                                   bool keeps_all, wire::Diagnostics& warnings) {
  std::vector<bool> is_surplus(count);
  // One directory or pattern yields each file once, but each alternative in braces is a pattern.
  if (patterns.size() == 1 && patterns.front().text.find('{') == std::string::npos)
    return is_surplus;
  std::map<std::string_view, TaggedInputs> by_tag;
  const auto path_of = [&](size_t i) -> const std::string& { return file_of(i).path; };
  for (const std::vector<size_t>& group : FindSameFiles(count, path_of)) {
    std::map<std::string_view, std::vector<size_t>> uses;
    for (const size_t i : group) uses[file_of(i).tag].push_back(i);
    for (auto& [tag, indexes] : uses) {
      if (indexes.size() == 1) continue;
      for (const size_t i : indexes) by_tag[tag].times_named.try_emplace(path_of(i));
      by_tag[tag].repeated.push_back(std::move(indexes));
    }
  }
  for (const InputPattern& pattern : patterns) {
    if (!by_tag.contains(pattern.tag)) continue;
    TaggedInputs& inputs = by_tag[pattern.tag];
    const size_t times = ++inputs.times_given[pattern.text];
    const auto named = inputs.times_named.find(PinnedPathOf(env, pattern));
    if (named != inputs.times_named.end())
      named->second = std::max(named->second, times);
    else if (times > 1)
      inputs.repeats_pattern = true;
  }
  std::set<size_t> read_again;
  for (auto& [tag, inputs] : by_tag) {
    for (std::vector<size_t>& uses : inputs.repeated) {
      size_t kept = 0;
      for (const size_t i : uses) {
        const bool stays = keeps_all || inputs.repeats_pattern || !file_of(i).table.empty();
        kept += stays ? 1 : std::exchange(inputs.times_named.at(path_of(i)), 0);
      }
      if (kept > 1) read_again.insert(uses.front());
      // An input that begins higher up gives the file more partition columns.
      std::ranges::stable_sort(uses, std::greater(),
                               [&](size_t i) { return file_of(i).partition.size(); });
      for (size_t i = std::max<size_t>(kept, 1); i < uses.size(); ++i) is_surplus[uses[i]] = true;
    }
  }
  if (!read_again.empty()) {
    warnings.push_back(wire::Diagnose<"inputs-overlap">(
        FormatCounted(read_again.size(), "file"), Printable(path_of(*read_again.begin()), 4096)));
  }
  return is_surplus;
}

}  // namespace mr::submit
