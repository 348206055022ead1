#include "worker/shuffle/protocol.h"

#include <charconv>
#include <concepts>

#include "common/base/logging.h"
#include "common/base/strings.h"

namespace mr::worker {
namespace {

constexpr std::string_view kMagic = "MRSF";
constexpr uint8_t kVersion = 2;
constexpr size_t kSourceBytes = 40;
constexpr size_t kServerDigits = 16;

template <std::unsigned_integral T>
void Put(std::string& out, T value) {
  for (size_t i = 0; i < sizeof(T); ++i)
    out.push_back(static_cast<char>(static_cast<uint64_t>(value) >> (8 * i)));
}

// Reads the fields of a message. The caller has checked its size.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}
  template <std::unsigned_integral T>
  T Take() {
    uint64_t value = 0;
    for (size_t i = 0; i < sizeof(T); ++i)
      value |= uint64_t{static_cast<uint8_t>(rest_[i])} << (8 * i);
    rest_.remove_prefix(sizeof(T));
    return static_cast<T>(value);
  }

 private:
  std::string_view rest_;
};

tl::unexpected<Error> Malformed(const char* what) {
  return Fail(ErrorCode::kInvalidArgument, StrCat("malformed shuffle message: ", what));
}

// Returns what follows magic and version.
Result<Reader> Open(std::string_view bytes, size_t least_bytes) {
  if (bytes.size() < least_bytes || !bytes.starts_with(kMagic))
    return Malformed("it does not start with MRSF");
  Reader reader(bytes.substr(kMagic.size()));
  const auto version = reader.Take<uint8_t>();
  if (version == kVersion) return reader;
  return Fail(ErrorCode::kUnsupported,
              StrCat("the other side speaks shuffle protocol ", version, ", this program ",
                     kVersion, ": install the same version on all workers"));
}

std::string Begin(uint8_t status) {
  std::string out(kMagic);
  Put(out, kVersion);
  Put(out, status);
  Put(out, uint16_t{0});
  return out;
}

struct RequestHead {
  uint32_t partition, count;
  uint64_t server;
};

Result<RequestHead> ReadHead(std::string_view bytes) {
  MR_ASSIGN_OR_RETURN(Reader reader, Open(bytes, kRequestHeadBytes));
  if (reader.Take<uint8_t>() != 0 || reader.Take<uint16_t>() != 0)
    return Malformed("a request has an unknown kind");
  RequestHead head{};
  head.partition = reader.Take<uint32_t>();
  head.count = reader.Take<uint32_t>();
  head.server = reader.Take<uint64_t>();
  if (head.count == 0 || head.count > kMaxFetchSources)
    return Malformed("number of sources out of range");
  return head;
}

}  // namespace

std::string ToString(const ServerAddress& address) {
  std::string digits(kServerDigits, '0');
  char text[kServerDigits];
  const auto [end, error] = std::to_chars(text, text + sizeof text, address.server, 16);
  const size_t size = static_cast<size_t>(end - text);
  digits.replace(digits.size() - size, size, text, size);
  return StrCat(digits, "@", address.endpoint);
}

ServerAddress ParseServerAddress(std::string_view text) {
  ServerAddress address{0, std::string(text)};
  if (text.size() <= kServerDigits || text[kServerDigits] != '@') return address;
  uint64_t server = 0;
  if (!ParseWhole(text.substr(0, kServerDigits), server, 16)) return address;
  return {server, std::string(text.substr(kServerDigits + 1))};
}

std::string Encode(const FetchRequest& request) {
  std::string out = Begin(0);
  out.reserve(kRequestHeadBytes + request.sources.size() * kSourceBytes);
  Put(out, request.partition);
  Put(out, static_cast<uint32_t>(request.sources.size()));
  Put(out, request.server);
  for (const FetchSource& source : request.sources) {
    Put(out, source.attempt.task.job.value);
    Put(out, source.attempt.task.job.nonce);
    Put(out, source.attempt.task.index);
    Put(out, source.attempt.number);
    Put(out, source.attempt.epoch);
    Put(out, source.resume_at);
  }
  return out;
}

Result<size_t> RequestBytes(std::string_view head) {
  MR_ASSIGN_OR_RETURN(const RequestHead read, ReadHead(head));
  return kRequestHeadBytes + read.count * kSourceBytes;
}

Result<FetchRequest> DecodeRequest(std::string_view bytes) {
  MR_ASSIGN_OR_RETURN(const RequestHead head, ReadHead(bytes));
  if (bytes.size() != kRequestHeadBytes + head.count * kSourceBytes)
    return Malformed("the size of a request does not match its sources");
  FetchRequest request{head.partition, head.server, {}};
  request.sources.reserve(head.count);
  Reader reader(bytes.substr(kRequestHeadBytes));
  for (uint32_t i = 0; i < head.count; ++i) {
    FetchSource source;
    source.attempt.task.job.value = reader.Take<uint64_t>();
    source.attempt.task.job.nonce = reader.Take<uint64_t>();
    source.attempt.task.index = reader.Take<uint32_t>();
    source.attempt.number = reader.Take<uint32_t>();
    source.attempt.epoch = reader.Take<uint64_t>();
    source.resume_at = reader.Take<uint64_t>();
    request.sources.push_back(source);
  }
  return request;
}

std::string Encode(const Answer& answer) {
  std::string out = Begin(static_cast<uint8_t>(answer.status));
  Put(out, answer.bytes);
  return out;
}

Result<Answer> DecodeAnswer(std::string_view bytes) {
  DCHECK_EQ(bytes.size(), kAnswerBytes);
  MR_ASSIGN_OR_RETURN(Reader reader, Open(bytes, kAnswerBytes));
  Answer answer;
  answer.status = static_cast<AnswerStatus>(reader.Take<uint8_t>());
  if (answer.status > AnswerStatus::kNotAsked || reader.Take<uint16_t>() != 0)
    return Malformed("unknown status");
  answer.bytes = reader.Take<uint64_t>();
  if (answer.status != AnswerStatus::kSegment && answer.bytes > kMaxReasonBytes)
    return Malformed("a reason is too long");
  return answer;
}

}  // namespace mr::worker
