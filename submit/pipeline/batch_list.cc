#include "submit/pipeline/batch_list.h"

#include "common/base/hash.h"
#include "common/base/strings.h"

namespace mr::submit {
namespace {

constexpr uint64_t kBatchListVersion = 1;
constexpr size_t kBatchIdDigits = 16;

void AppendListField(std::string_view field, char end, std::string& text) {
  for (const char c : field) {
    if (c == '%' || static_cast<unsigned char>(c) < ' ')
      text.append("%").append(ToHex({&c, 1}));
    else
      text.push_back(c);
  }
  text.push_back(end);
}

// Removes a field and its `end` from the front of `rest`.
bool TakeListField(std::string_view& rest, char end, std::string& field) {
  const size_t size = rest.find(end);
  if (size == std::string_view::npos) return false;
  std::string_view text = rest.substr(0, size);
  rest.remove_prefix(size + 1);
  if (text.find(end == '\t' ? '\n' : '\t') != std::string_view::npos) return false;
  field.clear();
  for (size_t at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    uint8_t byte = 0;
    if (text.size() < at + 3 || !ParseWhole(text.substr(at + 1, 2), byte, 16)) return false;
    field.append(text.substr(0, at)).push_back(static_cast<char>(byte));
    text.remove_prefix(at + 3);
  }
  field.append(text);
  return true;
}

}  // namespace

std::string FormatBatchList(const std::vector<BatchEntry>& entries) {
  std::string text = StrCat(kBatchListMark, kBatchListVersion, "\n");
  for (const BatchEntry& entry : entries) {
    AppendListField(entry.path, '\t', text);
    AppendListField(entry.tag, '\t', text);
    AppendListField(StrCat(entry.copy), '\t', text);
    AppendListField(entry.version, '\n', text);
  }
  return text;
}

std::string BatchIdOf(std::string_view text) { return Sha256Hex(text).substr(0, kBatchIdDigits); }

Status ParseBatchList(std::string_view text, std::string_view id,
                      const std::function<void(const BatchEntry&)>& take) {
  const auto damaged = [] { return Fail(ErrorCode::kDataLoss, "is damaged"); };
  if (BatchIdOf(text) != id || !text.starts_with(kBatchListMark)) return damaged();
  text.remove_prefix(kBatchListMark.size());
  uint64_t version = 0;
  if (!TakeNumber(text, version)) return damaged();
  if (version > kBatchListVersion) {
    return Fail(ErrorCode::kUnsupported,
                StrCat("has version ", version, ", and this program reads up to version ",
                       kBatchListVersion, ". Upgrade Millrace, or choose another --work"));
  }
  if (text.size() < 2 || text.front() != '\n' || text.back() != '\n') return damaged();
  text.remove_prefix(1);
  BatchEntry entry;
  for (std::string copy; !text.empty(); take(entry)) {
    if (!TakeListField(text, '\t', entry.path) || !TakeListField(text, '\t', entry.tag) ||
        !TakeListField(text, '\t', copy) || !ParseWhole(copy, entry.copy) ||
        !TakeListField(text, '\n', entry.version))
      return damaged();
  }
  return {};
}

std::string_view BatchIdIn(std::string_view name, std::string_view suffix) {
  if (name.size() != kBatchPrefix.size() + kBatchIdDigits + suffix.size() ||
      !name.starts_with(kBatchPrefix) || !name.ends_with(suffix))
    return {};
  const std::string_view id = name.substr(kBatchPrefix.size(), kBatchIdDigits);
  return id.find_first_not_of("0123456789abcdef") == std::string_view::npos ? id : "";
}

}  // namespace mr::submit
