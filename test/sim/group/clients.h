// Clients of a group of coordinators in virtual time: a JobClient submits jobs one after the other
// and waits for the end of each, a JobWorker runs the tasks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "common/wire/control.h"
#include "test/sim/group/group.h"

namespace mr::sim {

// Sends one request at a time to the leader and retries until there is an answer. Retries keep the
// request id.
class Caller {
 public:
  Caller(GroupWorld& group, uint64_t client) : group_(group), client_(client) {}
  void Call(uint64_t epoch, wire::RequestBody body,
            std::function<void(const wire::Response&)> take);
  void Stop() { ++try_; }

 private:
  void Send();
  void Hear(const std::string& bytes);

  GroupWorld& group_;
  const uint64_t client_;
  uint64_t target_ = 1;
  uint64_t next_request_ = 1;
  uint64_t try_ = 0;  // answers to earlier tries are ignored
  wire::Request request_;
  std::function<void(const wire::Response&)> take_;
};

class JobClient {
 public:
  JobClient(GroupWorld& group, uint64_t number)
      : group_(group), caller_(group, number), number_(number) {}
  void SubmitNext();
  void StopSubmitting() { submits_ = false; }
  bool idle() const { return !job_ && !submits_; }
  uint64_t succeeded() const { return succeeded_; }
  void Stop() { caller_.Stop(); }

 private:
  void SendPlugin();
  void Watch();

  GroupWorld& group_;
  Caller caller_;
  const uint64_t number_;
  bool submits_ = true;
  bool has_sent_plugin_ = false;
  std::optional<JobId> job_;
  std::string output_;
  uint64_t submitted_ = 0;
  uint64_t succeeded_ = 0;
};

class JobWorker {
 public:
  JobWorker(GroupWorld& group, uint64_t number)
      : group_(group), reports_(group, number), work_(group, number), number_(number) {}
  void Register();
  void Stop();

 private:
  struct Running {
    Time done_at;
    bool publishes = false;
    bool granted = false;
  };
  void Report();
  void OnReport(const wire::ReportResponse& response);
  void AskForWork();
  void OnWork(const wire::WorkResponse& response);
  bool Fenced(const wire::Response& response, uint64_t session);

  GroupWorld& group_;
  Caller reports_;
  Caller work_;
  const uint64_t number_;
  WorkerRef ref_;
  uint64_t epoch_ = 0;
  uint64_t session_ = 0;  // counts registrations; callbacks of earlier ones are ignored
  std::map<AttemptId, Running> running_;
};

}  // namespace mr::sim
