#include "common/base/output.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>

#include "common/base/descriptor.h"
#include "common/base/exit_codes.h"
#include "common/base/strings.h"
#include "common/base/terminal_text.h"

namespace mr {
namespace {

// The errno that ended each stream; 0 = still usable.
std::atomic<int> out_error{0};
std::atomic<int> err_error{0};

bool WriteTo(int descriptor, std::atomic<int>& error, std::string_view text) {
  if (error == 0) error = WriteAll(descriptor, text);
  return error == 0;
}

}  // namespace

void OpenStandardDescriptors() {
  // Reads from standard input and writes to standard output fail, as they would on a closed
  // descriptor. Diagnostics are discarded: the user turned them off on purpose.
  const int modes[] = {O_WRONLY, O_RDONLY, O_WRONLY};
  for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; ++descriptor) {
    if (::fcntl(descriptor, F_GETFD) < 0) [[maybe_unused]]
      const int taken = ::open("/dev/null", modes[descriptor]);
  }
}

bool Print(std::string_view text) { return PrintBytes(ForTerminal(text)); }

void PrintError(std::string_view text) { PrintErrorBytes(ForTerminal(text)); }

bool PrintBytes(std::string_view bytes) { return WriteTo(STDOUT_FILENO, out_error, bytes); }

void PrintErrorBytes(std::string_view bytes) { WriteTo(STDERR_FILENO, err_error, bytes); }

std::string OutputLoss() {
  const auto sentence = [](const char* stream, int error) {
    return StrCat("cannot write to standard ", stream, ": ", std::strerror(error),
                  "; the output is incomplete");
  };
  if (out_error != 0 && out_error != EPIPE) return sentence("output", out_error);
  // EIO: the terminal is gone.
  if (err_error != 0 && err_error != EPIPE && err_error != EIO) return sentence("error", err_error);
  return "";
}

int FinishOutput(std::string_view program, int exit_code) {
  const std::string loss = OutputLoss();
  if (loss.empty()) return exit_code;
  PrintError(StrCat(program, ": ", loss, "\n"));
  return exit_code == 0 ? kExitIncomplete : exit_code;
}

}  // namespace mr
