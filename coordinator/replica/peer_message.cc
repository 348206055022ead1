#include "coordinator/replica/peer_message.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "common/base/little_endian.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "coordinator/raft/crc32c.h"

namespace mr::coordinator {
namespace {

constexpr uint32_t kMagic = 0x4d505252;  // "RRPM"
constexpr uint16_t kVersion = 1;
constexpr size_t kHeaderBytes = 72;
constexpr size_t kCrcOffset = 68;
// The length of the endpoint, and the count of workers with its term.
constexpr size_t kOldHelloFixedBytes = 4 + 8 + 4;

// Part of the format: the number of a kind never changes.
enum class MessageKind : uint8_t {
  kVoteRequest = 1,
  kVoteResponse = 2,
  kAppendRequest = 3,
  kAppendResponse = 4,
  kHeartbeat = 5,
  kHeartbeatResponse = 6,
  kSnapshotPart = 7,
  kSnapshotResponse = 8,
  kTimeoutNow = 9,
  kHello = 32,
  kPluginOffer = 33,
  kPluginAsk = 34,
  kPluginPart = 35,
  kDiskSilence = 36,
};

class Writer {
 public:
  template <class T>
  void Put(T value) {
    AppendLittle(out, value);
  }
  void Put(raft::Index index) { Put(index.value); }
  void Put(raft::Term term) { Put(term.value); }
  void Put(bool flag) { Put(static_cast<uint8_t>(flag)); }
  void Put(const std::string& bytes) {
    Put(static_cast<uint32_t>(bytes.size()));
    out += bytes;
  }
  void Put(const std::set<raft::NodeId>& nodes) {
    Put(static_cast<uint32_t>(nodes.size()));
    for (const raft::NodeId node : nodes) Put(node.value);
  }
  std::string out;
};

// After the first failed read, everything reads as zero and ok() is false.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : bytes_(bytes) {}
  bool ok() const { return ok_; }
  bool done() const { return ok_ && bytes_.empty(); }
  size_t left() const { return bytes_.size(); }
  void Refuse() { ok_ = false; }

  template <class T>
  T Take() {
    const std::string_view raw = TakeRaw(sizeof(T));
    return ok_ ? LoadLittle<T>(raw.data()) : T{};
  }
  void Take(uint64_t& value) { value = Take<uint64_t>(); }
  void Take(uint32_t& value) { value = Take<uint32_t>(); }
  void Take(raft::Index& index) { index.value = Take<uint64_t>(); }
  void Take(raft::Term& term) { term.value = Take<uint64_t>(); }
  void Take(bool& flag) {
    const auto byte = Take<uint8_t>();
    ok_ = ok_ && byte <= 1;
    flag = byte == 1;
  }
  void Take(std::string& bytes) { bytes = TakeRaw(Take<uint32_t>()); }
  void Take(std::set<raft::NodeId>& nodes) {
    for (auto left = Take<uint32_t>(); left > 0 && ok_; --left) nodes.insert({Take<uint64_t>()});
  }

 private:
  std::string_view TakeRaw(size_t count) {
    ok_ = ok_ && count <= bytes_.size();
    if (!ok_) return {};
    const std::string_view taken = bytes_.substr(0, count);
    bytes_.remove_prefix(count);
    return taken;
  }
  std::string_view bytes_;
  bool ok_ = true;
};

// Lists the fields once for both directions: `io` writes or reads each.
template <class Io, class M>
void Fields(Io&& io, M& m) {
  using T = std::remove_const_t<M>;
  if constexpr (std::is_same_v<T, raft::VoteRequest>)
    io(m.pre, m.transfer, m.last_index, m.last_term);
  if constexpr (std::is_same_v<T, raft::VoteResponse>) io(m.pre, m.granted);
  if constexpr (std::is_same_v<T, raft::AppendResponse>)
    io(m.request_prev, m.ok, m.match, m.hint_index, m.hint_term);
  if constexpr (std::is_same_v<T, raft::Heartbeat>) io(m.commit, m.read_seq);
  if constexpr (std::is_same_v<T, raft::HeartbeatResponse>) io(m.read_seq);
  if constexpr (std::is_same_v<T, raft::SnapshotPart>)
    io(m.meta.index, m.meta.term, m.offset, m.total_bytes, m.checksum, m.data);
  if constexpr (std::is_same_v<T, raft::SnapshotResponse>)
    io(m.meta.index, m.meta.term, m.next_offset, m.done);
  if constexpr (std::is_same_v<T, PeerHello>)
    io(m.client_endpoint, m.workers.counted_in, m.workers.alive, m.http, m.strangers);
  if constexpr (std::is_same_v<T, PluginOffer>) io(m.sha256, m.answer);
  if constexpr (std::is_same_v<T, PluginAsk>) io(m.sha256, m.offset);
  if constexpr (std::is_same_v<T, PluginPart>) io(m.sha256, m.total_bytes, m.offset, m.bytes);
  if constexpr (std::is_same_v<T, DiskSilence>) io(m.milliseconds);
}

template <class M>
void PutBody(Writer& writer, const M& body) {
  Fields([&](const auto&... field) { (writer.Put(field), ...); }, body);
}

void PutBody(Writer& writer, const raft::AppendRequest& body) {
  writer.Put(body.prev_index);
  writer.Put(body.prev_term);
  writer.Put(body.commit);
  writer.Put(static_cast<uint32_t>(body.entries.size()));
  for (const raft::EntryPtr& entry : body.entries) {
    writer.Put(entry->index);
    writer.Put(entry->term);
    writer.Put(static_cast<uint8_t>(entry->kind));
    writer.Put(entry->payload);
  }
}

template <class M>
M TakeBody(Reader& reader) {
  M body;
  // An older program does not send the last fields.
  Fields([&](auto&... field) { ((reader.done() ? void() : reader.Take(field)), ...); }, body);
  return body;
}

template <>
raft::AppendRequest TakeBody<raft::AppendRequest>(Reader& reader) {
  raft::AppendRequest body;
  reader.Take(body.prev_index);
  reader.Take(body.prev_term);
  reader.Take(body.commit);
  const auto count = reader.Take<uint32_t>();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    auto entry = std::make_shared<raft::Entry>();
    reader.Take(entry->index);
    reader.Take(entry->term);
    entry->kind = static_cast<raft::EntryKind>(reader.Take<uint8_t>());
    if (entry->kind < raft::EntryKind::kCommand || entry->kind > raft::EntryKind::kPart)
      reader.Refuse();
    reader.Take(entry->payload);
    body.entries.push_back(std::move(entry));
  }
  return body;
}

// The kind is the index in the variant raft::Message::body plus one.
static_assert(std::is_same_v<std::variant_alternative_t<2, decltype(raft::Message::body)>,
                             raft::AppendRequest>);
static_assert(
    std::is_same_v<std::variant_alternative_t<8, decltype(raft::Message::body)>, raft::TimeoutNow>);

MessageKind KindOf(const PeerBody& body) {
  if (const auto* message = std::get_if<raft::Message>(&body))
    return static_cast<MessageKind>(message->body.index() + 1);
  return static_cast<MessageKind>(static_cast<size_t>(MessageKind::kHello) + body.index() - 1);
}

template <size_t... I>
bool TakeRaftBody(Reader& reader, size_t index, raft::Message& message, std::index_sequence<I...>) {
  using Body = decltype(raft::Message::body);
  return ((index == I ? (message.body = TakeBody<std::variant_alternative_t<I, Body>>(reader), true)
                      : false) ||
          ...);
}

std::optional<PeerBody> TakePeerBody(Reader& reader, MessageKind kind, raft::Message envelope) {
  switch (kind) {
    case MessageKind::kHello:
      return TakeBody<PeerHello>(reader);
    case MessageKind::kPluginOffer:
      return TakeBody<PluginOffer>(reader);
    case MessageKind::kPluginAsk:
      return TakeBody<PluginAsk>(reader);
    case MessageKind::kPluginPart:
      return TakeBody<PluginPart>(reader);
    case MessageKind::kDiskSilence:
      return TakeBody<DiskSilence>(reader);
    default: {
      constexpr size_t kCount = std::variant_size_v<decltype(raft::Message::body)>;
      const bool known = TakeRaftBody(reader, static_cast<size_t>(kind) - 1, envelope,
                                      std::make_index_sequence<kCount>());
      return known ? std::optional<PeerBody>(std::move(envelope)) : std::nullopt;
    }
  }
}

tl::unexpected<Error> Bad(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

}  // namespace

std::string EncodePeerMessage(const PeerMessage& message) {
  const auto* of_raft = std::get_if<raft::Message>(&message.body);
  Writer writer;
  writer.Put(kMagic);
  writer.Put(kVersion);
  writer.Put(static_cast<uint8_t>(KindOf(message.body)));
  writer.Put(message.minor);
  writer.Put(message.group);
  writer.Put(message.disk);
  writer.Put(message.from.value);
  writer.Put(message.to.value);
  writer.Put(of_raft == nullptr ? uint64_t{0} : of_raft->term.value);
  writer.Put(uint32_t{0});  // length of the body, set below
  writer.Put(uint32_t{0});  // CRC of everything else, set below
  DCHECK_EQ(writer.out.size(), kHeaderBytes) << "the layout differs from FORMAT.md";
  if (of_raft != nullptr) {
    std::visit([&](const auto& body) { PutBody(writer, body); }, of_raft->body);
  } else {
    std::visit(
        [&](const auto& body) {
          if constexpr (!std::is_same_v<std::decay_t<decltype(body)>, raft::Message>)
            PutBody(writer, body);
        },
        message.body);
  }
  std::string bytes = std::move(writer.out);
  const auto length = static_cast<uint32_t>(bytes.size() - kHeaderBytes);
  std::memcpy(bytes.data() + kCrcOffset - sizeof length, &length, sizeof length);
  const uint32_t crc = raft::Crc32c(std::string_view(bytes).substr(kHeaderBytes),
                                    raft::Crc32c(std::string_view(bytes).substr(0, kCrcOffset)));
  std::memcpy(bytes.data() + kCrcOffset, &crc, sizeof crc);
  return bytes;
}

Result<PeerMessage> DecodePeerMessage(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes)
    return Bad(StrCat("a message of ", bytes.size(), " bytes is shorter than its header"));
  Reader reader(bytes);
  if (reader.Take<uint32_t>() != kMagic)
    return Bad("this is not a message from a coordinator's member");
  if (const auto version = reader.Take<uint16_t>(); version != kVersion)
    return Fail(ErrorCode::kUnsupported,
                StrCat("this member uses version ", kVersion, ", the message has version ", version,
                       ": install the same version everywhere"));
  const auto kind = static_cast<MessageKind>(reader.Take<uint8_t>());
  PeerMessage message;
  message.minor = reader.Take<uint8_t>();
  message.group = reader.Take<GroupId>();
  message.disk = reader.Take<DiskId>();
  message.from.value = reader.Take<uint64_t>();
  message.to.value = reader.Take<uint64_t>();
  raft::Message envelope{message.from, message.to, {reader.Take<uint64_t>()}, {}};
  const auto length = reader.Take<uint32_t>();
  const auto crc = reader.Take<uint32_t>();
  if (length != reader.left())
    return Bad(
        StrCat("a body of ", length, " bytes was announced, but ", reader.left(), " arrived"));
  if (crc != raft::Crc32c(bytes.substr(kHeaderBytes), raft::Crc32c(bytes.substr(0, kCrcOffset))))
    return Bad("a message has a wrong checksum");
  auto body = TakePeerBody(reader, kind, std::move(envelope));
  if (!body) return Bad(StrCat("unknown message kind ", static_cast<int>(kind)));
  if (!reader.ok())
    return Bad(StrCat("a message of kind ", static_cast<int>(kind), " is truncated"));
  if (const auto* hello = std::get_if<PeerHello>(&*body))
    message.is_old_hello = length == kOldHelloFixedBytes + hello->client_endpoint.size();
  message.body = std::move(*body);
  return message;
}

}  // namespace mr::coordinator
