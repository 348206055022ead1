#include "worker/agent/shell/stacks.h"

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "worker/agent/core/attempts.h"
#include "worker/diagnosis/autopsy_process.h"
#include "worker/userjob/crash_handler.h"

namespace mr::worker {

void Stacks::Ask() {
  for (const auto& [id, task] : tasks_.all()) {
    if (!task.slot || !task.process || !task.assignment) continue;
    const BlackBox& box = task.process->black_box();
    // Without its handler, the signal would kill the task.
    if (box.magic != BlackBox::kMagic || box.takes_stacks.load() == 0) continue;
    asked_[id] = {box.stacks_taken.load(std::memory_order_acquire),
                  clock_.Read().mono + kStackTime};
    spawner_.Signal(id, StackSignal());
  }
}

void Stacks::Read(Time now) {
  for (auto asked = asked_.begin(); asked != asked_.end();) {
    const auto found = tasks_.all().find(asked->first);
    if (found == tasks_.all().end() || !found->second.process || !found->second.assignment) {
      asked = asked_.erase(asked);  // the attempt has ended
      continue;
    }
    const Tasks::Task& task = found->second;
    const uint32_t taken = task.process->black_box().stacks_taken.load(std::memory_order_acquire);
    if (taken != asked->second.taken_before) {
      Log(task);
    } else if (now >= asked->second.give_up_at) {
      LOG(WARNING) << "no stack of " << ToString(task.assignment->attempt) << ": process "
                   << task.process->pid()
                   << " did not answer within 0.5 s; it is stopped, waits in the kernel, or blocks "
                      "signals";
    } else {
      ++asked;
      continue;
    }
    asked = asked_.erase(asked);
  }
}

void Stacks::Log(const Tasks::Task& task) {
  wire::AutopsyRequest request;
  request.plugin_name = task.config->code.plugin_name;
  request.frames = task.process->LiveFrames();
  chores_.Add(
      [this, attempt = task.assignment->attempt, request]() -> Chores::Sequel {
        std::string text = StrCat("stack of ", ToString(attempt), ", innermost first:");
        for (const std::string& frame : AskForAutopsy(program_, request).stack)
          text += StrCat("\n    ", frame);
        return [text] { LOG(INFO) << text; };
      },
      Chores::kAutopsies);
}

}  // namespace mr::worker
