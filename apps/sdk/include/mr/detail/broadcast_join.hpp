// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Runs an mr::Join without a shuffle. Each map task gets all rows of the small side, and then its
// share of the large side. common/wire/broadcast.h describes how the engine asks for this.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <mr/detail/join_table.hpp>
#include <mr/lookup.hpp>

namespace mr::detail {

template <class Key>
std::uint32_t HashOfJoinKey(const Key& key) {
  std::uint64_t hash = kLookupSeed;
  std::apply([&](const auto&... part) { ((hash = HashWith(hash, part)), ...); }, key);
  return static_cast<std::uint32_t>(hash >> 32);
}

template <class... Part>
bool IsSameJoinKey(const std::tuple<Part...>& a, const std::tuple<Part...>& b) {
  return [&]<std::size_t... I>(std::index_sequence<I...>) {
    return (IsSamePart(std::get<I>(a), std::get<I>(b)) && ...);
  }(std::index_sequence_for<Part...>());
}

// Changes a value as encoding and decoding it would: -0 becomes 0, and all NaNs become the same.
template <class T>
void NormalizeReals(T& value, Arena& arena) {
  if constexpr (Optional<T>) {
    if (value) NormalizeReals(*value, arena);
  } else if constexpr (Columns<T>) {
    std::apply([&](auto&... member) { (NormalizeReals(member, arena), ...); }, FieldsOf(value));
  } else if constexpr (Real<T>) {
    char bytes[sizeof value];
    Codec<T>::put(bytes, value, true);
    value = decode<T>(View(bytes, sizeof bytes), arena);
  } else if constexpr (kIsArray<T>) {
    for (auto& element : value) NormalizeReals(element, arena);
  } else if constexpr (List<T>) {
    const std::size_t size = Codec<T>::size(value, true);
    char* const bytes = arena.take(size);
    Codec<T>::put(bytes, value, true);
    value = decode<T>(View(bytes, size), arena);
  }
}

// The state of one task.
class Broadcast {
 public:
  // Returns null unless `plan`, the parameter mr_hot_keys, asks for a broadcast or its measurement.
  [[gnu::cold]] static std::unique_ptr<Broadcast> For(View plan, Task& task) {
    if (!plan.starts_with("broadcast:") && !plan.starts_with("measure:")) return nullptr;
    return std::make_unique<Broadcast>(plan, task);
  }
  Broadcast(View plan, Task& task)
      : measures_(plan.starts_with("measure:")),
        holds_right_(plan.find(":right") != View::npos),
        task_(task),
        reduce_abi_(AsReduce(*task.abi())),
        reduce_task_(&reduce_abi_) {}

  bool holds_right() const { return holds_right_; }

  // `Common`: the CommonKey of the join J.
  template <bool kHoldsRight, class Common, class J>
  void Map(J& job, const mr_records& in, Out& out) {
    task_.input_name = ToView(in.input_name);
    task_.input_tag = ToView(in.input_tag);
    if (!measures_) UseMemoryOf(*out.sink());
    if ((task_.input_tag == "right") == kHoldsRight) {
      Hold<Side<J, Common, kHoldsRight>>(in);
    } else {
      Stream<Side<J, Common, kHoldsRight>, Side<J, Common, !kHoldsRight>>(job, in, out);
      reduce_task_.AddDeferredCounts();
    }
  }

  void Finish(mr_sink* sink) const {
    if (!measures_) return;
    mr::Emit<View, View> emit(sink);
    if (needs_shuffle) return emit("the plugin computes names of outputs, or calls rng()", "");
    emit(std::to_string(measured_bytes_), "");
  }

 private:
  template <class J, class Common, bool kRight>
  struct Side : std::conditional_t<kRight, typename J::MrRightKey, typename J::MrLeftKey> {
    static constexpr bool kIsRight = kRight;
    static auto KeyOf(const auto& row) {
      return typename Common::All(Common::template Of<kRight>(row));
    }
  };

  static mr_task AsReduce(mr_task abi) {
    abi.phase = MR_PHASE_REDUCE;
    abi.seed = Rng(abi.seed)();
    return abi;
  }

  void UseMemoryOf(const mr_sink& sink) {
    if (sink.size <= offsetof(mr_sink, fold_memory) || sink.fold_memory == nullptr)
      throw Fatal("this task belongs to a broadcast join, but this Millrace is older: upgrade it");
    table_.SetMemory(sink.fold_memory, sink.may_fold);
  }

  template <class Small>
  void Hold(const mr_records& in) {
    using Row = typename Small::Row;
    EachRow<Row>(in, task_, [&](const Row& row, std::uint32_t) {
      if (Small::HasNull(row)) return;
      const std::size_t size = Codec<Row>::size(row, true);
      measured_bytes_ += JoinTable::BytesFor(size);
      if (measures_) return;
      Codec<Row>::put(table_.Add(HashOfJoinKey(Small::KeyOf(row)), size), row, true);
    });
  }

  // Reads the batch twice, so that slots and entries can be prefetched.
  template <class Small, class Large, class J>
  void Stream(J& job, const mr_records& in, Out& out) {
    using Row = typename Large::Row;
    entries_.assign(in.count + JoinTable::kLookahead, 0);
    std::uint32_t* const entries = entries_.data();
    EachRow<Row, true>(in, task_, [&](const Row& row, std::uint32_t i) {
      if (!Large::HasNull(row)) entries[i] = HashOfJoinKey(Large::KeyOf(row));
    });
    table_.FindAll(entries, in.count);
    EachRow<Row>(in, task_, [&](const Row& row, std::uint32_t i) {
      table_.Prefetch(entries[i + JoinTable::kLookahead]);
      job.BindTask(&task_);
      if constexpr (Large::kIsRight && kHasKeepRight<J>) {
        if (!job.keep_right(row)) return;
      } else if constexpr (!Large::kIsRight && kHasKeepLeft<J>) {
        if (!job.keep_left(row)) return;
      }
      job.BindTask(&reduce_task_);
      arena_.clear();
      Row normal = row;
      NormalizeReals(normal, arena_);
      Match<Small, Large>(job, normal, Large::HasNull(row) ? 0 : entries[i], out);
    });
  }

  template <class Small, class Large, class J>
  void Match(J& job, const typename Large::Row& row, std::uint32_t entry, Out& out) {
    [[maybe_unused]] bool has_partner = false;
    for (; entry != 0; entry = table_.NextOf(entry)) {
      const auto held = decode<typename Small::Row>(table_.RowAt(entry), arena_);
      if (!IsSameJoinKey(Small::KeyOf(held), Large::KeyOf(row))) continue;
      has_partner = true;
      if constexpr (Large::kIsRight) {
        job.join(held, row, out);
      } else {
        job.join(row, held, out);
      }
    }
    if constexpr (Large::kIsRight && kHasRightOnly<J>) {
      if (!has_partner) job.right_only(row, out);
    } else if constexpr (!Large::kIsRight && kHasLeftOnly<J>) {
      if (!has_partner) job.left_only(row, out);
    }
  }

  const bool measures_;
  const bool holds_right_;
  Task& task_;
  const mr_task reduce_abi_;
  Task reduce_task_;  // what task() returns in the functions that a reduce task would call
  JoinTable table_;
  std::uint64_t measured_bytes_ = JoinTable::kEmptyBytes;
  std::vector<std::uint32_t> entries_;  // for each row of the batch
  Arena arena_;
};

}  // namespace mr::detail
