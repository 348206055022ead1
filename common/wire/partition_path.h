// Hive-style partition paths such as "lang=en/day=2026-01-31", in which each directory is a column.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mr::wire {

struct PartitionValue {
  std::string name;
  std::optional<std::string> value;  // none: null
  bool operator==(const PartitionValue&) const = default;
};

// Parses a directory name of the form NAME=VALUE. Returns nullopt for any other name.
std::optional<PartitionValue> ParsePartitionDirectory(std::string_view directory);

// The columns of a relative path, outermost first. Directories other than NAME=VALUE are ignored.
std::vector<PartitionValue> ParsePartitionPath(std::string_view path);

// The inverse of ParsePartitionDirectory(). The result has no '/', whatever the value.
std::string PartitionDirectory(const PartitionValue& column);

// InputFile::partition for the file `path`, found through `input`. Both are absolute. The result
// has the NAME=VALUE directories below `input`. If `input` is a file or a pattern, it also has
// those directly above the file or the first wildcard, so shell expansion makes no difference.
std::string PartitionOf(std::string_view input, std::string_view path);

// The directory above the file's partition directories, where an output would have its receipt.
std::string RootOfPartition(std::string_view path, std::string_view partition);

// Marks where the partition directories begin in an input path: "t/./lang=en".
inline constexpr std::string_view kPartitionMark = "/./";

// Spells `path` as an input that yields `partition`. Returns `path` if that is impossible.
std::string SpellAsInput(const std::string& path, std::string_view partition);

}  // namespace mr::wire
