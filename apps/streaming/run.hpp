// One run of a command, with what belongs to it: its messages, counters and end.
#pragma once

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include <mr/detail/signal_name.hpp>
#include <mr/mr.hpp>

#include "child.hpp"
#include "lines.hpp"
#include "reporter.hpp"

namespace streaming {

class Run final : public Listener {
 public:
  // `take` gets the output, in pieces. If the command does nothing for the time `patience`, the log
  // says what it waits for. `accepted`: the exit codes besides 0 that are no failure, or "any".
  Run(mr::Task& task, const std::string& command, const std::string& reporter_prefix,
      const std::string& accepted, std::chrono::milliseconds patience,
      std::vector<std::string> environment, std::function<void(View)> take)
      : task_(task),
        command_(command),
        prefix_(reporter_prefix),
        accepted_(accepted),
        patience_(patience),
        take_(std::move(take)),
        child_({command, ".", std::move(environment)}, *this) {}

  // `place` returns where these bytes end, for the message if the command fails on them.
  template <class F>
  void Feed(View bytes, F place) {
    if (first_lines_ < 2) first_lines_ += std::count(bytes.begin(), bytes.end(), '\n');
    const bool read_before = reads_;
    if (reads_) reads_ = child_.Write(bytes);
    if (reads_) return;
    not_read_ += std::count(bytes.begin(), bytes.end(), '\n');
    if (read_before) stopped_at_ = place();
  }
  void Feed(View bytes) {
    Feed(bytes, [] { return std::string(); });
  }

  // Throws unless the command ends with an exit code that is accepted. `gets_numbers`: its
  // input is a range, so each line that it does not read is work left undone.
  void Finish(bool gets_numbers = false) {
    const Descriptor unread = gets_numbers ? child_.ReopenInput() : Descriptor();
    const int status = child_.Finish();
    if (char byte = 0; gets_numbers && (!reads_ || ::read(unread.get(), &byte, 1) > 0)) {
      namespace codes = mr::detail::codes;
      const auto& found = first_lines_ == 1 ? codes::kOnlyNumberUnread : codes::kNumbersUnread;
      task_.count("warning", found.code, 1);
    }
    errors_.End([this](View line) { OnErrorLine(line); });
    if (not_read_ > 0) task_.count("stream", "records_not_read", not_read_);
    if (child_.left_behind())
      mr::log(mr::Warning, "a process that ", Quoted(), " has left running is ended");
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGILL) {
      Fail(
          "was ended by signal SIGILL: it has reached a trap, or is built (-march) for a newer "
          "processor than that of worker " +
          std::string(task_.worker_name));
    }
    if (WIFSIGNALED(status)) Fail("was ended by signal " + SignalName(WTERMSIG(status)));
    const int code = WEXITSTATUS(status);
    if (Accepts(code)) return;
    const std::string here = "cannot be run on worker " + std::string(task_.worker_name);
    if (code == 126 || code == 127) stopped_at_.clear();  // it has not read anything
    if (code == 126) Fail(here + ": it is not executable");
    if (code == 127)
      Fail(here +
           ": there is no such program, or no interpreter for its #! line; --ship sends files "
           "along");
    const bool lacks_file = last_line_.find("No such file") != std::string::npos;
    Fail("ended with exit code " + std::to_string(code) +
         (lacks_file ? " (--ship sends files along)" : ""));
  }
  bool left_behind() const { return child_.left_behind(); }

 private:
  static constexpr std::size_t kLastLineBytes = 200;  // of standard error, in a failure's message
  static constexpr std::chrono::seconds kBeatEvery{1};

  void Output(View bytes) override { take_(bytes); }
  void Error(View bytes) override {
    errors_.Add(bytes, [this](View line) { OnErrorLine(line); });
  }
  // Tells the engine that a long call makes progress.
  void Progress() override {
    const auto now = std::chrono::steady_clock::now();
    silent_since_ = now;
    if (now < next_beat_) return;
    next_beat_ = now + kBeatEvery;
    task_.status(status_);
  }

  // "any" excludes the codes with which the shell says that the command has never run.
  bool Accepts(int code) const override {
    if (accepted_ == "any") return code >= 0 && code != 126 && code != 127;
    return code == 0 || IsListed(code, accepted_);
  }

  void Silence(pid_t command, bool has_ended) override {
    const auto now = std::chrono::steady_clock::now();
    if (now - silent_since_ < patience_) return;
    silent_since_ = now;
    if (has_ended) {
      return mr::log(mr::Warning, Quoted(),
                     " has ended, but a process that it has started still holds its output. If "
                     "that process writes no results, start it with >/dev/null");
    }
    const std::string process = "/proc/" + std::to_string(command);
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(patience_).count();
    mr::log(mr::Warning, Quoted(), " has read and written nothing for ", seconds,
            " s. Its process is in state ", FirstLine(process + "/status", "State:"),
            ", in the kernel at ", FirstLine(process + "/wchan", ""));
  }
  // What follows `begin` in the first line that begins with it.
  static std::string FirstLine(const std::string& path, View begin) {
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
      if (!line.starts_with(begin)) continue;
      line.erase(0, std::min(line.find_first_not_of(" \t", begin.size()), line.size()));
      return line;
    }
    return "?";
  }

  void OnErrorLine(View line) {
    if (!prefix_.empty() && line.starts_with(prefix_)) {
      const View report = line.substr(prefix_.size());
      if (const auto counter = ParseCounter(report))
        return task_.count(counter->group, counter->name, counter->by);
      if (const auto status = ParseStatus(report)) {
        status_ = *status;
        return task_.status(status_);
      }
    }
    std::cerr << line << '\n';
    if (!line.empty()) last_line_ = line;
  }
  // The last line of standard error, without the long path of the command's directory.
  std::string ShortenLastLine() const {
    std::error_code error;
    const std::string directory = std::filesystem::current_path(error).string() + "/";
    std::string line = last_line_;
    if (const std::size_t at = line.find(directory); directory != "/" && at != std::string::npos)
      line.erase(at, directory.size());
    return line.substr(0, kLastLineBytes);
  }

  static std::string SignalName(int number) {
    const char* const name = mr::detail::NameOfSignal(number);
    return name == nullptr ? std::to_string(number) : name;
  }
  static bool IsListed(int code, View accepted) {
    while (!accepted.empty()) {
      const std::size_t end = std::min(accepted.find(','), accepted.size());
      if (accepted.substr(0, end) == std::to_string(code)) return true;
      accepted.remove_prefix(std::min(end + 1, accepted.size()));
    }
    return false;
  }
  std::string Quoted() const { return "'" + command_ + "'"; }
  // Says so directly instead of with an exception, because where this plugin throws explains
  // nothing.
  [[noreturn]] void Fail(const std::string& how) const {
    std::string text = Quoted() + " " + how;
    if (!stopped_at_.empty()) text += " in the last MiB before " + stopped_at_;
    if (!last_line_.empty()) text += ": " + ShortenLastLine();
    const mr_task& host = *task_.abi();
    host.fail(host.host, MR_FAIL_EXCEPTION, mr_bytes{"", 0}, mr_bytes{text.data(), text.size()});
    throw mr::detail::Failed{};
  }

  mr::Task& task_;
  const std::string command_;
  const std::string prefix_;
  const std::string accepted_;
  const std::chrono::milliseconds patience_;
  const std::function<void(View)> take_;
  LineCutter errors_;
  std::string last_line_;
  std::string stopped_at_;  // where the input was that the command did not read
  std::string status_;
  std::chrono::steady_clock::time_point next_beat_{};
  std::chrono::steady_clock::time_point silent_since_ = std::chrono::steady_clock::now();
  std::int64_t not_read_ = 0;       // lines, about: some may wait in the pipe
  std::ptrdiff_t first_lines_ = 0;  // of the input; counting stops once there are two
  bool reads_ = true;
  Child child_;  // last: it calls the others
};

}  // namespace streaming
