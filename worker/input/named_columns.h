// Narrows the columns of a file for a job that declares none, because it knows only their names,
// and only when it is submitted. Such a job has these parameters:
//   mr_columns  names with commas between them; empty for all. "repo.name" needs the column "repo".
//   mr_json     "text": rows of JSON lines have no columns, because the job reads their records.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/base/strings.h"
#include "common/wire/job.h"
#include "worker/table/schema.h"

namespace mr::worker {

class NamedColumns {
 public:
  explicit NamedColumns(const wire::JobConfig& config) {
    const auto names = config.params.find("mr_columns"), json = config.params.find("mr_json");
    if (names != config.params.end()) names_ = names->second;
    reads_json_text_ = json != config.params.end() && json->second == "text";
  }

  bool reads_json_text() const { return reads_json_text_; }

  // The named ones of a file's columns. Errors: kInvalidArgument if one is missing.
  Result<table::Column> Of(const table::Column& all, std::string_view path) const {
    if (names_.empty() || all.children.empty()) return all;
    table::Column named = table::Column::Of("", "+s", false);
    for (const std::string_view name : Split(names_, ',')) {
      const table::Column* column = all.Find(name);
      if (column == nullptr) column = all.Find(name.substr(0, name.find('.')));
      if (column == nullptr) return Missing(all, name, path);
      if (named.Find(column->name) == nullptr) named.children.push_back(*column);
    }
    return named;
  }

 private:
  static tl::unexpected<Error> Missing(const table::Column& all, std::string_view name,
                                       std::string_view path) {
    std::vector<std::string> present;
    present.reserve(all.children.size());
    for (const table::Column& each : all.children) present.push_back(Printable(each.name));
    return Fail(ErrorCode::kInvalidArgument, StrCat(path, " has no column '", Printable(name),
                                                    "'; it has ", Join(present, ", ")));
  }

  std::string names_;
  bool reads_json_text_ = false;
};

}  // namespace mr::worker
