// Groups the values of plain keys for a job's combine(), and returns them in marshal's format. In
// the child, they would be many small objects that have left the cache when combine() reads them.
#pragma once

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "key_index.hpp"
#include "marshal.hpp"

namespace python {

// Values are appended to one log, and are moved to their groups when the first piece is taken.
class GroupTable {
 public:
  // Takes a marshalled list [KEY, VALUE, KEY, VALUE, …] of scalars and flat tuples. Returns false,
  // and takes no pair, if it is anything else. Keys are equal if their types and contents are, so
  // the child sends no key with a float or a boolean.
  bool Add(std::string_view data) {
    const std::optional<Object> list = reader_.Read(data);
    if (!list || list->type != Object::kSequence || list->size % 2 != 0) return false;
    const std::span<const Object> items = reader_.ItemsOf(*list);
    EncodeKeys(items);
    index_.Prepare(names_, [this](std::uint32_t group) {
      return keys_.data() + (group == KeyIndex::kFree ? 0 : groups_[group].key_begin);
    });
    for (std::size_t i = 0; i < names_.size(); ++i) {
      const Object& value = items[2 * i + 1];
      const std::uint32_t index = FindOrAdd(names_[i]);
      const std::string_view bytes = reader_.Copy(value, kMarshalList);
      const auto size = static_cast<std::uint32_t>(bytes.size());
      values_ += bytes;
      log_.push_back({index, size});
      ++groups_[index].count;
      groups_[index].bytes += size;
      estimate_bytes_ += kValueBytes;
      if (value.type == Object::kSequence) {
        estimate_bytes_ += kListBytes + kValueBytes * value.size;
        has_tuples_ = true;
      }
    }
    return true;
  }

  // If most keys repeat, and values need no copy, the child's own dict is faster than this table.
  bool IsWorthwhile() const {
    return has_tuples_ || log_.size() < kSamplePairs ||
           log_.size() <= kValuesPerKeyMax * groups_.size();
  }

  // The limit is the same on all workers, so that a repeated task writes the same records.
  bool IsFull() const { return estimate_bytes_ > kEstimateBytesMax; }

  // Returns the next groups, in the order of their first pairs, as the marshalled list
  // [KEY, [VALUE, …], …], which is valid until the next call. After the last group, it returns an
  // empty list, and the table is empty. Add() must not be called in between.
  std::string_view TakePiece() {
    if (!groups_.empty()) MakePieces();
    if (next_piece_ + 1 < piece_begins_.size()) {
      const std::size_t begin = piece_begins_[next_piece_++];
      return std::string_view(pieces_).substr(begin, piece_begins_[next_piece_] - begin);
    }
    std::string().swap(pieces_);
    return {"[\0\0\0\0", kMarshalHeadBytes};
  }

 private:
  struct Name {
    std::uint32_t begin, size, hash;  // of a marshalled key in batch_keys_
  };
  struct Group {
    std::uint32_t key_begin, key_size;  // in keys_
    std::uint32_t count, bytes;         // of its values
  };
  struct Value {
    std::uint32_t group, size;
  };

  // The objects of a piece fit into the processor's cache, unless it has a large group.
  static constexpr std::size_t kPieceBytes = 16 << 10;
  static constexpr std::size_t kSamplePairs = 4096, kValuesPerKeyMax = 8;
  // The child must be able to hold all groups as Python objects, so the budget counts objects, with
  // the sizes that _task/_shuffle.py assumes. The table itself needs about half as much at most.
  static constexpr std::size_t kEstimateBytesMax = 64 << 20;
  static constexpr std::size_t kKeyBytes = 400, kKeyCopies = 3, kValueBytes = 32, kListBytes = 64;

  void EncodeKeys(std::span<const Object> items) {
    names_.clear();
    batch_keys_.clear();
    for (std::size_t i = 0; i < items.size(); i += 2) {
      const std::size_t begin = batch_keys_.size();
      const std::string_view key = reader_.Copy(items[i], kMarshalTuple);
      batch_keys_ += key;
      names_.push_back({static_cast<std::uint32_t>(begin), static_cast<std::uint32_t>(key.size()),
                        static_cast<std::uint32_t>(std::hash<std::string_view>()(key))});
    }
  }

  std::string_view KeyOf(const Group& group) const {
    return {keys_.data() + group.key_begin, group.key_size};
  }

  [[gnu::always_inline]] std::uint32_t FindOrAdd(const Name& name) {
    const std::string_view key(batch_keys_.data() + name.begin, name.size);
    const auto is_key = [&](std::uint32_t group) { return KeyOf(groups_[group]) == key; };
    return index_.FindOrAdd(name.hash, is_key, [&] {
      groups_.push_back({static_cast<std::uint32_t>(keys_.size()), name.size, 0, 0});
      keys_ += key;
      estimate_bytes_ += kKeyBytes + kKeyCopies * key.size();
    });
  }

  // A counting sort. Afterwards, only the pieces take memory.
  void MakePieces() {
    GroupTable old;
    std::swap(old, *this);
    std::vector<std::size_t> cursors;  // for each group, where its next value belongs
    cursors.reserve(old.groups_.size());
    pieces_.reserve(old.keys_.size() + old.values_.size() +
                    2 * kMarshalHeadBytes * old.groups_.size());
    for (std::span<const Group> rest = old.groups_; !rest.empty();) {
      std::size_t count = 0;
      for (std::size_t bytes = 0; count < rest.size() && bytes < kPieceBytes; ++count)
        bytes += rest[count].key_size + rest[count].bytes;
      piece_begins_.push_back(pieces_.size());
      AppendMarshalHead(kMarshalList, 2 * count, pieces_);
      for (const Group& group : rest.first(count)) {
        pieces_ += old.KeyOf(group);
        AppendMarshalHead(kMarshalList, group.count, pieces_);
        cursors.push_back(pieces_.size());
        pieces_.append(group.bytes, '\0');
      }
      rest = rest.subspan(count);
    }
    piece_begins_.push_back(pieces_.size());
    std::size_t begin = 0;
    for (const Value& value : old.log_) {
      old.values_.copy(pieces_.data() + cursors[value.group], value.size, begin);
      cursors[value.group] += value.size;
      begin += value.size;
    }
    assert(begin == old.values_.size());
  }

  KeyIndex index_;  // of groups_
  std::vector<Group> groups_;
  std::string keys_;
  std::vector<Value> log_;  // in the order of arrival
  std::string values_;      // the bytes of log_
  std::size_t estimate_bytes_ = 0;
  bool has_tuples_ = false;  // among the values

  MarshalReader reader_;
  std::vector<Name> names_;  // of the current batch
  std::string batch_keys_;

  std::string pieces_;
  std::vector<std::size_t> piece_begins_;  // in pieces_; the last is its end
  std::size_t next_piece_ = 0;
};

}  // namespace python
