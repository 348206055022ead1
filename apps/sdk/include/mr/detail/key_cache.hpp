// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Caches the FoldTable entries of recent keys, so that they need not be encoded or hashed again.
//
// The cache compares a key's numbers by value, and only the address and size of its text. So it
// takes text only from the dictionaries of the input, whose bytes do not change. Hits depend on
// addresses, and must therefore have no effect on what the table writes.
#pragma once

#include <cstdlib>

#include <mr/key_parts.hpp>
#include <mr/order.hpp>

namespace mr::detail {

inline constexpr std::size_t kCachedKeyWordsMax = 8;

// The number of words that identify a key of type T; above kCachedKeyWordsMax if T is uncacheable.
template <class T>
consteval std::size_t IdentityWords();
template <class... T>
consteval std::size_t IdentityWordsOfParts(const std::tuple<T...>*) {
  return (0 + ... + IdentityWords<T>());
}
template <class T>
consteval std::size_t IdentityWords() {
  if constexpr (!kStandardCodec<T>) {
    return kCachedKeyWordsMax + 1;
  } else if constexpr (Text<T>) {
    return 2;
  } else if constexpr (Optional<T>) {
    return 1 + IdentityWords<Element<T>>();
  } else if constexpr (!std::is_void_v<Parts<T>>) {
    return IdentityWordsOfParts(static_cast<const Parts<T>*>(nullptr));
  } else {
    const bool is_number =
        std::is_arithmetic_v<T> || std::is_enum_v<T> || std::is_same_v<T, None> || ParsedValue<T>;
    return is_number && sizeof(T) <= 8 ? 1 : kCachedKeyWordsMax + 1;
  }
}

// Writes the key's identity words to the zeroed `to`, and calls see(text) for each text in the key.
template <class T, class A, class See>
[[gnu::always_inline]] inline void WriteIdentity(const A& key, std::uint64_t* to, See see) {
  if constexpr (Text<T>) {
    to[0] = reinterpret_cast<std::uintptr_t>(key.data());
    to[1] = key.size();
    see(View(key));
  } else if constexpr (Optional<T>) {
    to[0] = key.has_value();
    if (key) WriteIdentity<Element<T>>(*key, to + 1, see);
  } else if constexpr (Fields<T>) {
    WriteIdentity<Parts<T>>(FieldsOf(key), to, see);
  } else if constexpr (!std::is_void_v<Parts<T>>) {
    [&]<std::size_t... I>(std::index_sequence<I...>) __attribute__((always_inline)) {
      ((WriteIdentity<std::tuple_element_t<I, Parts<T>>>(std::get<I>(key), to, see),
        to += IdentityWords<std::tuple_element_t<I, Parts<T>>>()),
       ...);
    }
    (std::make_index_sequence<std::tuple_size_v<Parts<T>>>());
  } else if constexpr (!std::is_same_v<T, None>) {
    std::uint64_t bits = 0;
    std::memcpy(&bits, &key, sizeof key);
    to[0] = bits;
  }
}

// The memory of the dictionaries that map() has received in the current epoch (see mr_records).
class Dictionaries {
 public:
  // Returns true if earlier dictionaries have become invalid. `in` is null after the last input.
  bool Enter(const mr_records* in) {
    const bool has_epoch = in != nullptr && in->size > offsetof(mr_records, dictionary_epoch);
    const std::uint64_t before = std::exchange(epoch_, has_epoch ? in->dictionary_epoch : 0);
    count_ = 0;
    for (std::int64_t i = 0; epoch_ != 0 && i < in->batch->n_children; ++i) {
      const ArrowArray* const texts = in->batch->children[i]->dictionary;
      if (texts == nullptr || count_ == kCountMax) continue;
      const auto* const offsets = static_cast<const std::uint32_t*>(texts->buffers[1]);
      all_[count_++] = {static_cast<const char*>(texts->buffers[2]), offsets[texts->length]};
    }
    return before != epoch_ && std::exchange(is_used_, false);
  }
  // Whether `text` is empty or lies within a dictionary.
  bool Use(View text) {
    for (std::size_t i = 0; i < count_; ++i) {
      const std::size_t offset = reinterpret_cast<std::uintptr_t>(text.data()) -
                                 reinterpret_cast<std::uintptr_t>(all_[i].data());
      if (offset <= all_[i].size() && text.size() <= all_[i].size() - offset)
        return is_used_ = true;
    }
    return text.empty();
  }

 private:
  static constexpr std::size_t kCountMax = 16;

  View all_[kCountMax];
  std::size_t count_ = 0;
  std::uint64_t epoch_ = 0;
  bool is_used_ = false;
};

// A direct-mapped cache, which pauses while it has few hits.
template <class K>
class KeyCache {
 public:
  static constexpr bool kTakesKeys = IdentityWords<K>() - 1 < kCachedKeyWordsMax;
  static constexpr std::size_t kWords = kTakesKeys ? IdentityWords<K>() : 1;

  struct Slot {
    std::uint64_t identity[kWords];
    std::uint32_t entry;
    std::uint32_t key_size;  // when it is encoded
  };

  KeyCache() = default;
  KeyCache(const KeyCache&) = delete;
  KeyCache& operator=(const KeyCache&) = delete;
  ~KeyCache() { Release(); }

  static std::size_t BytesWithin(std::size_t budget_bytes) {
    if (!kTakesKeys) return 0;
    return std::bit_floor(std::min(budget_bytes / 4 / sizeof(Slot), kSlotsMax)) * sizeof(Slot);
  }
  bool is_active() const { return active_ != nullptr; }

  // Sets `slot` to the slot that the key maps to, and returns true on a hit.
  [[gnu::always_inline]] bool Find(const Arg<K>& key, Slot*& slot) const {
    std::uint64_t identity[kWords] = {};
    WriteIdentity<K>(key, identity, [](View) {});
    std::uint64_t hash = 0, differences = 0;
#pragma GCC unroll 8
    for (std::size_t i = 0; i < kWords; ++i) hash += identity[i] * kFactors[i];
    slot = active_ + (hash >> kShift & mask_);
#pragma GCC unroll 8
    for (std::size_t i = 0; i < kWords; ++i) differences |= slot->identity[i] ^ identity[i];
    return differences == 0;
  }
  // Gives the slot from Find() to the key, unless its text may change.
  [[gnu::always_inline]] void Offer(const Arg<K>& key, Slot& slot, std::size_t entry,
                                    std::size_t key_size) {
    Slot next{{}, static_cast<std::uint32_t>(entry), static_cast<std::uint32_t>(key_size)};
    bool is_stable = true;
    WriteIdentity<K>(key, next.identity, [&](View text) { is_stable &= dictionaries_.Use(text); });
    if (!is_stable) return;
    slot = next;
    is_empty_ = false;
  }

  void Enter(const mr_records* in) {
    if (dictionaries_.Enter(in)) Clear();
  }
  // Pauses or resumes the cache, depending on the recent hit rate.
  void Adapt(std::size_t records, std::size_t misses, std::size_t budget_bytes) {
    if (is_active()) {
      credit_ += static_cast<std::ptrdiff_t>(records - kCostOfMiss * misses);
      credit_ = credit_ < 0 ? -kPausedRecords : std::min(credit_, kCreditMax);
      if (is_empty_ && misses == records) credit_ = -kPausedRecords / 64;  // no text is stable
      if (credit_ < 0) Pause();
    } else if (credit_ < 0) {
      credit_ += static_cast<std::ptrdiff_t>(records);
      if (credit_ >= 0) credit_ = kCreditMax;
    } else if (kTakesKeys) {
      Resume(budget_bytes);
    }
  }
  void Pause() { active_ = nullptr; }
  [[gnu::noinline]] void Clear() {
    if (std::exchange(is_empty_, true)) return;
    std::memset(slots_, 0, (mask_ + 1) * sizeof(Slot));
    MarkFirstSlotFree();
  }
  void Release() {
    std::free(slots_);
    active_ = slots_ = nullptr;
    is_empty_ = true;
  }

 private:
  static constexpr int kShift = 49;
  static constexpr std::size_t kSlotsMax = std::size_t{1} << (64 - kShift);
  static constexpr std::uint64_t kFactors[kCachedKeyWordsMax] = {
      0x9e3779b97f4a7c15, 0x6a09e667f3bcc909, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b,
      0xa54ff53a5f1d36f1, 0x510e527fade682d1, 0x9b05688c2b3e6c1f, 0x1f83d9abfb41bd6b};
  static constexpr std::size_t kCostOfMiss = 3;
  static constexpr std::ptrdiff_t kCreditMax = kSlotsMax;
  static constexpr std::ptrdiff_t kPausedRecords = 16 * kCreditMax;

  [[gnu::noinline]] void Resume(std::size_t budget_bytes) {
    if (slots_ == nullptr) {
      mask_ = BytesWithin(budget_bytes) / sizeof(Slot) - 1;
      slots_ = static_cast<Slot*>(std::calloc(mask_ + 1, sizeof(Slot)));
      if (slots_ != nullptr) MarkFirstSlotFree();
    }
    active_ = slots_;
  }
  // A slot is free if its identity hashes to another slot. The all-zero identity hashes to slot 0.
  void MarkFirstSlotFree() {
    static_assert((kFactors[0] >> kShift) % 2 == 1);
    slots_[0].identity[0] = 1;
  }

  Slot* active_ = nullptr;  // slots_, or null during a pause
  std::size_t mask_ = 0;
  Slot* slots_ = nullptr;
  bool is_empty_ = true;
  std::ptrdiff_t credit_ = -256;  // negative during a pause; a tiny task needs no cache
  Dictionaries dictionaries_;
};

}  // namespace mr::detail
