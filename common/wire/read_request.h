// How a job wants its tables to be read. Plugins declare this in reserved parameters, which the
// engine interprets only here.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/base/strings.h"

namespace mr::wire {

inline constexpr char kColumnsParam[] = "mr_columns", kTypesParam[] = "mr_types";
inline constexpr char kJsonParam[] = "mr_json", kMixedParam[] = "mr_mixed";
inline constexpr char kUnfilteredTagParam[] = "mr_where_exempt";
// JSON objects with the parameters of one request for each input tag, and for each side table.
inline constexpr char kTagsParam[] = "mr_tags", kLookupsParam[] = "mr_lookups";

struct ReadRequest {
  std::vector<std::string> names;  // of the columns to read; empty for all
  std::vector<std::string> key;    // the columns that a join matches
  std::string types;               // of some columns, as in worker/table/schema_text.h
  bool reads_json_text = false;    // rows of JSON lines have no columns: the job parses their text
  bool prints_others = false;      // the job only prints the columns that `types` does not list
  // The job may convert fields itself. It gets a CSV column with numbers and words as text, and
  // floats that may be versions or lose digits, with a warning instead of a refusal.
  bool takes_mixed_text = false;
  bool omits_metadata = false;  // records that describe an archive, such as warcinfo, are not rows
  std::string unfiltered_tag;   // ReadingConfig::where does not apply to the inputs with this tag
};

inline ReadRequest ReadRequestOf(const std::map<std::string, std::string>& params) {
  ReadRequest request;
  for (const auto& [name, value] : params) {
    if (name == "mr_key" || (name == kColumnsParam && !value.empty())) {
      const auto list = mr::Split(value, ',');
      (name == kColumnsParam ? request.names : request.key).assign(list.begin(), list.end());
    }
    if (name == kTypesParam) request.types = value;
    if (name == kJsonParam) request.reads_json_text = value == "text" || value == "whole";
    if (name == kJsonParam) request.prints_others = value == "whole";
    if (name == kMixedParam) request.takes_mixed_text = value == "text";
    if (name == "mr_warcinfo") request.omits_metadata = value == "omit";
    if (name == kUnfilteredTagParam) request.unfiltered_tag = value;
  }
  return request;
}

}  // namespace mr::wire
