#include "worker/table/text/json_members.h"

#include <mr/json_document.hpp>

namespace mr::table {

Status FindJsonMembers(std::string_view line, std::span<const std::string> names,
                       std::vector<std::string_view>& values) {
  using Document = mr::detail::JsonDocument;
  thread_local Document document;  // keeps its buffers from line to line
  try {
    document.Parse(line);
  } catch (const BadRecord& error) {
    return Fail(ErrorCode::kInvalidArgument, error.what());
  }
  values.clear();
  for (const std::string& name : names) {
    const size_t member = document.Find(document.root(), name);
    values.push_back(member == Document::kNone ? std::string_view() : document[member].raw);
  }
  return {};
}

}  // namespace mr::table
