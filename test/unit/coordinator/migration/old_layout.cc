#include "test/unit/coordinator/migration/old_layout.h"

#include <cstdint>
#include <fstream>
#include <span>
#include <string_view>
#include <type_traits>
#include <variant>

#include "common/base/logging.h"
#include "common/wire/codec_fields.h"
#include "test/support/paths.h"

namespace mr::test {
namespace {

constexpr uint8_t kLastOldTag = 15;

// Of the structs that have gained fields since.
size_t OldFieldCount(std::string_view type, size_t today) {
  static const std::map<std::string_view, size_t> counts = {
      {"PluginStored", 2},  {"JobSubmitted", 5}, {"MapCompleted", 5}, {"ReduceCommitted", 4},
      {"AttemptFailed", 4}, {"JobEnded", 3},     {"JobChanged", 5},   {"JobConfig", 42},
      {"PluginBuild", 4},   {"InputFile", 5},    {"MapResult", 6},    {"OutputFile", 4},
      {"Failure", 14},      {"AttemptTimes", 4}, {"BadRecord", 6}};
  const auto found = counts.find(type);
  return found == counts.end() ? today : found->second;
}

struct OldEncoder {
  wire::fields::Packer& out;
  uint64_t output_nonce = 0;

  template <class T>
  void Put(const T& value) {
    if constexpr (std::is_same_v<T, JobId>) {
      out.pack_uint64(value.value);
    } else if constexpr (std::is_same_v<T, TaskId>) {
      PutArray(value.job, value.phase, value.index);
    } else if constexpr (std::is_same_v<T, AttemptId>) {
      PutArray(value.task, value.number, value.epoch);
    } else if constexpr (std::is_same_v<T, wire::Sizes>) {
      Put(value.Values());
    } else if constexpr (wire::fields::kIsOptional<T>) {
      value ? Put(*value) : static_cast<void>(out.pack_nil());
    } else if constexpr (wire::fields::kIsVector<T>) {
      out.pack_array(static_cast<uint32_t>(value.size()));
      for (const auto& element : value) Put(element);
    } else if constexpr (wire::Struct<T>) {
      PutStruct(value);
    } else {
      wire::fields::Put(out, value);
    }
  }

  template <class... Parts>
  void PutArray(const Parts&... parts) {
    out.pack_array(sizeof...(parts));
    (Put(parts), ...);
  }

  template <class T>
  void PutStruct(const T& value) {
    const size_t count = OldFieldCount(MrName(value), wire::FieldCount<T>());
    out.pack_array(static_cast<uint32_t>(1 + count));
    out.pack_uint8(1);
    size_t index = 0;
    const auto put = [&](const auto& field) {
      if (index++ >= count) return;
      if constexpr (std::is_same_v<T, wire::JobConfig>) {
        const void* const address = &field;
        if (address == &value.plan.output_real_dir) return;
        if (address == &value.faults.on_failure) out.pack_uint64(output_nonce);
      }
      Put(field);
    };
    MrVisit(value, [&](const auto&... field) { (put(field), ...); });
  }
};

}  // namespace

std::string EncodeOldRecord(const wire::Record& record) {
  std::string bytes;
  wire::fields::Appender appender{bytes};
  wire::fields::Packer packer(appender);
  OldEncoder encoder{packer};
  if (const auto* job = std::get_if<wire::JobSubmitted>(&record.body))
    encoder.output_nonce = job->job.nonce;
  std::visit(
      [&]<class Body>(const Body& body) {
        if constexpr (Body::kTag <= kLastOldTag) {
          packer.pack_array(2).pack_uint8(1);
          encoder.PutArray(Body::kTag, body);
        }
      },
      record.body);
  return bytes;
}

std::map<std::string, std::string> OldMessages() {
  std::map<std::string, std::string> messages;
  std::ifstream file(OldGoldenPath("wire.txt"));
  for (std::string name, hex; file >> name >> hex;) {
    for (size_t i = 0; i < hex.size(); i += 2)
      messages[name] += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
    // The golden bytes have an arbitrary number in every field; programs sent protocol 1.
    if (!name.starts_with("Record.")) messages[name].at(2) = 1;
  }
  return messages;
}

std::string OldGoldenPath(const std::string& name) {
  return JoinPath(MR_SOURCE_DIR "/test/golden/layout_1", name);
}

void WriteLog(Env& env, const std::string& directory, const raft::StoredLog& log) {
  raft::StorageOptions options;
  options.node = log.identity.node;
  options.cluster = log.identity.cluster;
  options.segment_bytes = 8u << 10;
  raft::Recovered nothing;
  const auto storage = raft::LogStorage::Open(env, directory, options, nothing).value();
  const raft::Recovered& contents = log.contents;
  CHECK(storage->SaveHardState(contents.hard_state));
  if (contents.snapshot.index.value > 0) {
    CHECK(storage->SaveSnapshot(contents.snapshot, contents.snapshot_bytes));
  }
  CHECK(storage->Append(std::span(contents.entries)) && storage->Sync());
}

}  // namespace mr::test
