// Narrows the columns of a file for a job that declares none, because it knows only their names,
// and only when it is submitted. Such a job has these parameters:
//   mr_columns  names with commas between them; empty for all. "repo.name" is a member of a struct.
//   mr_json     "text": rows of JSON lines have no columns, because the job reads their records.
#pragma once

#include <map>
#include <set>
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
    return Narrowed(all, Split(names_, ','), path);
  }

 private:
  // `owner`: for the message, the file or the column that has `all`.
  static Result<table::Column> Narrowed(const table::Column& all,
                                        const std::vector<std::string_view>& names,
                                        std::string_view owner) {
    std::set<std::string_view> whole;
    std::map<std::string_view, std::vector<std::string_view>> members;  // by their struct
    for (const std::string_view name : names) {
      const size_t dot = name.find('.');
      const table::Column* const outer = all.Find(name.substr(0, dot));
      if (all.Find(name) != nullptr) {
        whole.insert(name);
      } else if (outer != nullptr && outer->kind == table::Kind::kStruct) {
        members[outer->name].push_back(name.substr(dot + 1));
      } else {
        return Missing(all, name, owner);
      }
    }
    table::Column named = all;
    named.children.clear();
    for (const table::Column& child : all.children) {
      if (whole.contains(child.name)) {
        named.children.push_back(child);
      } else if (const auto wanted = members.find(child.name); wanted != members.end()) {
        const std::string inner = StrCat(owner, ": '", Printable(child.name), "'");
        MR_ASSIGN_OR_RETURN(named.children.emplace_back(), Narrowed(child, wanted->second, inner));
      }
    }
    return named;
  }

  static tl::unexpected<Error> Missing(const table::Column& all, std::string_view name,
                                       std::string_view owner) {
    std::vector<std::string> present;
    present.reserve(all.children.size());
    for (const table::Column& each : all.children) present.push_back(Printable(each.name));
    return Fail(ErrorCode::kInvalidArgument, StrCat(owner, " has no column '", Printable(name),
                                                    "'; it has ", Join(present, ", ")));
  }

  std::string names_;
  bool reads_json_text_ = false;
};

}  // namespace mr::worker
