#include "coordinator/migration/old_records.h"

#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "common/wire/msgpack_reader.h"

namespace mr::coordinator::migration {
namespace {

using wire::fields::Head;
using wire::fields::Reader;

// A shape has one letter for each field of a struct of layout 1:
//   .  the same in layout 2     J  JobId     T  TaskId     A  AttemptId     a  optional AttemptId
//   S  JobSpec     C  JobConfig     F  Failure
//   O  output_dir, which output_real_dir follows in layout 2
//   N  output_nonce, which is part of the job's id in layout 2
constexpr std::string_view kShapeOfTag[] = {
    "",
    "",       // PluginStored
    "J...S",  // JobSubmitted
    "A....",  // MapCompleted
    "A.",     // MapOutputLost
    "A.",     // CommitGrantedRecord
    "A",      // CommitRevoked
    "A...",   // ReduceCommitted
    "A.F.",   // AttemptFailed
    "J...",   // JobFinishing
    "J..",    // JobEnded
    "J",      // HistoryExpired
    "JT.",    // JobPaused
    "J....",  // JobChanged
    "T",      // TaskGivenUp
};
constexpr std::string_view kSpecShape = "C.";
constexpr std::string_view kConfigShape = "..........O......................N.J......";
constexpr std::string_view kFailureShape = "............a.";
static_assert(kConfigShape.size() == 42 && kConfigShape.find('N') == 33);

// [version 1, [tag, …
constexpr std::string_view kRecordBegin = "\x92\x01\x92";
constexpr char kArrayOfTwo = '\x92';
constexpr char kArrayOfFour = '\x94';
constexpr char kEmptyText = '\xa0';

bool IsArray(const Head& head, uint64_t count) {
  return head.kind == Head::Kind::kArray && head.number == count;
}

// Empty unless `bytes` begin like a record of a kind that differs between the layouts.
std::string_view ShapeOf(std::string_view bytes) {
  if (!bytes.starts_with(kRecordBegin) || bytes.size() == kRecordBegin.size()) return {};
  const auto tag = static_cast<uint8_t>(bytes[kRecordBegin.size()]);
  return tag < std::size(kShapeOfTag) ? kShapeOfTag[tag] : std::string_view();
}

// Rewrites the bytes of a struct into layout 2. It checks only the structure; the decoder of layout
// 2 checks the types of the fields afterwards.
class Rewriter {
 public:
  Rewriter(std::string_view in, std::string& out) : in_(in), out_(out) {}

  // JobConfig gains one field and loses one, so no struct changes its length.
  bool Struct(std::string_view shape) {
    if (!IsArray(CopyHead(), 1 + shape.size()) || !CopyValue()) return false;
    for (const char field : shape) {
      if (!Field(field)) return false;
    }
    return true;
  }

  size_t left() const { return in_.size(); }
  uint64_t output_nonce() const { return output_nonce_; }

 private:
  bool Field(char letter) {
    switch (letter) {
      case 'J':
        out_ += kArrayOfTwo;
        return CopyJobNumber();
      case 'T':
        out_ += kArrayOfFour;
        return IsArray(TakeHead(), 3) && CopyJobNumber() && CopyValue() && CopyValue();
      case 'A':
        return IsArray(CopyHead(), 3) && Field('T') && CopyValue() && CopyValue();
      case 'a':
        return Reader(in_).AtNil() ? CopyValue() : Field('A');
      case 'S':
        return Struct(kSpecShape);
      case 'C':
        return Struct(kConfigShape);
      case 'F':
        return Struct(kFailureShape);
      case 'O': {
        const bool is_text = CopyHead().kind == Head::Kind::kText;
        out_ += kEmptyText;
        return is_text;
      }
      case 'N': {
        const Head nonce = TakeHead();
        output_nonce_ = nonce.number;
        return nonce.kind == Head::Kind::kUnsigned;
      }
      default:
        return CopyValue();
    }
  }

  // Copies the job's number, and appends the nonce 0.
  bool CopyJobNumber() {
    const bool is_number = CopyHead().kind == Head::Kind::kUnsigned;
    out_ += '\0';
    return is_number;
  }

  // Each iteration consumes at least one byte, so a huge element count cannot make this hang.
  bool CopyValue() {
    for (uint64_t values = 1; values > 0; --values) {
      const Head head = CopyHead();
      if (head.kind == Head::Kind::kEnd || head.kind == Head::Kind::kOther) return false;
      if (head.kind == Head::Kind::kArray) values += head.number;
      if (head.kind == Head::Kind::kMap) values += 2 * head.number;
    }
    return true;
  }

  Head TakeHead() {
    Reader reader(in_);
    const Head head = reader.Next();
    in_.remove_prefix(in_.size() - reader.left());
    return head;
  }

  Head CopyHead() {
    const std::string_view before = in_;
    const Head head = TakeHead();
    out_ += before.substr(0, before.size() - in_.size());
    return head;
  }

  std::string_view in_;
  std::string& out_;
  uint64_t output_nonce_ = 0;
};

}  // namespace

bool IsOldRecord(std::string_view bytes) {
  const std::string_view shape = ShapeOf(bytes);
  if (shape.empty()) return false;
  Reader reader(bytes.substr(kRecordBegin.size() + 1));
  if (reader.Next().kind != Head::Kind::kArray || reader.Next().number != 1) return false;
  if (shape.front() == 'J') return reader.Next().kind == Head::Kind::kUnsigned;
  if (shape.front() == 'A' && !IsArray(reader.Next(), 3)) return false;
  return IsArray(reader.Next(), 3);
}

Result<wire::Record> DecodeOldRecord(std::string_view bytes) {
  if (!IsOldRecord(bytes)) return Fail(ErrorCode::kInvalidArgument, "not a record of layout 1");
  std::string rewritten(bytes.substr(0, kRecordBegin.size() + 1));
  Rewriter rewriter(bytes.substr(rewritten.size()), rewritten);
  if (!rewriter.Struct(ShapeOf(bytes)) || rewriter.left() > 0) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("malformed record of layout 1, at byte ", bytes.size() - rewriter.left()));
  }
  MR_ASSIGN_OR_RETURN(wire::Record record, wire::Decode<wire::Record>(rewritten));
  if (auto* submitted = std::get_if<wire::JobSubmitted>(&record.body))
    submitted->job.nonce = rewriter.output_nonce();
  return record;
}

}  // namespace mr::coordinator::migration
