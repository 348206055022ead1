// Records, snapshots and messages of layout 1: whatever is converted must load with today's rules.
#include "common/base/logging.h"
#include "common/net/old_peer.h"
#include "common/wire/codec.h"
#include "coordinator/core/state/state.h"
#include "coordinator/migration/convert.h"
#include "coordinator/migration/old_records.h"
#include "coordinator/replica/group.h"
#include "test/fuzz/fuzz.h"
#include "test/unit/coordinator/migration/old_layout.h"

namespace mr::fuzz {

namespace migration = coordinator::migration;

void OneInput(std::string_view bytes) {
  if (const auto record = migration::DecodeOldRecord(bytes)) {
    CHECK(!wire::Decode<wire::Record>(bytes)) << "no bytes are valid in both layouts";
    const std::string today = wire::Encode(*record);
    CHECK(!migration::IsOldRecord(today));
    CHECK(wire::Decode<wire::Record>(today) == record);
  }
  if (const auto state = migration::ConvertState(bytes)) {
    const auto loaded = coordinator::DecodeState(*state);
    CHECK(loaded) << loaded.error().text;
  }
  if (const auto refusal = net::RefuseOldRequest(bytes)) {
    CHECK(net::OldCoordinatorError(refusal->response, "")) << "the answer has layout 1";
  }
  if (net::OldCoordinatorError(bytes, "")) {
    CHECK(!wire::Decode<wire::Response>(bytes));
  }
}

std::vector<std::string> Seeds() {
  std::vector<std::string> seeds;
  for (const auto& [name, bytes] : test::OldMessages()) seeds.push_back(bytes);
  const std::string file = ReadWholeFile(PosixEnv(), test::OldGoldenPath("export")).value();
  const raft::Identity identity = raft::IdentityOfSnapshot(file).value_or(raft::Identity());
  const std::string payload = raft::DecodeSnapshot(file, identity, "").value().payload;
  // Several times, so that a good share of the mutations begins with it.
  seeds.insert(seeds.end(), 20, std::string(coordinator::DecodeReplicaSnapshot(payload)->state));
  return seeds;
}

}  // namespace mr::fuzz
