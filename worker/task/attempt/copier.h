// A copier: a process of mrtask that writes, restores or evicts copies of map outputs. It is set up
// like a task of the job, with the same user, sandbox and credentials, but it loads no plugin.
#pragma once

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/task_link.h"
#include "worker/process/task_link.h"

namespace mr::worker {

// Carries out the order that `link` has just delivered, and answers with a CopyOutcome. Any further
// message abandons the copy. `ready`: the result of BecomeJobUser. Errors: those of the link.
Status ServeCopy(Env& env, FrameSocket& link, const wire::TaskHello& hello,
                 const wire::CopyOrder& order, const Status& ready);

}  // namespace mr::worker
