#include "worker/diagnosis/sanitizer_report.h"

#include <algorithm>
#include <cctype>

#include "common/base/strings.h"

namespace mr::worker {
namespace {

constexpr size_t kReportFramesMax = 6;  // of each stack
constexpr size_t kReportLinesMax = 30;
constexpr size_t kReportBytesMax = 16u << 10;

// "==12==ERROR: AddressSanitizer: stack-overflow on …" and "WARNING: ThreadSanitizer: data race …"
// from the name on. Empty for any other line.
std::string_view NamedFinding(std::string_view line) {
  for (const std::string_view mark : {"ERROR: ", "WARNING: "}) {
    const size_t at = line.find(mark);
    if (at == std::string_view::npos) continue;
    const std::string_view rest = line.substr(at + mark.size());
    if (rest.substr(0, rest.find(' ')).ends_with("Sanitizer:")) return rest;
  }
  return {};
}

// "mean.cpp:8:3: runtime error: signed integer overflow: …"
bool IsUndefinedBehavior(std::string_view line) {
  const size_t at = line.find(": runtime error: ");
  return at != std::string_view::npos && at > 0 &&
         std::isdigit(static_cast<unsigned char>(line[at - 1])) != 0;
}

// Without what differs from run to run: addresses and process ids.
std::string_view Lasting(std::string_view message) {
  for (const std::string_view rest : {" on address 0x", " at pc ", " (pc ", " (pid="})
    message = message.substr(0, message.find(rest));
  return message;
}

// "    #0 0x7f29 in Mean::map(…) mean.cpp:8" without the address. Leaves out the middle of a long
// frame: the name is at the front, and the place at the end.
std::string ShortFrame(std::string_view frame) {
  constexpr size_t kFrontBytes = 80, kEndBytes = 80;
  const size_t address = frame.find(" 0x"), in = frame.find(" in ");
  const bool named = address < in && in != std::string_view::npos;
  const std::string text =
      named ? StrCat(frame.substr(0, address), frame.substr(in + 3)) : std::string(frame);
  if (text.size() <= kFrontBytes + kEndBytes) return text;
  return StrCat(text.substr(0, kFrontBytes), "…", text.substr(text.size() - kEndBytes));
}

std::string Shorten(std::string_view report) {
  std::string text;
  size_t lines = 0, frames = 0;
  for (const std::string_view line : Split(report, '\n')) {
    if (line.starts_with("SUMMARY: ") || lines == kReportLinesMax || text.size() > kReportBytesMax)
      break;
    const bool is_frame = Trim(line).starts_with('#');
    // The SDK's adapter calls the functions of a job: everything below it is Millrace's.
    if (is_frame && line.find("mr::detail::Adapter<") != std::string_view::npos)
      frames = kReportFramesMax;
    frames = is_frame ? frames + 1 : 0;
    if (frames > kReportFramesMax) continue;
    text += (is_frame ? ShortFrame(line) : std::string(line)) + "\n";
    ++lines;
  }
  return StrCat(Trim(text), "\n");
}

}  // namespace

std::optional<SanitizerFinding> FindSanitizerReport(std::string_view log) {
  for (size_t begin = 0; begin < log.size();) {
    const std::string_view rest = log.substr(begin);
    const std::string_view line = rest.substr(0, rest.find('\n'));
    const std::string_view found = NamedFinding(line);
    if (!found.empty()) {
      const size_t colon = found.find(':');
      return SanitizerFinding{std::string(found.substr(0, colon)),
                              std::string(Lasting(Trim(found.substr(colon + 1)))), Shorten(rest)};
    }
    if (IsUndefinedBehavior(line))
      return SanitizerFinding{"UndefinedBehaviorSanitizer", std::string(line), Shorten(rest)};
    begin += line.size() + 1;
  }
  return std::nullopt;
}

}  // namespace mr::worker
