// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Folds structs of numbers before they are encoded, for as long as a map emits only a few short
// keys. Once drained, the cache stays closed, so each key's values are folded strictly in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <tuple>
#include <type_traits>

#include <mr/codec.hpp>

namespace mr::detail {

template <class P>
inline constexpr bool kOnlyNumbers = false;
template <class... T>
inline constexpr bool kOnlyNumbers<std::tuple<T...>> = (std::is_arithmetic_v<T> && ...);

// A copy of such a value refers to nothing, and its encoding has a fixed size.
template <class V>
concept CachedValue = Fields<V> && kStandardCodec<V> && kOnlyNumbers<Parts<V>> &&
                      std::is_trivially_copyable_v<V> && sizeof(V) <= 128;

template <class V>
class FoldCache {
 public:
  // An encoded key, then zeros, and the key's size plus 1 in the last byte. All zeros: no key.
  struct Key {
    static constexpr std::size_t kBytesMax = 23;
    char* data() { return reinterpret_cast<char*>(words); }
    void set_size(std::size_t size) { data()[kBytesMax] = static_cast<char>(size + 1); }
    std::size_t size() { return static_cast<std::size_t>(data()[kBytesMax] - 1); }
    std::uint64_t words[3] = {};
  };

  template <class Fold>
  explicit FoldCache(std::type_identity<Fold>) : step_(Step<Fold>) {}

  bool is_open() const { return is_open_; }

  // Returns false if the record is not taken. The caller must call Drain() before it writes it.
  [[gnu::always_inline]] bool Add(Key& key, const V& value) {
    const std::uint64_t* const words = key.words;
    const std::uint64_t hash = (words[0] + words[1] * 0xbf58476d1ce4e5b9 + words[2]) * kSpread;
    for (std::size_t at = hash >> (64 - kSlotBits);; at = (at + 1) % kSlots) {
      Slot& slot = slots_[at];
      const std::uint64_t* const held = slot.key.words;
      if (((held[0] ^ words[0]) | (held[1] ^ words[1]) | (held[2] ^ words[2])) == 0) [[likely]] {
        if (!step_(slot.value, value)) return false;
        ++slot.folded;
        return true;
      }
      if (held[2] != 0) continue;
      if (count_ == kKeysMax) return false;
      slot = {key, 0, value};
      used_[count_++] = &slot;
      return true;
    }
  }

  // Calls write(encoded key, value, number of records that were folded into it) for each key.
  template <class Write>
  void Drain(Write write) {
    is_open_ = false;
    while (count_ > 0) {
      Slot& slot = *used_[--count_];
      write(View(slot.key.data(), slot.key.size()), slot.value, slot.folded);
    }
  }

 private:
  static constexpr int kSlotBits = 8;
  static constexpr std::size_t kSlots = 1u << kSlotBits, kKeysMax = kSlots / 4;
  static constexpr std::uint64_t kSpread = 0x9e3779b97f4a7c15;

  struct Slot {
    Key key;
    std::uint64_t folded;
    V value;
  };

  // An exception here would blame the current record. The combiner will meet it again.
  template <class Fold>
  static bool Step(V& sum, const V& value) {
    try {
      V next = sum;
      Fold::step(next, value);
      sum = next;
      return true;
    } catch (...) {
      return false;
    }
  }

  bool (*const step_)(V&, const V&);
  bool is_open_ = true;
  std::size_t count_ = 0;
  Slot* used_[kKeysMax] = {};
  Slot slots_[kSlots] = {};
};

}  // namespace mr::detail
