// A snapshot of the coordinator's state: whatever is accepted must be a state with which a
// coordinator can continue.
#include "common/base/logging.h"
#include "coordinator/core/coordinator_core.h"
#include "test/fuzz/fuzz.h"
#include "test/support/manual_clock.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::fuzz {

using namespace mr::coordinator;

void OneInput(std::string_view bytes) {
  const Result<State> state = DecodeState(bytes);
  if (!state) {
    CHECK(!state.error().text.empty());
    return;
  }
  const Result<State> again = DecodeState(EncodeState(*state));
  CHECK(again) << again.error().text;
  CHECK(*again == *state);
  ManualClock clock;
  CoreOptions options;
  options.epoch = UINT64_MAX;  // the epoch always grows
  CoordinatorCore core(options, clock.Read(), *state);
  clock.Advance(std::chrono::minutes(1));
  core.Step(clock.Read(), Tick{});
}

std::vector<std::string> Seeds() {
  test::Script script;
  std::vector<std::string> seeds;
  for (const char* line :
       {"plugin", "submit maps=2 reducers=1", "register w1", "work w1", "work w1",
        "report w1 done=j1-m0.0 failed=j1-m1.0:exception", "drain w1 reason=disk",
        "submit maps=1 reducers=0 out=/b", "kill j2", "advance 1m"}) {
    const std::string answer = script.Run(line);
    CHECK(!answer.starts_with("??")) << answer;
    seeds.push_back(EncodeState(script.core().state()));
  }
  return seeds;
}

}  // namespace mr::fuzz
