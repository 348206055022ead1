// The rule of `decontaminate`: which item of a test set does a document quote?
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cassert>
#include <cstdint>
#include <cstring>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shingles.hpp"

namespace corpus {

// Indexes each run of `run_words` words of an item, or the whole item if it is shorter. The hash of
// a run only finds candidates, whose words are then compared by their 64-bit hashes.
class TestItems {
 public:
  struct Item {
    const std::string* file = nullptr;
    std::uint64_t position = 0;
    std::optional<std::string> id;
    std::size_t begin = 0, end = 0;  // in words_
  };

  explicit TestItems(std::size_t run_words) : run_words_(run_words), shortest_(run_words) {
    static_assert(kMaxShingleWords <= 64, "a set of lengths is the bits of one word");
    assert(run_words >= 1 && run_words <= kMaxShingleWords);
    powers_[0] = 1;
    for (std::size_t i = 1; i < powers_.size(); ++i) powers_[i] = powers_[i - 1] * Shingler::kBase;
  }

  // `words`: the hashes of at least one word, 8 bytes each. Earlier items take precedence.
  void Add(std::string_view file, std::uint64_t position, std::optional<std::string_view> id,
           std::string_view words) {
    if (files_.empty() || files_.back() != file) files_.emplace_back(file);
    const std::size_t begin = words_.size(), count = words.size() / sizeof(std::uint64_t);
    words_.resize(begin + count);
    std::memcpy(&words_[begin], words.data(), count * sizeof(std::uint64_t));
    items_.push_back(
        {&files_.back(), position, std::optional<std::string>(id), begin, begin + count});
    item_bytes_ += sizeof(Item) + (id ? id->size() : 0);
    runs_ += count - std::min(count, run_words_) + 1;
    short_items_ += count < run_words_ ? 1 : 0;
    shortest_ = std::min(shortest_, count);
  }

  // The memory after Index(). The caller must stop before 2^32 words, which take 32 GiB.
  std::uint64_t bytes() const {
    return item_bytes_ + (words_.size() + ShortSlots()) * 8 + Slots() * (sizeof(Run) + 1);
  }
  bool empty() const { return items_.empty(); }

  // Call it after the last Add().
  void Index() {
    table_.resize(Slots());
    filter_.resize(Slots());
    short_lengths_.resize(ShortSlots());
    for (const Item& item : items_) {
      Restart();
      for (std::size_t i = item.begin; i < item.end; ++i) Append(words_[i]);
      const std::size_t length = std::min(window_.size(), run_words_);
      if (length < run_words_) ShortLengthsAt(0) |= std::uint64_t{1} << (length - 1);
      for (std::size_t at = 0; at + length <= window_.size(); ++at) {
        const std::uint64_t hash = HashAt(at, length);
        FilterByte(hash) |= FilterBit(hash);
        Run& run = SlotOf(hash, at, length);
        if (run.length == 0)
          run = {static_cast<std::uint32_t>(item.begin + at), TagOf(hash),
                 static_cast<std::uint16_t>(length)};
      }
    }
  }

  // Returns the item with the earliest matching run in the text, or null. If several runs begin at
  // the same word, the shortest wins.
  const Item* Find(std::string_view text) {
    Restart();
    const Item* found = nullptr;
    shingler_.ForEachWordBatch(text, [&](std::span<const std::uint64_t> words) {
      if (found != nullptr) return;
      for (const std::uint64_t word : words) Append(word);
      found = Scan(run_words_);
    });
    return found != nullptr ? found : Scan(shortest_);
  }

 private:
  struct Run {
    std::uint32_t begin = 0;  // in words_
    std::uint16_t tag = 0;
    std::uint16_t length = 0;  // 0: the slot is free
  };

  std::size_t Slots() const { return std::bit_ceil(runs_ + runs_ / 2 + 1); }
  std::size_t ShortSlots() const { return std::bit_ceil(8 * short_items_ + 1); }
  static std::uint16_t TagOf(std::uint64_t hash) { return static_cast<std::uint16_t>(hash >> 48); }
  static std::uint8_t FilterBit(std::uint64_t hash) { return 1 << (hash >> 45 & 7); }
  std::uint8_t& FilterByte(std::uint64_t hash) { return filter_[hash & (filter_.size() - 1)]; }

  void Restart() {
    window_.clear();
    prefixes_.assign(1, 0);
  }
  void Append(std::uint64_t word) {
    window_.push_back(word);
    prefixes_.push_back(prefixes_.back() * Shingler::kBase + word);
  }
  std::uint64_t HashAt(std::size_t at, std::size_t length) const {
    return MixHash(prefixes_[at + length] - prefixes_[at] * powers_[length], length);
  }
  // Bit n - 1 is set if a short item of n words may begin at `at`. That saves trying each length.
  std::uint64_t& ShortLengthsAt(std::size_t at) {
    return short_lengths_[HashAt(at, shortest_) & (short_lengths_.size() - 1)];
  }

  // The slot of the run that equals these words of the window, or else a free one.
  Run& SlotOf(std::uint64_t hash, std::size_t at, std::size_t length) {
    for (std::size_t slot = hash;; ++slot) {
      Run& run = table_[slot & (table_.size() - 1)];
      if (run.length == 0 || (run.tag == TagOf(hash) && run.length == length &&
                              std::memcmp(&words_[run.begin], &window_[at], 8 * length) == 0))
        return run;
    }
  }

  // Searches at each position that has at least `needed` words left, then drops those positions.
  const Item* Scan(std::size_t needed) {
    std::size_t at = 0;
    for (; at + needed <= window_.size(); ++at) {
      std::uint64_t lengths = std::uint64_t{1} << (run_words_ - 1);
      if (short_items_ > 0) lengths |= ShortLengthsAt(at);
      for (; lengths != 0; lengths &= lengths - 1) {
        const std::size_t length = std::countr_zero(lengths) + 1;
        if (at + length > window_.size()) break;
        const std::uint64_t hash = HashAt(at, length);
        if ((FilterByte(hash) & FilterBit(hash)) == 0) continue;
        const Run& run = SlotOf(hash, at, length);
        if (run.length != 0) return &*std::ranges::upper_bound(items_, run.begin, {}, &Item::end);
      }
    }
    window_.erase(window_.begin(), window_.begin() + static_cast<std::ptrdiff_t>(at));
    prefixes_.erase(prefixes_.begin(), prefixes_.begin() + static_cast<std::ptrdiff_t>(at));
    return nullptr;
  }

  const std::size_t run_words_;
  std::size_t shortest_;  // the number of words in the shortest run
  std::size_t runs_ = 0, short_items_ = 0, item_bytes_ = 0;
  std::array<std::uint64_t, kMaxShingleWords + 1> powers_{};
  std::deque<std::string> files_;
  std::vector<Item> items_;
  std::vector<std::uint64_t> words_;
  std::vector<Run> table_;  // with linear probing
  // A Bloom filter of the runs. Most searches end here, and it fits the cache better than table_.
  std::vector<std::uint8_t> filter_;
  std::vector<std::uint64_t> short_lengths_;

  Shingler shingler_{1, false};
  // Words of the current text. prefixes_[i] is the polynomial of the words before window_[i].
  std::vector<std::uint64_t> window_, prefixes_;
};

}  // namespace corpus
