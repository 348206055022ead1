#include "coordinator/replica/disk_watch.h"

#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

constexpr Duration kLookEvery = std::chrono::milliseconds(250);

std::string Seconds(Duration duration) {
  const auto tenths = ToMs(duration) / 100;
  return StrCat(tenths / 10, ".", tenths % 10, " s");
}

}  // namespace

DiskWatch::DiskWatch(Tell tell) : tell_(std::move(tell)), thread_([this] { Run(); }) {}

DiskWatch::~DiskWatch() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  changed_.NotifyAll();
  thread_.join();
}

void DiskWatch::Begin() { since_ = clock_.Read().mono.time_since_epoch().count(); }

void DiskWatch::End() {
  const Duration took = waiting();
  since_ = 0;
  if (took < kDiskSilent) return;
  {
    const MutexLock lock(mutex_);
    last_silence_ = {clock_.Read().mono, took};
  }
  LOG(WARNING) << "the disk of the state directory answers again, after " << Seconds(took);
}

std::optional<DiskWatch::Silence> DiskWatch::last_silence() const {
  const MutexLock lock(mutex_);
  return last_silence_;
}

Duration DiskWatch::waiting() const {
  const Time::rep since = since_;
  if (since == 0) return {};
  return clock_.Read().mono - Time(Duration(since));
}

void DiskWatch::Run() {
  Time::rep told = 0;  // the wait that the log mentions
  const MutexLock lock(mutex_);
  while (!stopping_) {
    changed_.WaitFor(mutex_, kLookEvery);
    const Time::rep since = since_;
    const Duration silent = waiting();
    if (stopping_ || silent < kDiskSilent) continue;
    if (std::exchange(told, since) != since) {
      LOG(WARNING) << "the disk of the state directory has not answered for " << Seconds(silent)
                   << ": jobs wait until it does. Check it (dmesg, df)";
    }
    if (tell_) tell_(silent);
  }
}

}  // namespace mr::coordinator
