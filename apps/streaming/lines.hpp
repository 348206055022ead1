// Lines and their fields.
#pragma once

#include <cstdint>
#include <string>

#include <mr/mr.hpp>

namespace streaming {

using mr::View;

constexpr std::size_t kLineBytesMax = std::size_t{1} << 30;

// Cuts pieces of text into lines. `take` gets each line without its line end. Throws mr::Fatal for
// a line of more than kLineBytesMax.
class LineCutter {
 public:
  template <class F>
  void Add(View piece, F take) {
    for (;;) {
      const std::size_t end = piece.find('\n');
      if (end == View::npos) break;
      if (rest_.empty()) {
        take(piece.substr(0, end));
      } else {
        rest_.append(piece.substr(0, end));
        take(View(rest_));
        rest_.clear();
      }
      piece.remove_prefix(end + 1);
    }
    rest_.append(piece);
    if (rest_.size() > kLineBytesMax) throw mr::Fatal("a command writes a line of more than 1 GiB");
  }
  // The last line may lack its line end.
  template <class F>
  void End(F take) {
    if (!rest_.empty()) take(View(rest_));
    rest_.clear();
  }

 private:
  std::string rest_;
};

// The size of the line's first `count` fields, with the separators between them. The whole line if
// it has no more fields.
inline std::size_t FieldsSize(View line, std::uint32_t count, char separator) {
  std::size_t end = 0;
  for (; count > 0; --count) {
    end = line.find(separator, end);
    if (end == View::npos) return line.size();
    if (count > 1) ++end;
  }
  return end;
}

struct KeyValue {
  View key, value;
};
// Without a separator behind the key, the whole line is the key.
inline KeyValue CutKey(View line, std::uint32_t key_fields, char separator) {
  const std::size_t size = FieldsSize(line, key_fields, separator);
  return {line.substr(0, size), size < line.size() ? line.substr(size + 1) : View()};
}

}  // namespace streaming
