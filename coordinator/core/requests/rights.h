// The table of rights: which roles a sender needs for each request. Permit applies it. Pure.
//
// A request that is missing here does not compile.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "common/wire/control.h"
#include "common/wire/principal.h"

namespace mr::coordinator {

// Which jobs a role may use.
enum class Jobs : uint8_t {
  kAll,
  kOwn,    // those that the sender has submitted
  kShown,  // all with --view-logs, otherwise none
};

struct Right {
  wire::Role role;
  Jobs jobs = Jobs::kAll;
};

// Who may send a request. One of these rights is enough; the lowest comes first.
inline constexpr Right kViewers[] = {{wire::Role::kView}};
inline constexpr Right kReaders[] = {
    {wire::Role::kView, Jobs::kShown}, {wire::Role::kSubmit, Jobs::kOwn}, {wire::Role::kOperate}};
inline constexpr Right kSubmitters[] = {{wire::Role::kSubmit}};
inline constexpr Right kOwners[] = {{wire::Role::kSubmit, Jobs::kOwn}, {wire::Role::kOperate}};
inline constexpr Right kOperators[] = {{wire::Role::kOperate}};
inline constexpr Right kWorkers[] = {{wire::Role::kWorker}};
inline constexpr Right kFetchers[] = {
    {wire::Role::kSubmit}, {wire::Role::kWorker}, {wire::Role::kMember}};

struct Rule {
  std::span<const Right> rights;
  // What the request does: "alice may not ACTION". If owners have a right of their own, the job's
  // name follows.
  std::string_view action;
};

template <class Request>
struct RuleIsMissing;
template <class Request>
constexpr RuleIsMissing<Request> kRule;

template <>
inline constexpr Rule kRule<wire::GetClusterRequest>{kViewers, "see the cluster"};
template <>
inline constexpr Rule kRule<wire::GetWorkerRequest>{kViewers, "see the cluster"};
template <>
inline constexpr Rule kRule<wire::ListJobsRequest>{kViewers, "list jobs"};
template <>
inline constexpr Rule kRule<wire::WatchJobRequest>{kViewers, "watch jobs"};
template <>
inline constexpr Rule kRule<wire::ListTasksRequest>{kViewers, "list tasks"};
template <>
inline constexpr Rule kRule<wire::ListEventsRequest>{kViewers, "list events"};

template <>
inline constexpr Rule kRule<wire::ExplainRequest>{kReaders, "ask for the state of"};
template <>
inline constexpr Rule kRule<wire::GetLogRequest>{kReaders, "read the logs of"};
template <>
inline constexpr Rule kRule<wire::ListFailuresRequest>{kReaders, "read the failures of"};
template <>
inline constexpr Rule kRule<wire::GetSpecRequest>{kReaders, "read the settings of"};
template <>
inline constexpr Rule kRule<wire::GetTaskRequest>{kReaders, "replay tasks of"};
template <>
inline constexpr Rule kRule<wire::ListReplaysRequest>{kReaders, "replay tasks of"};

template <>
inline constexpr Rule kRule<wire::SubmitJobRequest>{kSubmitters, "submit jobs"};
template <>
inline constexpr Rule kRule<wire::PutBlobRequest>{kSubmitters, "upload plugins"};
template <>
inline constexpr Rule kRule<wire::ProbePathRequest>{kSubmitters, "check paths on the workers"};
template <>
inline constexpr Rule kRule<wire::GetBlobRequest>{kFetchers, "download plugins"};

template <>
inline constexpr Rule kRule<wire::KillRequest>{kOwners, "kill"};
template <>
inline constexpr Rule kRule<wire::SetJobRequest>{kOwners, "change"};

template <>
inline constexpr Rule kRule<wire::DrainRequest>{kOperators, "drain workers"};
template <>
inline constexpr Rule kRule<wire::GcRequest>{kOperators, "remove leftovers of ended jobs"};

template <>
inline constexpr Rule kRule<wire::RegisterRequest>{kWorkers, "run tasks"};
template <>
inline constexpr Rule kRule<wire::WorkRequest>{kWorkers, "run tasks"};
template <>
inline constexpr Rule kRule<wire::ReportRequest>{kWorkers, "run tasks"};

}  // namespace mr::coordinator
