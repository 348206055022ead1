#include "submit/views/top_workers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace mr::submit {
namespace {

std::vector<wire::WorkerView> NewAndOldWorker() {
  std::vector<wire::WorkerView> workers(2);
  workers[0].name = "new";
  workers[1].name = "old";
  workers[0].alive = workers[1].alive = true;
  workers[0].resources = {.cpu_millicores = 1960,
                          .memory_bytes = 1023u << 20,
                          .scratch_used_bytes = 1ull << 30,
                          .scratch_total_bytes = 121ull << 30,
                          .host_disk_read_bytes_per_s = 0,
                          .host_disk_write_bytes_per_s = 3500,
                          .host_network_send_bytes_per_s = UINT64_MAX};
  return workers;
}

TEST(TopWorkers, FigureThatIsNotReported_IsNotZero) {
  EXPECT_EQ(ResourceTable(NewAndOldWorker()),
            "WORKER  CORES  MEMORY  SCRATCH  READ/S  WRITE/S  RECV/S  SEND/S\n"
            "new       2.0    1.0G     120G       0     3.4K       -     16E\n"
            "old         -       -        -       -        -       -       -\n");
}

TEST(TopWorkers, Resources_TakeTheRoomThatIsLeft) {
  using testing::EndsWith;
  std::vector<wire::WorkerView> views = NewAndOldWorker();
  const std::vector<TopWorker> workers = {{&views[0]}, {&views[1]}};
  EXPECT_THAT(WorkerLines(workers, 80, false)[0], EndsWith("FAILED   CORES  MEMORY"));
  EXPECT_THAT(WorkerLines(workers, 120, false)[0], EndsWith("SEND/S"));
  EXPECT_THAT(WorkerLines(workers, 80, true)[1], EndsWith("16E"));
  EXPECT_LE(WorkerLines(workers, 80, true)[1].size(), 80u);
  views[1].note = "new disk";
  EXPECT_THAT(WorkerLines(workers, 80, false)[0], EndsWith("FAILED NOTE"));
  EXPECT_THAT(WorkerLines(workers, 200, false)[2], EndsWith("- new disk"));
}

}  // namespace
}  // namespace mr::submit
