#include "common/output/kept_work.h"

#include <algorithm>
#include <optional>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/output/claim.h"
#include "common/output/names.h"
#include "common/output/store_output.h"
#include "common/wire/output_name.h"

namespace mr {
namespace {

constexpr std::string_view kKeptAuthorPrefix = "kept-";
constexpr std::string_view kKeptResultSuffix = ".result";

std::string KeptRootOf(const std::string& out) {
  return JoinPath(JoinPath(out, kHiddenDirectory), kKeptDirectory);
}

}  // namespace

std::string KeptDirectory(const std::string& out, std::string_view name) {
  return JoinPath(KeptRootOf(out), name);
}

std::string KeptResultPath(const std::string& out, std::string_view name, uint32_t map) {
  return JoinPath(KeptDirectory(out, name), StrCat("m", map, kKeptResultSuffix));
}

// The '@' marks the directory of an attempt: see ReadAnnouncements().
std::string KeptAuthor(const AttemptId& attempt) {
  const std::string name = StrCat(ToString(attempt), "@", attempt.epoch);
  return StrCat(kKeptAuthorPrefix, ToHex64(Hash64(name, attempt.task.job.nonce)), "@0");
}

bool IsKeptAuthor(std::string_view author) { return author.starts_with(kKeptAuthorPrefix); }

std::string WaitingName(std::string_view author, std::string_view name) {
  return StrCat(wire::FlatName(name), IsKeptAuthor(author) ? ".kept" : "");
}

std::vector<std::string> ListKeptWork(Env& env, const std::string& out) {
  return env.ListDirectory(KeptRootOf(out)).value_or(std::vector<std::string>());
}

uint64_t CountKeptTasks(Env& env, const std::string& out, std::string_view name) {
  const auto entries = env.ListDirectory(KeptDirectory(out, name));
  if (!entries || std::ranges::find(*entries, kTakenMarker) != entries->end()) return 0;
  return static_cast<uint64_t>(std::ranges::count_if(
      *entries, [](const std::string& entry) { return entry.ends_with(kKeptResultSuffix); }));
}

Status RemoveKeptWork(Env& env, const std::string& out, const std::string& name) {
  MR_ASSIGN_OR_RETURN(ObjectStore* const store, env.StoreOf(out));
  if (store != nullptr)
    return StoreOutput(env, *store, out, JobId()).Kept(name).RemoveTemporaries();
  MR_RETURN_IF_ERROR(env.RemoveTree(KeptDirectory(out, name)));
  // Each of these fails unless the directory is empty.
  [[maybe_unused]] Status ignored = env.RemoveDirectory(KeptRootOf(out));
  ignored = env.RemoveDirectory(JoinPath(out, kHiddenDirectory));
  return {};
}

Status RemoveOtherKeptWork(Env& env, const std::string& out, uint64_t nonce,
                           std::string_view spared) {
  std::vector<std::string> names = ListKeptWork(env, out);
  std::erase(names, spared);
  if (names.empty()) return {};
  // The listing precedes the check of the claim, so it cannot include the work of a later job.
  MR_ASSIGN_OR_RETURN(const std::optional<Claimant> holder, HolderOf(env, out));
  if (!holder || holder->nonce != nonce) return {};
  for (const std::string& name : names) MR_RETURN_IF_ERROR(RemoveKeptWork(env, out, name));
  return {};
}

}  // namespace mr
