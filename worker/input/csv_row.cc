#include "worker/input/csv_row.h"

#include <algorithm>

namespace mr::worker {

std::optional<size_t> CsvRowEnd::Find(std::string_view text, bool is_all) {
  while (at_ < text.size()) {
    const char c = text[at_];
    switch (place_) {
      case Place::kFieldBegin:
        field_begin_ = at_;
        place_ = c == '"' ? Place::kQuoted : Place::kPlain;
        if (c == '"') ++at_;
        break;
      case Place::kPlain:
        if (c == '\n') return at_;
        if (c == ',') place_ = Place::kFieldBegin;
        ++at_;
        break;
      case Place::kQuoted:
        at_ = std::min(text.find('"', at_), text.size());
        if (at_ == text.size()) break;
        place_ = Place::kBehindQuote;
        ++at_;
        break;
      case Place::kBehindQuote: {
        const bool is_return = c == '\r';
        if (is_return && at_ + 1 == text.size())
          return is_all ? std::optional(text.size()) : std::nullopt;
        if (c == '\n' || (is_return && text[at_ + 1] == '\n')) return at_ + (is_return ? 1 : 0);
        if (c != '"' && c != ',') {
          MarkDamaged(text, at_);
          break;
        }
        place_ = c == '"' ? Place::kQuoted : Place::kFieldBegin;  // "" is a quote within the field
        ++at_;
        break;
      }
      case Place::kLastLine:
        at_ = std::min(text.find('\n', at_), text.size());
        if (at_ < text.size()) return at_;
        break;
      case Place::kTorn:
        return std::nullopt;
    }
  }
  if (is_all && in_quotes()) {
    MarkDamaged(text, text.size());
    return Find(text, is_all);
  }
  return is_all ? std::optional(text.size()) : std::nullopt;
}

// `end`: the position where the field turned out to be damaged.
void CsvRowEnd::MarkDamaged(std::string_view text, size_t end) {
  const size_t newline = text.find('\n', field_begin_);
  const bool has_more_lines = newline != std::string_view::npos && newline + 1 < end;
  place_ = has_more_lines ? Place::kTorn : Place::kLastLine;
  at_ = field_begin_;
}

}  // namespace mr::worker
