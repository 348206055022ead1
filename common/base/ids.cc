#include "common/base/ids.h"

#include <charconv>
#include <cstdio>

#include "common/base/strings.h"

namespace mr {
namespace {

char PhaseLetter(Phase phase) {
  switch (phase) {
    case Phase::kMap:
      return 'm';
    case Phase::kReduce:
      return 'r';
    case Phase::kFinish:
      return 'c';
  }
  return '?';
}

bool TakeLetter(std::string_view& text, char letter) {
  if (text.empty() || text.front() != letter) return false;
  text.remove_prefix(1);
  return true;
}

// The form of file names: it has only letters and digits, even if the job was not kept.
std::string NumberText(JobId id) {
  return id.local() ? StrCat("L", id.value - JobId::kLocal) : StrCat("j", id.value);
}

// Reads what NumberText returns.
bool TakeNumbered(std::string_view& text, JobId& job) {
  const bool local = TakeLetter(text, 'L');
  if (!local && !TakeLetter(text, 'j')) return false;
  if (!TakeNumber(text, job.value) || job.value == 0 || job.value >= JobId::kLocal) return false;
  if (local) job.value += JobId::kLocal;
  return true;
}

// Reads what ToString(JobId) returns.
bool TakeJob(std::string_view& text, JobId& job) {
  if (!text.starts_with("L?")) return TakeNumbered(text, job) && !job.not_kept();
  text.remove_prefix(2);
  uint64_t number = 1;
  const bool has_number = !text.empty() && text.front() >= '0' && text.front() <= '9';
  if (has_number && (!TakeNumber(text, number) || number < 2 || number >= JobId::kLocal))
    return false;
  job.value = JobId::kNotKept + number - 1;
  return true;
}

bool TakeTask(std::string_view& text, TaskId& task) {
  if (!TakeJob(text, task.job) || !TakeLetter(text, '-')) return false;
  if (TakeLetter(text, 'm'))
    task.phase = Phase::kMap;
  else if (TakeLetter(text, 'r'))
    task.phase = Phase::kReduce;
  else if (TakeLetter(text, 'c'))
    task.phase = Phase::kFinish;
  else
    return false;
  return TakeNumber(text, task.index);
}

tl::unexpected<Error> Malformed(std::string_view what, std::string_view text,
                                std::string_view example) {
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("'", text, "' is not ", what, " such as ", example));
}

}  // namespace

std::string_view PhaseName(Phase phase) {
  switch (phase) {
    case Phase::kMap:
      return "map";
    case Phase::kReduce:
      return "reduce";
    case Phase::kFinish:
      return "finish";
  }
  return "?";
}

std::string ToString(JobId id) {
  if (!id.not_kept()) return NumberText(id);
  return id.value == JobId::kNotKept ? "L?" : StrCat("L?", id.value - JobId::kNotKept + 1);
}
std::string ToString(const TaskId& id) {
  return StrCat(ToString(id.job), "-", std::string(1, PhaseLetter(id.phase)), id.index);
}
std::string ToString(const AttemptId& id) { return StrCat(ToString(id.task), ".", id.number); }
std::string ToString(WorkerId id) { return StrCat("w", id.value); }
std::string ToString(const WorkerRef& ref) {
  char session[8];
  std::snprintf(session, sizeof session, "%x", static_cast<unsigned>(ref.session.value & 0xffff));
  return StrCat(ToString(ref.worker), "@", session);
}

std::string JobFileName(JobId id) { return StrCat(NumberText(id), "-", ToHex64(id.nonce)); }

std::optional<JobId> ParseJobFileName(std::string_view name) {
  constexpr size_t kNonceDigits = 16;
  JobId job;
  if (!TakeNumbered(name, job) || !TakeLetter(name, '-') || name.size() != kNonceDigits)
    return std::nullopt;
  if (!ParseWhole(name, job.nonce, 16)) return std::nullopt;
  return job;
}

Result<JobId> ParseJobId(std::string_view text) {
  std::string_view rest = text;
  JobId job;
  if (TakeJob(rest, job) && rest.empty()) return job;
  return Malformed("a job id", text, "j42");
}

Result<TaskId> ParseTaskId(std::string_view text) {
  std::string_view rest = text;
  TaskId task;
  if (TakeTask(rest, task) && rest.empty()) return task;
  return Malformed("a task id", text, "j42-m107 or j42-r3");
}

Result<AttemptId> ParseAttemptId(std::string_view text) {
  std::string_view rest = text;
  AttemptId attempt;
  if (TakeTask(rest, attempt.task) && TakeLetter(rest, '.') && TakeNumber(rest, attempt.number) &&
      rest.empty()) {
    return attempt;
  }
  return Malformed("an attempt id", text, "j42-m107.2");
}

}  // namespace mr
