#include "worker/task/attempt/copier.h"

#include <sys/stat.h>

#include <csignal>
#include <string>
#include <vector>

#include "common/base/location.h"
#include "common/io/private_files.h"
#include "common/store/store_env.h"
#include "common/wire/codec.h"
#include "worker/process/key_board.h"
#include "worker/sandbox/sandbox.h"
#include "worker/shuffle/merged_run.h"
#include "worker/task/attempt/copy_writer.h"
#include "worker/task/attempt/job_user.h"

namespace mr::worker {
namespace {

// Shorter than a task's store timeout: a failed copy costs little, and other copies are waiting.
constexpr int64_t kCopierStoreTimeoutMs = 30'000;

Status EnterCopierSandbox(const wire::TaskHello& hello, const wire::JobConfig& config) {
  std::vector<std::string> own = OutputFoldersOf(hello);
  for (const std::string& directory : {config.writing.output_dir, config.shuffle.copy_dir}) {
    if (!directory.empty() && IsLocalPath(directory)) own.push_back(directory);
  }
  return EnterSandbox(hello.sandbox, own);
}

}  // namespace

Status ServeCopy(Env& env, FrameSocket& link, const wire::TaskHello& hello,
                 const wire::CopyOrder& order, const Status& ready) {
  if (order.maps.empty()) return Fail(ErrorCode::kInvalidArgument, "the order names no map output");
  const JobId job = order.maps.front().task.job;
  const wire::JobConfig& config = order.config;
  // Slurm sends SIGTERM to every process before it ends a job, which is when copies matter most.
  // The copier still exits with its worker.
  std::signal(SIGTERM, SIG_IGN);
  ::umask(config.writing.umask & 0777);

  const KeyBoard keys(link.TakeDescriptor());
  const auto find_keys = [&keys](const std::string& profile) { return keys.Find(profile); };
  // `env` creates private files, as a --copy-dir needs them.
  const auto stores = MakeStoreEnv(config.shuffle.copy_dir.empty() ? ForOutputs(env) : env,
                                   {config.stores, config.user, find_keys, kCopierStoreTimeoutMs});
  CopyWriter writer(*stores, job, config, [&link] {
    const auto message = link.Next();
    return !message || message->has_value();
  });
  const auto copy = [&]() -> Result<uint64_t> {
    MR_RETURN_IF_ERROR(ready);
    MR_RETURN_IF_ERROR(EnterCopierSandbox(hello, config));
    return writer.Write(order.name, [&](const CopyWriter::Append& append) {
      return WriteMergedRun(env, OutputFoldersOf(hello), order.maps, append);
    });
  };
  const Result<uint64_t> size = copy();
  const wire::CopyOutcome outcome{job, order.name, size.value_or(0), size ? "" : size.error().text};
  Status sent = link.Send(wire::Encode(wire::FromTaskMessage{outcome}));
  writer.Tidy();
  return sent;
}

}  // namespace mr::worker
