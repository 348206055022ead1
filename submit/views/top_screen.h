// What `mrsubmit top` shows: running jobs and workers, on a whole screen or as tables. Also what
// the user has selected there. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/web/api/pace.h"
#include "common/wire/control.h"
#include "submit/views/console.h"

namespace mr::submit {

class TopScreen {
 public:
  // A text about the selected job may take the place of the lists.
  enum class Page : uint8_t { kLists, kTasks, kExplain };

  explicit TopScreen(Style style) : style_(style) {}

  // `jobs`: those that have not ended, in the order in which they are shown.
  void Update(Now now, wire::ClusterResponse cluster, std::vector<wire::JobView> jobs);
  // The coordinator gives no answer. The screen says so, and keeps the last picture.
  void OnSilence(Now now);
  // The text of the current page, unless that is kLists.
  void SetText(std::string text) { text_ = std::move(text); }

  // False: the user wants to leave.
  bool OnKey(char key);
  Page page() const { return page_; }
  std::optional<JobId> selected() const;  // none if there is no job

  // Exactly `rows` lines, none wider than `columns`.
  std::vector<std::string> Render(size_t columns, size_t rows);
  // One line about the cluster, and tables of jobs and workers, for output that is no terminal.
  std::string Table() const;

 private:
  struct Worker {
    uint64_t completed = 0;
    Time since{};
    double tasks_per_s = 0;
  };

  size_t SelectedRow() const;
  void Move(int step);
  void Measure(Time now);
  std::string Summary() const;
  std::string TimeLeft(const wire::JobView& job) const;
  std::string JobLine(const wire::JobView& job, bool selected, size_t columns) const;
  std::vector<std::string> Lists(size_t columns, size_t rows) const;
  std::vector<std::string> TextPage(size_t rows);

  const Style style_;
  Page page_ = Page::kLists;
  bool only_resources_ = false;  // in the list of workers
  std::string text_;
  size_t scroll_ = 0;     // the first line of `text_` that is shown
  std::string sequence_;  // the beginning of a key that sends several characters
  JobId selected_;        // may be gone; 0: the first one
  wire::ClusterResponse cluster_;
  std::vector<wire::JobView> jobs_;
  std::map<JobId, api::ProgressMeter> meters_;
  std::map<std::string, Worker> workers_;  // by name
  Now updated_{};
  std::optional<int64_t> silent_s_;  // how long the coordinator has not answered
};

}  // namespace mr::submit
