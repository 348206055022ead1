// Partition pruning: makes a listing skip the NAME=VALUE directories that --where rules out.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/options/conditions.h"

namespace mr::submit {

class DirectoryFilter {
 public:
  explicit DirectoryFilter(std::vector<where::Condition> conditions)
      : conditions_(std::move(conditions)) {}

  // Sets the input to which the paths of later calls belong; see wire::PartitionOf().
  void BeginInput(std::string input);
  // Undoes the pruning of the current input: it is a lake table, so directory names do not count.
  void ForgetInput();
  // Whether to skip `directory`, whose parent must not have been skipped.
  bool Skips(std::string_view directory);
  // Whether any ancestor of `path` is skipped.
  bool SkipsAbove(std::string_view path);
  // Whether any condition refers to a partition column in the path `directories`. Thread-safe.
  bool IsAboutAny(std::string_view directories) const;

  // Exempts the current input's first skipped directory from pruning, because one file must supply
  // the schema even if no row can match. Returns false if there is no such directory.
  bool AdmitFirstSkipped();
  bool has_skipped_in_input() const { return !first_skipped_.empty(); }

  // The partition of each skipped directory, by its path.
  const std::map<std::string, std::string>& skipped() const { return skipped_; }

 private:
  std::vector<where::Condition> conditions_;
  std::string input_, first_skipped_;
  std::set<std::string> admitted_;
  std::map<std::string, std::string> skipped_;
};

}  // namespace mr::submit
