// Shows a watched job in one of the output modes: bars that are redrawn, periodic lines, JSON
// lines, or nothing. One thread.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/control.h"
#include "submit/views/console.h"
#include "submit/views/progress.h"
#include "submit/views/report.h"

namespace mr::submit {

enum class ProgressMode : uint8_t { kBar, kPlain, kJson, kNone };

// Combines --progress, --json and --quiet; auto means bars on a terminal of at least 60 columns,
// else lines. The mode affects only progress: under --json, the job's other lines, including its
// result, are printed in every mode. Errors: kUsage for an unknown mode.
Result<ProgressMode> ChooseProgressMode(const Settings& settings, const Console& console);

// What a JobWatch tells about its jobs, and what all ways of showing them have in common.
class WatchDisplay {
 public:
  struct Options {
    ProgressMode mode = ProgressMode::kPlain;
    Duration interval = std::chrono::seconds(10);  // between plain or JSON lines
    std::string page;
    bool json_to_err = false;  // standard output carries the job's result
    std::string label = {};    // in plain lines, after the time; empty = none
  };
  virtual ~WatchDisplay() { Clear(); }
  WatchDisplay(const WatchDisplay&) = delete;
  WatchDisplay& operator=(const WatchDisplay&) = delete;

  // The first view of a job. Update follows with the same view.
  virtual void Submitted(const wire::JobView& job, Now now) = 0;
  virtual void Update(const wire::JobView& job, Now now) = 0;
  // The last call for a job. Also for one that still runs when this command ends.
  virtual void Ended(const wire::JobView& job, int exit_code, const ReportContext& report,
                     Now now) = 0;
  // The time until all work is done, if that can be estimated.
  virtual std::optional<double> eta_s() const = 0;

  // Sets a line that stays below the bars until it is changed; empty = none.
  void SetQuestion(std::string question);
  void Redraw(Now now);
  // Prints a separate line above the bars.
  void Say(const std::string& line);
  // Removes the bars and shows the cursor again.
  void Clear();

  ProgressMode mode() const { return options_.mode; }
  // Whether output is for programs only, so that reports for people are left out.
  bool only_json() const {
    return options_.mode == ProgressMode::kJson ||
           (console_.json() && options_.mode == ProgressMode::kNone);
  }

 protected:
  WatchDisplay(Console& console, Options options)
      : console_(console), options_(std::move(options)) {}

  // The lines of the bars; none if there is nothing to show yet.
  virtual std::vector<std::string> Frame(const FrameOptions& options) const = 0;
  // Redraws, but at most ten times a second, and not at once: short jobs would only flash.
  void RedrawIfDue(Now now);
  bool tells_json() const { return options_.mode == ProgressMode::kJson || console_.json(); }
  void JsonLine(const std::string& line);

  Console& console_;
  const Options options_;

 private:
  std::string question_;
  std::optional<Time> next_frame_;
};

// Shows one job.
class ProgressDisplay final : public WatchDisplay {
 public:
  ProgressDisplay(Console& console, Options options) : WatchDisplay(console, std::move(options)) {}

  void Submitted(const wire::JobView& job, Now now) override;
  void Update(const wire::JobView& job, Now now) override;
  void Ended(const wire::JobView& job, int exit_code, const ReportContext& report,
             Now now) override;
  std::optional<double> eta_s() const override { return meter_.pace().eta_s; }

  // The part of Ended that is for programs: the last JSON lines.
  void Result(const wire::JobView& job, int exit_code, Now now, const KeptReport& kept);

 private:
  std::vector<std::string> Frame(const FrameOptions& options) const override;
  void ShowNews(const wire::JobView& job, Now now);
  void PlainLine(std::string line);

  ProgressMeter meter_;
  std::optional<wire::JobView> last_;
  std::string last_warning_;
  Time first_{};
  Time next_line_{};
  int phase_ = -1;
};

}  // namespace mr::submit
