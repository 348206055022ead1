// Adds the integers of plain pairs by key, for Sum, Count and Unique.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "key_head.hpp"
#include "key_index.hpp"
#include "plain_pairs.hpp"

namespace python {

// Values of different shapes stay apart, so that the reduce refuses them. No total can overflow:
// that would take 2^67 values.
class SumTable {
 public:
  void Add(const PlainPairs& pairs) {
    FindNames(pairs);
    index_.Prepare(names_, [this](std::uint32_t entry) {
      return entries_.data() + (entry == KeyIndex::kFree ? 0 : entry);
    });
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      const Object& value = pairs.value(i);
      if (value.type != Object::kSequence) {
        FindOrAdd(pairs, i, kNoTuple).total += value.value;
        continue;
      }
      std::size_t total = FindOrAdd(pairs, i, value.size).first_total;
      for (const Object& part : pairs.PartsOf(value)) totals_[total++] += part.value;
    }
  }

  // The limit is the same on all workers, so that a repeated task writes the same records.
  bool IsFull() const {
    return keys_.size() + totals_.size() * sizeof(Int128) + entries_.size() * kEntryBytes >
           kBytesMax;
  }

  // Calls emit(sorted key, KEY TAB TOTAL in JSON) in the order of arrival, and empties the table.
  template <class Emit>
  void Drain(Emit emit) {
    if (entries_.empty()) return;
    std::string text;
    for (const Entry& entry : entries_) {
      const std::size_t sorted = entry.keys + entry.name_size - entry.HeadSize();
      const bool is_tuple = entry.width != kNoTuple;
      text.assign(keys_, sorted + entry.sorted_size, entry.json_size) += '\t';
      const std::span<const Int128> totals(
          is_tuple ? totals_.data() + entry.first_total : &entry.total, is_tuple ? entry.width : 1);
      AppendIntegers(is_tuple, totals, std::identity(), text);
      emit(std::string_view(keys_).substr(sorted, entry.sorted_size), text);
    }
    *this = {};
  }

 private:
  // A key's name is the bytes that identify it: the raw bytes of a text, which saves encoding it
  // for each pair, and the sortable encoding of any other key.
  struct Name {
    Head head;
    std::size_t begin;  // in the message, or in sorted_
    std::uint32_t size, hash;
  };
  struct alignas(64) Entry {
    std::size_t HeadSize() const { return std::min<std::size_t>(name_size, sizeof head); }

    Head head;
    Int128 total;  // unless the values are tuples
    std::uint32_t name_size, width;
    bool is_text;
    std::uint32_t first_total;  // of a tuple, in totals_
    std::size_t keys;  // in keys_: the rest of the name, the sorted key, and the key as JSON
    std::uint32_t sorted_size, json_size;
  };
  static constexpr std::uint32_t kNoTuple = ~std::uint32_t{0};
  static constexpr std::size_t kEntryBytes = sizeof(Entry) + KeyIndex::BytesPerKey();
  static constexpr std::size_t kBytesMax = 32 << 20;  // the vectors may take twice as much

  void FindNames(const PlainPairs& pairs) {
    names_.resize(pairs.size());
    sorted_.clear();
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      const Object& key = pairs.key(i);
      const bool is_text = key.type == Object::kText;
      const std::size_t begin = is_text ? key.value : sorted_.size();
      if (!is_text) pairs.AppendSortedKey(key, sorted_);
      const std::string_view onwards = (is_text ? pairs.data() : sorted_).substr(begin);
      const std::string_view text = is_text ? onwards.substr(0, key.size) : onwards;
      const Head head = HeadOf(text, onwards.size());
      names_[i] = {head, begin, static_cast<std::uint32_t>(text.size()),
                   HashOf(head, RestOf(text))};
    }
  }

  [[gnu::always_inline]] Entry& FindOrAdd(const PlainPairs& pairs, std::size_t pair,
                                          std::uint32_t width) {
    const Object& key = pairs.key(pair);
    const bool is_text = key.type == Object::kText;
    const Name& name = names_[pair];
    const std::string_view rest =
        RestOf({(is_text ? pairs.data() : sorted_).data() + name.begin, name.size});
    const auto is_key = [&](std::uint32_t number) {
      const Entry& entry = entries_[number];
      return entry.head[0] == name.head[0] && entry.head[1] == name.head[1] &&
             entry.name_size == name.size && entry.is_text == is_text && entry.width == width &&
             rest == std::string_view(keys_.data() + entry.keys, rest.size());
    };
    const auto add = [&] { AddEntry(pairs, key, name, rest, width); };
    const std::uint32_t number = index_.FindOrAdd(name.hash, is_key, add);
    return entries_[number];
  }

  void AddEntry(const PlainPairs& pairs, const Object& key, const Name& name, std::string_view rest,
                std::uint32_t width) {
    Entry& entry = entries_.emplace_back();
    entry.head = name.head;
    entry.name_size = name.size;
    entry.width = width;
    entry.is_text = key.type == Object::kText;
    entry.first_total = totals_.size();
    totals_.resize(totals_.size() + (width == kNoTuple ? 0 : width));
    entry.keys = keys_.size();
    const std::size_t sorted = keys_.append(rest).size();
    pairs.AppendSortedKey(key, keys_);
    entry.sorted_size = keys_.size() - sorted;
    pairs.AppendJsonKey(key, keys_);
    entry.json_size = keys_.size() - sorted - entry.sorted_size;
  }

  KeyIndex index_;  // of entries_
  std::vector<Entry> entries_;
  std::vector<Int128> totals_;
  std::string keys_;
  std::vector<Name> names_;  // of the current batch
  std::string sorted_;       // the batch's keys that are not text, encoded
};

}  // namespace python
