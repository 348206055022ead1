// A coordinator with its page, and its workers: the real programs on free ports of this machine,
// with a directory of their own. For tests of the page.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/descriptor.h"
#include "common/base/result.h"
#include "common/json/json.h"
#include "submit/local/child_process.h"

namespace mr::test {

class LiveCluster {
 public:
  // Returns when the first worker, w1, is there. `options`: more for mrcoordinator.
  // `members`: how many coordinators form a replicated group; 0 starts a standalone one.
  static Result<std::unique_ptr<LiveCluster>> Start(std::vector<std::string> options = {},
                                                    int members = 0);
  ~LiveCluster();  // ends the programs and removes the directory
  LiveCluster(const LiveCluster&) = delete;
  LiveCluster& operator=(const LiveCluster&) = delete;

  const std::string& url() const { return MemberUrl(1); }  // "http://127.0.0.1:40113"
  // For `mrsubmit -c`.
  const std::string& control() const { return control_; }
  const std::string& directory() const { return directory_; }
  // The path of a file there.
  std::string Path(const std::string& name) const { return directory_ + "/" + name; }
  // Creates such a file.
  Status Write(const std::string& name, const std::string& text) const;

  // Runs `mrsubmit --json ARGUMENTS…` and returns the last object that it prints. `exit_code`: the
  // expected one. Errors: kInternal with its messages if there is another one.
  Result<Json> Submit(std::vector<std::string> arguments, int exit_code = 0) const;
  // Starts `mrsubmit ARGUMENTS…`, which writes to background.log. It is killed with the result.
  Result<submit::ChildProcess> SubmitInBackground(std::vector<std::string> arguments) const;

  // Starts a worker and returns when it is there. `options`: more for mrworker, such as --labels.
  Status AddWorker(const std::string& name, int slots = 2,
                   const std::vector<std::string>& options = {});
  // Ends a worker with SIGKILL.
  void CrashWorker(const std::string& name);

  // Ends the coordinator with SIGKILL.
  void CrashCoordinator();
  // Starts it again with the same state and the same addresses.
  Status ReviveCoordinator();

  // These are for a group, whose members count from 1. url() is the page of the first one.
  const std::string& MemberUrl(int node) const { return members_.at(node).url; }
  void CrashMember(int node);

 private:
  explicit LiveCluster(std::string directory) : directory_(std::move(directory)) {}
  Status StartCoordinator(int node);
  Status StartGroup(int members);
  std::vector<std::string> Command(const std::string& program,
                                   const std::vector<std::string>& arguments) const;

  struct Member {
    std::string control;
    std::string url;
    std::vector<std::string> options;
    submit::ChildProcess process;
  };

  std::string directory_;
  std::string control_;  // of all members
  std::vector<std::string> coordinator_options_;
  std::vector<Descriptor> ports_;                        // reserved for the members
  std::map<int, Member> members_;                        // a standalone coordinator is member 1
  std::map<std::string, submit::ChildProcess> workers_;  // by name
};

}  // namespace mr::test
