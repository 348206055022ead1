#include "common/options/input_format.h"

#include <algorithm>
#include <charconv>

#include "common/base/strings.h"
#include "common/wire/file_cuts.h"

namespace mr {
namespace {

using wire::InputFormat;

// Indexed by InputFormat. Those that end with ':' have a value.
constexpr std::string_view kFormats[] = {
    "lines", "blocks", "whole", "fixed:", "csv", "delimited:", "stanzas", "file"};
constexpr size_t kDelimiterBytesMax = 16;
constexpr std::string_view kEscapes = "0tnr\\";
constexpr std::string_view kEscaped("\0\t\n\r\\", 5);

tl::unexpected<Error> WrongFormat(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, StrCat("--input-format: ", text));
}

Result<std::string> Unescape(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    const size_t plain = std::min(text.find('\\'), text.size());
    bytes += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) break;
    const size_t known = text.size() > 1 ? kEscapes.find(text[1]) : kEscapes.npos;
    unsigned char byte = 0;
    const char* digits = text.data() + 2;
    if (known != kEscapes.npos) {
      bytes += kEscaped[known];
      text.remove_prefix(2);
    } else if (text.starts_with("\\x") && text.size() >= 4 &&
               std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      bytes += static_cast<char>(byte);
      text.remove_prefix(4);
    } else {
      return WrongFormat(StrCat("'", Printable(text), "' is none of \\0 \\t \\n \\r \\\\ \\xHH"));
    }
  }
  return bytes;
}

std::string Escape(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (const size_t known = kEscaped.find(c); known != kEscaped.npos) {
      text += {'\\', kEscapes[known]};
    } else if (byte > ' ' && byte < 0x7f) {
      text += c;
    } else {
      text += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return text;
}

// A delimiter that can overlap itself has no fixed place in "aaa": a task that begins in the middle
// of a file would find another one than the task before it.
Status CheckDelimiter(std::string_view delimiter) {
  if (delimiter.empty() || delimiter.size() > kDelimiterBytesMax) {
    return WrongFormat(StrCat("the delimiter has ", delimiter.size(),
                              " bytes; delimited:SEP takes 1 to ", kDelimiterBytesMax));
  }
  for (size_t size = 1; size < delimiter.size(); ++size) {
    if (!delimiter.ends_with(delimiter.substr(0, size))) continue;
    return WrongFormat(StrCat(
        "the delimiter '", Escape(delimiter), "' begins and ends with '",
        Escape(delimiter.substr(0, size)),
        "', so it can overlap itself, and it would be unclear where a record ends",
        delimiter == "\n\n" ? "; for groups of lines between blank lines, use stanzas" : ""));
  }
  return {};
}

}  // namespace

Status ParseInputFormat(std::string_view text, wire::JobConfig& config) {
  const auto format =
      std::find_if(std::begin(kFormats), std::end(kFormats), [&](std::string_view name) {
        return name.ends_with(':') ? text.starts_with(name) : text == name;
      });
  const std::string_view value = text.substr(std::min(text.find(':') + 1, text.size()));
  const Result<uint64_t> bytes = ParseSize(value);
  const bool fixed = format == std::begin(kFormats) + static_cast<size_t>(InputFormat::kFixed);
  if (format == std::end(kFormats) || (fixed && (!bytes || *bytes == 0))) {
    return WrongFormat(StrCat("'", text,
                              "' is not one of lines, blocks, csv, stanzas, delimited:SEP, whole, "
                              "fixed:N, file"));
  }
  config.input_format = static_cast<InputFormat>(format - std::begin(kFormats));
  config.record_bytes = fixed ? *bytes : 0;
  config.delimiter.clear();
  if (config.input_format != InputFormat::kDelimited) return {};
  MR_ASSIGN_OR_RETURN(config.delimiter, Unescape(value));
  return CheckDelimiter(config.delimiter);
}

std::string InputFormatText(const wire::JobConfig& config) {
  const auto index = static_cast<size_t>(config.input_format);
  if (index >= std::size(kFormats)) return "";
  std::string text(kFormats[index]);
  if (config.input_format == InputFormat::kFixed) text += StrCat(config.record_bytes);
  return text + Escape(config.delimiter);
}

Status CheckInputFormat(const wire::JobConfig& config) {
  const InputFormat format = config.input_format;
  if (static_cast<size_t>(format) >= std::size(kFormats))
    return WrongFormat(StrCat("this version does not know format ", static_cast<int>(format)));
  if (format == InputFormat::kFixed && config.record_bytes == 0)
    return WrongFormat("the size of fixed-size records must be at least 1 byte");
  if (format == InputFormat::kDelimited) MR_RETURN_IF_ERROR(CheckDelimiter(config.delimiter));
  if (config.skip_header > 0 && !HasRecords(format)) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--skip-header leaves out records, but with --input-format ",
                       InputFormatText(config), ", a file is not read in records"));
  }
  if (config.growing_inputs && !wire::IsText(format)) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--growing-inputs reads a file up to its last complete line, but "
                       "--input-format ",
                       InputFormatText(config), " has no lines"));
  }
  return {};
}

bool CanBeCut(const wire::JobConfig& config, wire::Compression compression, bool has_data_begin) {
  if (!wire::IsCuttable(compression, config.input_format)) return false;
  // Only the task that reads the header would know where the data begins. But the first line of a
  // compressed file belongs to the first split, however small that is.
  const bool is_one_line = config.skip_header == 1 && compression != wire::Compression::kNone;
  if (config.skip_header > 0 && !has_data_begin && !is_one_line) return false;
  switch (config.input_format) {
    case InputFormat::kWhole:
    case InputFormat::kCsv:
      return false;
    case InputFormat::kFile:
      return config.splits_per_file > 1;
    default:
      return true;
  }
}

}  // namespace mr
