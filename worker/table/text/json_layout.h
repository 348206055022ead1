// Splits flat JSON objects that are spelt like an earlier one, without parsing their names.
//
// Most files come from one program, so their lines differ only in the values. This accepts only
// lines that JsonDocument accepts, and finds the same members in them.
#pragma once

#include <algorithm>
#include <cstring>
#include <mr/json_document.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace mr::table {

class JsonLayout {
 public:
  // Takes the layout of a parsed line. Returns false if that has an object or array as a value.
  bool Learn(mr::detail::JsonDocument& document) {
    padded_.assign(kVectorBytes, ' ').append(document.line()).append(kVectorBytes, ' ');
    const std::string_view example(&padded_[kVectorBytes], document.line().size());
    members_.clear();
    size_t at = 0;
    for (size_t entry = 0; entry < document.root().count; ++entry) {
      const std::string_view raw = document[entry].raw;
      if (raw[0] == '{' || raw[0] == '[') return false;
      const auto begin = static_cast<size_t>(raw.data() - document.line().data());
      members_.push_back({example.substr(at, begin - at), {}});
      at = begin + raw.size();
    }
    tail_ = example.substr(at);
    return true;
  }

  // Returns false if the line has another layout, an escape, or a rare form of a number.
  [[gnu::always_inline]] bool Split(std::string_view line) {
    if (line.size() < kVectorBytes) return false;
    const char* at = line.data();
    const char* const end = at + line.size();
    for (Member& member : members_) {
      const size_t gap = member.before.size();
      if (static_cast<size_t>(end - at) <= gap || !IsAt(member.before, at, end)) return false;
      const char* const begin = at + gap;
      at = *begin == '"' ? StringEnd(begin + 1, end) : WordEnd(begin, end);
      if (at == nullptr) return false;
      member.value = {begin, at};
    }
    return static_cast<size_t>(end - at) == tail_.size() && IsAt(tail_, at, end);
  }

  // The JSON text of a member of the line that was split, by its entry in the document.
  std::string_view value(size_t entry) const { return members_.data()[entry].value; }

 private:
  static constexpr size_t kVectorBytes = 16;
  using Bytes = unsigned char __attribute__((vector_size(kVectorBytes)));

  struct Member {
    std::string_view before;  // all text since the previous value
    std::string_view value;
  };

  // Bit i is set if at[i] is before `end`, and matches. It reads only within the line.
  template <class Match>
  [[gnu::always_inline]] static uint64_t BitsAt(const char* at, const char* end, Match match) {
    const char* const from = std::min(at, end - kVectorBytes);
    Bytes bytes;
    std::memcpy(&bytes, from, sizeof bytes);
    const auto matches = match(bytes);
    return mr::detail::EqualBits16(reinterpret_cast<const char*>(&matches), '\xff') >> (at - from);
  }

  // `gap` is a part of the example, and the line has at least as many bytes left.
  [[gnu::always_inline]] static bool IsAt(std::string_view gap, const char* at, const char* end) {
    if (gap.size() > kVectorBytes) return gap == std::string_view(at, gap.size());
    Bytes wanted;
    std::memcpy(&wanted, gap.data() - (at - std::min(at, end - kVectorBytes)), sizeof wanted);
    const uint64_t equal = BitsAt(at, end, [wanted](Bytes b) { return b == wanted; });
    return static_cast<size_t>(__builtin_ctzll(~equal)) >= gap.size();
  }

  // These two return null unless the value has a plain form.
  [[gnu::always_inline]] static const char* StringEnd(const char* at, const char* end) {
    for (;; at += kVectorBytes) {
      const uint64_t stops = BitsAt(at, end, [](Bytes b) { return (b == '"') | (b == '\\'); });
      if (stops != 0) {
        at += __builtin_ctzll(stops);
        return *at == '"' ? at + 1 : nullptr;
      }
      if (static_cast<size_t>(end - at) <= kVectorBytes) return nullptr;
    }
  }
  [[gnu::always_inline]] static const char* WordEnd(const char* begin, const char* end) {
    const auto digits_at = [end](const char* at) {
      return BitsAt(at, end, [](Bytes b) { return b - '0' <= 9; });
    };
    const uint64_t sign = *begin == '-' ? 1 : 0;
    uint64_t digits = digits_at(begin);
    if ((digits >> sign & 1) == 0) return LiteralEnd({begin, end});
    const uint64_t points = BitsAt(begin, end, [](Bytes b) { return b == '.'; });
    digits |= sign | (points & -points);
    if (digits == 0xffff) digits |= digits_at(begin + kVectorBytes) << kVectorBytes;
    return begin + __builtin_ctzll(~digits);  // if the number continues, the next gap differs
  }
  static const char* LiteralEnd(std::string_view text) {
    if (text.starts_with("null") || text.starts_with("true")) return text.data() + 4;
    return text.starts_with("false") ? text.data() + 5 : nullptr;
  }

  std::string padded_;  // the example, with a vector of spaces on each side
  std::vector<Member> members_;
  std::string_view tail_;
};

}  // namespace mr::table
