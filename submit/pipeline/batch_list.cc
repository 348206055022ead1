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

bool ParseListField(std::string_view text, std::string& field) {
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

Result<std::vector<BatchEntry>> ParseBatchList(std::string_view text, std::string_view id) {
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
  std::vector<BatchEntry> entries;
  const std::vector<std::string_view> lines = Split(text.substr(1, text.size() - 2), '\n');
  entries.reserve(lines.size());
  for (const std::string_view line : lines) {
    const std::vector<std::string_view> fields = Split(line, '\t');
    BatchEntry& entry = entries.emplace_back();
    if (fields.size() != 4 || !ParseListField(fields[0], entry.path) ||
        !ParseListField(fields[1], entry.tag) || !ParseWhole(fields[2], entry.copy) ||
        !ParseListField(fields[3], entry.version))
      return damaged();
  }
  return entries;
}

std::string_view BatchIdIn(std::string_view name, std::string_view suffix) {
  if (name.size() != kBatchPrefix.size() + kBatchIdDigits + suffix.size() ||
      !name.starts_with(kBatchPrefix) || !name.ends_with(suffix))
    return {};
  const std::string_view id = name.substr(kBatchPrefix.size(), kBatchIdDigits);
  return id.find_first_not_of("0123456789abcdef") == std::string_view::npos ? id : "";
}

}  // namespace mr::submit
