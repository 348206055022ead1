// Stands in for the release with record layout 1, and for damage that checksums do not show.
//   old_release downgrade FROM TO   writes the log in the directory FROM to TO, in layout 1
//   old_release spoil-log FROM TO   the same in today's layout, with an entry that is no record
//   old_release spoil-export FILE   adds a record to the export that cannot be decoded
//   old_release serve ENDPOINT      refuses each request as that release's coordinator does
#include <chrono>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "common/base/logging.h"
#include "common/net/request_server.h"
#include "common/wire/codec.h"
#include "test/unit/coordinator/migration/old_layout.h"

namespace mr {
namespace {

void Downgrade(raft::Recovered& log) {
  CHECK_EQ(log.snapshot.index.value, 0u);
  for (raft::Entry& entry : log.entries) {
    if (entry.kind != raft::EntryKind::kCommand) continue;
    entry.payload = test::EncodeOldRecord(wire::Decode<wire::Record>(entry.payload).value());
    if (entry.payload.empty()) entry.kind = raft::EntryKind::kNoOp;
  }
}

void SpoilLog(raft::Recovered& log) {
  const raft::Entry last = log.entries.back();
  log.entries.push_back({raft::Next(last.index), last.term, raft::EntryKind::kCommand, "junk"});
}

void SpoilExport(const std::string& path) {
  const std::string bytes = ReadWholeFile(PosixEnv(), path).value();
  const raft::Identity identity = raft::IdentityOfSnapshot(bytes).value_or(raft::Identity());
  const raft::DecodedSnapshot snapshot = raft::DecodeSnapshot(bytes, identity, path).value();
  const std::string payload = snapshot.payload + std::string("\4\0\0\0junk", 8);
  CHECK(WriteFileAtomically(PosixEnv(), path,
                            raft::EncodeSnapshot(identity, snapshot.meta, payload)));
}

// That coordinator cannot decode today's requests, so it answers with the request id 0.
[[noreturn]] void Serve(const std::string& endpoint) {
  std::string refusal = test::OldMessages().at("Response.ErrorResponse");
  refusal.at(3) = 0;
  net::NetContext context;
  const auto server = net::RequestServer::Bind(context, {endpoint}).value();
  for (;;) {
    const auto request = server->Receive();
    if (request.has_value()) (void)server->Reply(request.value().token, refusal);
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

int Run(const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0] == "serve") Serve(words[1]);
  if (words.size() == 2 && words[0] == "spoil-export") {
    SpoilExport(words[1]);
    return 0;
  }
  if (words.size() != 3 || (words[0] != "downgrade" && words[0] != "spoil-log")) return 2;
  raft::StoredLog log = raft::LogStorage::Read(PosixEnv(), words[1]).value();
  (words[0] == "downgrade" ? Downgrade : SpoilLog)(log.contents);
  test::WriteLog(PosixEnv(), words[2], log);
  return 0;
}

}  // namespace
}  // namespace mr

int main(int argc, char** argv) {
  try {
    return mr::Run({argv + 1, argv + argc});
  } catch (const std::exception& error) {
    LOG(ERROR) << error.what();
    return 1;
  }
}
