// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Folds the records of a map before they are encoded, into one typed state for each key.
//
// The table grows while that finds more equal keys, up to the budget in mr_sink.may_fold. Then it
// evicts all states to the host and starts again. The values of a key always keep their order, and
// all decisions depend only on the records and the budget.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <new>

#include <mr/detail/key_table.hpp>
#include <mr/emit.hpp>
#include <mr/task.hpp>

namespace mr::detail {

// Within this scope, the host attributes a crash to the combiner. Otherwise, it would blame the
// current record, and --skip-bad-records would skip that record.
class CombinePhase {
 public:
  CombinePhase() : where_(current_task != nullptr ? current_task->abi()->where : &saved_) {
    saved_ = *where_;
    where_->phase = MR_PHASE_COMBINE;
    where_->record_no = MR_UNSET;  // record_data is a key
  }
  CombinePhase(const CombinePhase&) = delete;
  CombinePhase& operator=(const CombinePhase&) = delete;
  ~CombinePhase() { *where_ = saved_; }

  void ShowKey(View key) const {
    where_->record_data = key.data();
    where_->record_size = key.size();
    __atomic_signal_fence(__ATOMIC_SEQ_CST);
  }

 private:
  mr_where saved_{};
  mr_where* const where_;
};

// State stands for one or more consecutive values of a key. Its members:
//   Value            the type of these values
//   State(value)     the state of one value
//   Add(value)       adds the next one, or changes nothing and returns false
//   kRunsUserCode    whether Add() may crash, and false from it means an error
//   Write(put)       calls put(x) with the value of each record that replaces the values
//   SentBytes(value) the size of the value in a record that is not folded
//   kDefersFolding   optional: a key must repeat several times before the table saves a record
template <class K, class State>
class FoldTable : public FoldQueue<K, typename State::Value> {
  using Value = typename State::Value;
  using Queue = FoldQueue<K, Value>;
  using Queue::records_to_bypass_;

 public:
  FoldTable()
      : Queue(
            [](Queue& queue, mr_sink* sink) { static_cast<FoldTable&>(queue).FoldQueued(sink); }) {}
  ~FoldTable() { std::free(own_memory_); }

  // Makes `emit` pass its records to this table, if the host's `sink` allows that. Call it for each
  // `input` of map(), and with null for finish().
  void Attach(Emit<K, Value>& emit, mr_sink* sink, const mr_records* input) {
    if (!MayFold(sink)) return;
    this->cache_.Enter(input);
    if (!std::exchange(is_open_, true)) Open(sink);
    emit.UseQueue(*this, sink);
  }
  // Writes all records that are left, and frees the memory.
  void Drain(mr_sink* sink) {
    if (!is_open_) return;
    FoldQueued(sink);
    Evict(sink);
    std::free(std::exchange(own_memory_, nullptr));
    this->cache_.Release();
  }

 private:
  static constexpr std::size_t kBudgetBytesMin = 128 << 10;  // older hosts give no budget
  static constexpr std::size_t kBudgetBytesMax = 1 << 30;
  static constexpr std::size_t kCachedBytes = 1 << 20;  // a table always grows to this size
  // If fewer than one in kFewHits records were folded, the next records bypass the table.
  static constexpr std::size_t kFewHits = 8;
  static constexpr std::size_t kBypassedPerTried = 32;
  // They also do if more than one in kFewHits hits restarts its state, as with wide sums.
  static constexpr std::size_t kRestartsJudged = 256;
  static constexpr std::size_t kAwaitedRecordsMax = 8 << 20;
  static constexpr std::size_t kPatience = requires { State::kDefersFolding; } ? 8 : 1;

  static bool MayFold(const mr_sink* sink) {
    return sink->size > offsetof(mr_sink, may_fold) && sink->may_fold != 0;
  }

  static std::size_t BudgetOf(const mr_sink* sink) {
    return std::clamp<std::size_t>(sink->may_fold, kBudgetBytesMin, kBudgetBytesMax);
  }

  // The host's memory has huge pages, which earlier tasks have already touched.
  [[gnu::noinline, gnu::cold]] void Open(mr_sink* sink) {
    const std::size_t bytes = BudgetOf(sink) - KeyCache<K>::BytesWithin(BudgetOf(sink));
    const bool may_lend = sink->size > offsetof(mr_sink, fold_memory) && sink->may_fold >= bytes;
    void* memory = may_lend ? sink->fold_memory : nullptr;
    if (memory == nullptr) memory = own_memory_ = std::malloc(bytes);
    table_.Open(static_cast<char*>(memory), memory != nullptr ? bytes : 0);
    KeepRoom(sink);
  }

  [[gnu::noinline]] void FoldQueued(mr_sink* sink) {
    const auto [count, lookups, key_bytes] = this->TakeAll();
    if (count == 0) return;
    std::size_t value_bytes = 0;
    for (std::size_t i = 0; i < count; ++i) value_bytes += State::SentBytes(this->values_[i]);
    // Write() subtracts the records that remain.
    sink->folded_records += count;
    sink->folded_bytes += key_bytes + value_bytes;
    if (lookups > 0) LookUp(lookups, count);
    this->cache_.Adapt(count, lookups, BudgetOf(sink));
    if (const std::size_t done = FoldAll(count, sink); done < count) GiveUp(done, count, sink);
    if (restarts_ > kRestartsJudged && restarts_ > (records_ - table_.count()) / kFewHits) {
      records_to_bypass_ = kBypassedPerTried * records_;
      Evict(sink);
    }
    KeepRoom(sink);
  }

  // Resolves each record's entry. The first record of a new key creates the state and gets entry 0.
  [[gnu::noinline]] void LookUp(std::size_t lookups, std::size_t count) {
    std::uint32_t hashes[Queue::kRecordsMax + 1], found[Queue::kRecordsMax + 1];
    for (std::size_t i = 1; i <= lookups; ++i) {
      hashes[i] = table_.HashOf(this->lookups_[i].key());
      table_.PrefetchSlot(hashes[i]);
    }
    for (std::size_t i = 1; i <= lookups; ++i)
      found[i] = table_.Guess(this->lookups_[i].key(), hashes[i]);
    for (std::size_t i = 1; i <= lookups; ++i) {
      const auto& lookup = this->lookups_[i];
      std::uint32_t entry = found[i];
      if (entry == 0 || !table_.HasKey(entry, lookup.key())) [[unlikely]] {
        entry = found[i] = table_.Find(lookup.key(), hashes[i]);
        if (entry == 0) {
          found[i] = static_cast<std::uint32_t>(table_.end());
          new (table_.Insert(lookup.key(), hashes[i])) State(this->values_[lookup.record]);
        }
      }
      this->entries_[lookup.record] = entry;
      if (lookup.slot != nullptr && lookup.slot->entry == i) lookup.slot->entry = found[i];
    }
    if (lookups == count) return;
    // Records that hit the cache may still hold a lookup number instead of an entry.
    found[0] = 0;
    for (std::size_t i = 0; i < count; ++i) {
      const std::uint32_t lookup = this->entries_[i] & -std::uint32_t{this->entries_[i] <= lookups};
      this->entries_[i] += found[lookup] - lookup;
    }
  }

  // Returns the number of records before the first error.
  std::size_t FoldAll(std::size_t count, mr_sink* sink) {
    [[maybe_unused]] const std::conditional_t<State::kRunsUserCode, CombinePhase, None> phase{};
    char* const states = static_cast<char*>(table_.state_at(0));
    if (table_.bytes() > kCachedBytes / 2) {
      // Just after an eviction, even the older half is recent.
      const std::size_t old_end = table_.end() > kCachedBytes / 8 ? table_.end() / 2 : 0;
      std::size_t old_hits = 0;
      for (std::size_t i = 0; i < count; ++i) {
        __builtin_prefetch(states + this->entries_[i]);
        old_hits += this->entries_[i] - 1 < old_end;
      }
      old_hits_ += old_hits;
    }
    records_ += count;
    for (std::size_t i = 0; i < count; ++i) {
      const std::uint32_t entry = this->entries_[i];
      if (entry == 0) [[unlikely]]
        continue;
      State& state = *reinterpret_cast<State*>(states + entry);
      if constexpr (State::kRunsUserCode) phase.ShowKey(table_.key_at(entry));
      if (!state.Add(this->values_[i])) [[unlikely]] {
        if (State::kRunsUserCode) return i;
        ++restarts_;
        Write(table_.key_at(entry), state, sink);
        new (&state) State(this->values_[i]);
      }
    }
    return count;
  }

  // Stops folding. The combiner gets the state and the refused value unchanged, so it fails too.
  [[gnu::cold]] void GiveUp(std::size_t refused, std::size_t count, mr_sink* sink) {
    records_to_bypass_ = SIZE_MAX;
    Evict(sink);
    for (std::size_t i = refused; i < count; ++i) {
      if (const std::uint32_t entry = this->entries_[i]; entry != 0)
        Write(table_.key_at(entry), State(this->values_[i]), sink);
    }
  }

  // Queued records refer to entries, so the table makes room for a full queue in advance.
  void KeepRoom(mr_sink* sink) {
    if (records_to_bypass_ == 0 && !table_.HasRoom(Queue::kRecordsMax, Queue::kAllKeysBytesMax))
      MakeRoom(sink);
  }
  [[gnu::noinline, gnu::cold]] void MakeRoom(mr_sink* sink) {
    const auto grow = [&] { return table_.Grow(Queue::kRecordsMax, Queue::kAllKeysBytesMax); };
    const std::size_t keys = EstimateRareKeys();
    if (keys == 0 && GrowthPays() && grow()) return;
    if (HasFewHits()) records_to_bypass_ = kBypassedPerTried * records_;
    // The task may end before its keys repeat, so the table waits until it proves long.
    if (keys > 0) records_to_bypass_ = std::min(keys / 4 * kPatience, kAwaitedRecordsMax);
    const bool may_grow_later =
        keys > 0 && keys / 2 / table_.count() < table_.budget() / table_.bytes();
    if (!std::exchange(has_evicted_, true) && !may_grow_later) ReturnSpareMemory(sink);
    Evict(sink);
    if (!grow()) records_to_bypass_ = SIZE_MAX;
  }

  // If a small table is enough, or none would be, the host has a better use for the memory.
  void ReturnSpareMemory(mr_sink* sink) {
    const std::size_t kept = table_.budget() / 4;
    if (kept < std::max(table_.bytes(), 4 * kCachedBytes)) return;
    sink->may_fold -= table_.budget() - kept;
    table_.Shrink(kept);
  }

  bool HasFewHits() const { return records_ - table_.count() < records_ / kFewHits; }

  // Among N equally frequent keys, n records have n * n / (2 * N) hits. Returns N if the first
  // table that outgrows the cache has had rare hits, and otherwise 0. Keys that repeat in a long
  // cycle have had none.
  std::size_t EstimateRareKeys() const {
    const std::size_t hits = records_ - table_.count();
    if (has_evicted_ || table_.bytes() < kCachedBytes || hits < 4 || hits >= records_ / 32)
      return 0;
    return records_ * records_ / (2 * hits);
  }

  // If equal keys are neighbours, a small table finds them all, so only hits in the older half of
  // the entries count. Among N equally frequent keys, n entries have had n * n / (4 * N) such hits.
  // Growth pays if the budget holds about half of N.
  bool GrowthPays() const {
    const bool is_too_early = table_.bytes() < table_.budget() / 32 && HasFewHits();
    return table_.bytes() < kCachedBytes || is_too_early ||
           old_hits_ > table_.count() * table_.bytes() / (8 * table_.budget());
  }

  [[gnu::noinline]] void Evict(mr_sink* sink) {
    records_ = old_hits_ = restarts_ = 0;
    this->cache_.Clear();
    this->cache_.Pause();  // each record that bypasses the table needs its key
    table_.TakeAll(
        [sink](View key, void* state) { Write(key, *static_cast<State*>(state), sink); });
  }

  [[gnu::noinline]] static void Write(View key, const State& state, mr_sink* sink) {
    state.Write([&]<class T>(const T& value) {
      if (kFixedKeyBytes<K> > 0) key = View(key.data(), kFixedKeyBytes<K>);
      Emit<K, T>(sink).with_encoded_key(key, value);
      --sink->folded_records;
      sink->folded_bytes -= key.size() + Codec<T>::size(value, true);
    });
  }

  KeyTable<sizeof(State), alignof(State), kFixedKeyBytes<K>> table_;
  bool is_open_ = false;
  bool has_evicted_ = false;
  void* own_memory_ = nullptr;
  std::size_t records_ = 0;   // since the last eviction
  std::size_t old_hits_ = 0;  // since the last eviction
  std::size_t restarts_ = 0;  // the same, for states that could not hold an exact sum
};

}  // namespace mr::detail
