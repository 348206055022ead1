// Explains a task's death with information from files: function names, source lines, the record and
// its line number. The files cannot be trusted (a plugin's symbol may need gigabytes to demangle, a
// path may be on a dead server). So mrworker runs this in a separate process, `mrtask autopsy`,
// which gets 2 seconds and little memory.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/task_link.h"
#include "worker/process/task_link.h"

namespace mr::worker {

// Calls `tell` after each step with all findings so far. Cheap and reliable steps come first.
void Examine(Env& env, const wire::AutopsyRequest& request,
             const std::function<void(const wire::AutopsyFindings&)>& tell);

// Turns "/cache/3f9c….so+0x1234 symbol", as the crash handler writes it, into "symbol
// (wordcount.so)" without reading any file.
std::string PlainFrame(const std::string& frame, const std::string& plugin_name);

// The body of `mrtask autopsy`: limits this process, then answers the one request on the link.
Status ServeAutopsy(Env& env, FrameSocket& link);

}  // namespace mr::worker
