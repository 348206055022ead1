// Runs commands of mrsubmit in this process, against a coordinator that answers from a table.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "submit/commands/commands.h"
#include "test/unit/common/net/net_testing.h"
#include "test/unit/submit/commands/answer_table.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {

// How a command ended, and what it printed.
struct Ran {
  int exit_code = 0;
  std::string out;
  std::string err;
  friend bool operator==(const Ran&, const Ran&) = default;
  friend void PrintTo(const Ran& ran, std::ostream* stream) {
    *stream << "exit code " << ran.exit_code << "\n--- out\n" << ran.out << "--- err\n" << ran.err;
  }
};

// The ends that a command can have: it printed a result, printed a note on standard error, stopped
// because of an error, or found the command line wrong.
inline Ran Printed(const std::string& text) { return {0, text, ""}; }
inline Ran Noted(const std::string& text) { return {0, "", text + "\n"}; }
inline Ran Stopped(int exit_code, const std::string& text) {
  return {exit_code, "", StrCat("mrsubmit: ", text, "\n")};
}
inline Ran BadUsage(const std::string& command, const std::string& text) {
  return Stopped(kExitUsage, StrCat(text, "\ntry 'mrsubmit ", command, " --help'"));
}

inline constexpr JobId kJob{7, 0x77};  // users call it j7
inline constexpr int64_t kBegin = 1'700'000'000'000;

inline TaskId MapTask(uint32_t index) { return {kJob, Phase::kMap, index}; }
inline TaskId ReduceTask(uint32_t index) { return {kJob, Phase::kReduce, index}; }

// The job j7 of ann. It was submitted at kBegin; if it has ended, it took 83.4 s.
inline wire::JobResponse Job(wire::JobState state, const std::string& reason = "") {
  wire::JobView job;
  job.id = kJob;
  job.version = 1;
  job.name = "totals";
  job.user = "ann";
  job.state = state;
  job.reason = reason;
  job.output_dir = "/data/out";
  job.submitted_unix_ms = kBegin;
  if (wire::IsEnded(state)) job.ended_unix_ms = kBegin + 83'400;
  return {job};
}

class CommandTest : public ::testing::Test {
 protected:
  // Sets the answers to requests of type R: one after the other, and the last one from then on.
  template <class R>
  void Answer(std::vector<wire::ResponseBody> answers) {
    table_.Set<R>(std::move(answers));
  }
  // The requests of type R that have arrived.
  template <class R>
  std::vector<R> Asked() {
    return table_.Asked<R>();
  }
  const std::string& endpoint() const { return server_.endpoint(); }

  // Runs `mrsubmit ARGUMENTS` with the test's coordinator. It reads no configuration files except
  // those in `tree_`.
  Ran Run(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"-c", endpoint()});
    return RunAlone(arguments);
  }
  // The same without a coordinator.
  Ran RunAlone(const std::vector<std::string>& arguments) {
    auto parsed = ParseCommandLine(Commands(), arguments);
    if (!parsed)
      return Stopped(kExitUsage, StrCat(parsed.error().text, "\ntry '", parsed.error().hint, "'"));
    const ConfigPlaces places{tree_.root(), tree_.Path("home"), tree_.Path("etc/mr.toml")};
    const Variables variables = [&places](const std::string& name) {
      return name == "HOME" ? std::optional(places.home) : std::nullopt;
    };
    const Status layers = AddWeakerLayers(PosixEnv(), places, variables, false, parsed->settings);
    if (!layers) return Stopped(kExitUsage, layers.error().text);
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    Console console(parsed->settings);
    Invocation invocation{Commands(),
                          *parsed->command,
                          std::move(parsed->arguments),
                          std::move(parsed->settings),
                          console,
                          PosixEnv(),
                          places,
                          variables};
    Ran ran;
    const Result<int> code = invocation.command.function(invocation);
    ran.exit_code = code ? *code : StopWith(invocation, code.error());
    ran.out = ::testing::internal::GetCapturedStdout();
    ran.err = ::testing::internal::GetCapturedStderr();
    return ran;
  }

  const TemporaryTree tree_;

 private:
  AnswerTable table_;
  net::NetContext context_;
  net::ServerThread server_{context_, "ipc://" + tree_.Path("coordinator"),
                            [this](const std::string& request) { return table_.Reply(request); }};
};

}  // namespace mr::submit
