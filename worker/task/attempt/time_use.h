// What an attempt has spent its time on: CPU, disk or network. Pure.
#pragma once

#include "common/io/wait_meter.h"
#include "common/wire/job.h"

namespace mr::worker {

// `thread`: the times of the thread that ran the attempt. `cpu`: the CPU time of the whole process
// and its children in that period.
wire::TimeUse TimeUseOf(const wire::Assignment& assignment, WaitMeter::Times thread, Duration cpu);

}  // namespace mr::worker
