#include "worker/diagnosis/source_lines.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <utility>

#include "common/base/descriptor.h"
#include "common/base/strings.h"
#include "worker/plugin/elf_file.h"
#include "worker/process/start_program.h"

namespace mr::worker {
namespace {

constexpr std::chrono::milliseconds kProgramTime{2000};
constexpr uint64_t kProgramMemoryMax = uint64_t{2} << 30;
constexpr size_t kProgramOutputMax = 64 << 10;

// Starts the program `arguments` with its output in a new pipe. Returns the process id, or -1.
int StartWithPipe(std::vector<std::string> arguments, Pipe& output) {
  if (!output.Open()) return -1;
  // Do not pass on this process's environment: it may ask for downloads of debug information.
  char* environment[] = {const_cast<char*>("LC_ALL=C"), nullptr};
  ProgramStart start;
  start.arguments = std::move(arguments);
  start.environment = environment;
  start.output = output.write.get();
  const int pid = StartProgram(start);
  output.write.Close();
  if (pid < 0) return -1;
  const rlimit memory{kProgramMemoryMax, kProgramMemoryMax};
  ::prlimit(pid, RLIMIT_AS, &memory, nullptr);
  return pid;
}

// Reads to the end. Returns nothing if the output is too long or takes too long.
std::string ReadUntilDeadline(int descriptor) {
  const auto deadline = std::chrono::steady_clock::now() + kProgramTime;
  std::string text;
  for (;;) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
        deadline - std::chrono::steady_clock::now());
    pollfd waiting{descriptor, POLLIN, 0};
    const int ready = left.count() <= 0 ? 0 : ::poll(&waiting, 1, static_cast<int>(left.count()));
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return "";
    char buffer[4096];
    const ssize_t got = ::read(descriptor, buffer, sizeof buffer);
    if (got == 0) return text;
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 || text.size() > kProgramOutputMax) return "";
    text.append(buffer, static_cast<size_t>(got));
  }
}

// Shortens "/home/me/parser.cpp:88 (discriminator 2)" to "parser.cpp:88". Returns "" for "??:0" and
// "parser.cpp:?".
std::string Shortened(std::string_view line) {
  line = line.substr(0, line.find(" (discriminator"));
  const size_t colon = line.rfind(':');
  if (line.starts_with("??") || colon == std::string_view::npos) return "";
  const std::string_view number = line.substr(colon + 1);
  if (number.empty() || number == "0" ||
      number.find_first_not_of("0123456789") != std::string_view::npos)
    return "";
  return StrCat(BaseName(std::string(line.substr(0, colon))), line.substr(colon));
}

// The line to show for an address. `answer`: a function and its line for each function that was
// inlined there, innermost first, and at the end for the one that contains them all. Authors look
// for their own code, not for the library function that it calls.
SourceLine LineToShow(const std::vector<std::string_view>& answer) {
  const auto is_library = [](std::string_view line) {
    return line.starts_with("/usr/") || line.find("/include/mr/") != std::string_view::npos;
  };
  if (answer.size() < 2) return {};
  size_t shown = 0;
  while (shown + 1 < answer.size() && is_library(answer[shown + 1])) shown += 2;
  if (shown + 1 >= answer.size()) shown = 0;  // there is only library code
  SourceLine line{Shortened(answer[shown + 1]), ""};
  const bool in_library = shown + 3 < answer.size() && is_library(answer.back());
  if (in_library && !line.text.empty() && answer[shown] != "??") line.inlined = answer[shown];
  return line;
}

bool HasLines(Env& env, const std::string& module) {
  const auto elf = ElfFile::Open(env, module);
  return elf && elf->FindSection(".debug_line") != nullptr;
}

}  // namespace

std::vector<SourceLine> SourceLines(Env& env, const std::string& module,
                                    const std::vector<uint64_t>& addresses, const char* program) {
  std::vector<SourceLine> lines(addresses.size());
  if (addresses.empty() || !HasLines(env, module)) return lines;
  std::vector<std::string> arguments{program, "-a", "-f", "-i", "-e", module};
  for (const uint64_t address : addresses) {
    char digits[20];
    arguments.push_back(StrCat(
        "0x", std::string(digits, std::to_chars(digits, digits + sizeof digits, address, 16).ptr)));
  }
  Pipe output;
  const int pid = StartWithPipe(std::move(arguments), output);
  if (pid < 0) return lines;
  const std::string text = ReadUntilDeadline(output.read.get());
  output.read.Close();
  ::kill(pid, SIGKILL);  // it has closed its output, or its time is up
  while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
  }
  // Each answer begins with its address.
  std::vector<std::vector<std::string_view>> answers;
  for (const std::string_view line : Split(text, '\n')) {
    if (line.starts_with("0x"))
      answers.emplace_back();
    else if (!answers.empty() && !line.empty())
      answers.back().push_back(line);
  }
  for (size_t i = 0; i < std::min(lines.size(), answers.size()); ++i)
    lines[i] = LineToShow(answers[i]);
  return lines;
}

}  // namespace mr::worker
