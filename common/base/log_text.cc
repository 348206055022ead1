#include "common/base/log_text.h"

#include <algorithm>

namespace mr {

uint64_t CountLines(std::string_view text) {
  uint64_t count = 0;
  for (size_t end = text.find('\n'); end != text.npos; end = text.find('\n', end + 1)) ++count;
  return count;
}

std::string_view LastLines(std::string_view text, size_t count) {
  size_t begin = text.size() - (text.ends_with('\n') ? 1 : 0);
  while (begin > 0 && (text[begin - 1] != '\n' || --count > 0)) --begin;
  return text.substr(begin);
}

void LogText::Part::DropFront(size_t count) {
  line += CountLines(text().substr(0, count));
  offset += count;
  dropped += count;
  if (dropped <= bytes.size() / 4) return;
  std::string(text()).swap(bytes);  // also releases the memory
  dropped = 0;
}

// Starts at the beginning of a line, if one begins in the last `max` bytes.
void LogText::Part::KeepEnd(size_t max) {
  if (text().size() <= max) return;
  const size_t excess = text().size() - max;
  const size_t line_end = text().find('\n', excess - 1);
  const bool line_begins = line_end != std::string_view::npos && line_end + 1 < text().size();
  DropFront(line_begins ? line_end + 1 : excess);
}

void LogText::Append(Piece piece) {
  if (piece.offset < end_) {
    piece.text.remove_prefix(std::min<uint64_t>(end_ - piece.offset, piece.text.size()));
    piece.offset = end_;
    piece.line = end_line_;
  }
  if (piece.offset > end_) tail_ = {piece.offset, piece.line, {}, 0};
  end_ = piece.offset + piece.text.size();
  end_line_ = piece.line + CountLines(piece.text);
  if (tail_.text().empty() && head_.end() == piece.offset && piece.offset < bounds_.head_bytes) {
    const std::string_view first = piece.text.substr(0, bounds_.head_bytes - piece.offset);
    head_.bytes += first;
    piece.offset += first.size();
    piece.line += CountLines(first);
    piece.text.remove_prefix(first.size());
  }
  if (tail_.text().empty()) tail_ = {piece.offset, piece.line, {}, 0};
  tail_.bytes += piece.text;
  tail_.KeepEnd(bounds_.tail_bytes);
  EndHeadWithALine();
}

// If a gap follows, the head must not end with an incomplete line.
void LogText::EndHeadWithALine() {
  if (tail_.offset == head_.end()) return;
  const size_t line_end = head_.text().rfind('\n');
  if (line_end != std::string_view::npos) head_.bytes.resize(head_.dropped + line_end + 1);
}

LogText::Piece LogText::Read(uint64_t offset, size_t max) const {
  for (const Part* part : {&head_, &tail_}) {
    if (part->text().empty() || offset >= part->end()) continue;
    const size_t begin = offset - std::min(offset, part->offset);
    return {part->offset + begin, part->line + CountLines(part->text().substr(0, begin)),
            part->text().substr(begin, max)};
  }
  return {std::max(offset, end_), end_line_, {}};
}

void LogText::DropBefore(uint64_t offset) {
  for (Part* part : {&head_, &tail_}) {
    const size_t count = offset - std::min(offset, part->offset);
    part->DropFront(std::min(count, part->text().size()));
  }
}

void LogText::KeepEnd(size_t max) {
  head_.KeepEnd(max - std::min(max, tail_.text().size()));
  tail_.KeepEnd(max);
  EndHeadWithALine();
}

}  // namespace mr
