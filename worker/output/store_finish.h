// Ends a job whose output is in an object store; see FinishJob (output_writer.h).
#pragma once

#include <functional>

#include "common/base/ids.h"
#include "common/io/env.h"
#include "common/store/object_store.h"
#include "common/wire/job.h"

namespace mr::worker {

// `store` holds config.writing.output_dir. If the job succeeded, completes the uploads that its
// tasks have committed, so that all parts appear, and then _SUCCESS. With --overwrite, the old
// _SUCCESS is removed first, because parts can only be replaced one by one. If the job failed,
// nothing of it stays, unless its _SUCCESS is there: that may have been seen. Errors: those of
// FinishJob.
Status FinishInStore(Env& env, ObjectStore& store, JobId job, const wire::JobConfig& config,
                     const wire::FinishWork& work, const std::function<void()>& on_progress);

}  // namespace mr::worker
