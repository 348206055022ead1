// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// mr::Join: joins the inputs -I left=PATH and -I right=PATH by a key.
//
//   struct Sales : mr::Join<&User::id, &Order::user> {
//     void join(const User& user, const Order& order, Out& out);  // each pair with equal keys
//     void left_only(const User& user, Out& out);     // optional: each row without a partner
//     void right_only(const Order& order, Out& out);
//     bool keep_left(const User& user);               // optional: false drops the row in the map
//     bool keep_right(const Order& order);
//   };
//
// The left rows of one key are held in memory, and the right rows stream past them. If one side is
// small, mrsubmit may choose a broadcast instead (detail/broadcast_join.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <mr/check.hpp>
#include <mr/detail/broadcast_join.hpp>
#include <mr/detail/hot_keys.hpp>
#include <mr/detail/image.hpp>
#include <mr/detail/initializers.hpp>
#include <mr/keyed_rows.hpp>

namespace mr {

template <class Row>
class SideRows;

namespace detail {

template <auto... kLeft, auto... kRight>
consteval bool AreComparable(KeyColumns<kLeft...> left, KeyColumns<kRight...> right) {
  if constexpr (!decltype(left)::kHasKeyTypes || !decltype(right)::kHasKeyTypes) {
    return true;  // another static_assert reports it
  } else if constexpr (sizeof...(kLeft) != sizeof...(kRight)) {
    return false;
  } else {
    return (
        (KindOf<WithoutNull<MemberType<kLeft>>>() == KindOf<WithoutNull<MemberType<kRight>>>()) &&
        ...);
  }
}

}  // namespace detail

template <auto kLeftKey, auto kRightKey>
struct Join : detail::JoinBase {
  using MrLeftKey = typename detail::KeyColumnsOf<kLeftKey>::type;
  using MrRightKey = typename detail::KeyColumnsOf<kRightKey>::type;
  static_assert(MrLeftKey::kIsOfRow && MrRightKey::kIsOfRow,
                "mr::Join<&L::key, &R::key>: each key is a member of a struct with MR_COLUMNS, or "
                "mr::composite<&T::a, &T::b> of one such struct");
  static_assert(MrLeftKey::kHasKeyTypes && MrRightKey::kHasKeyTypes,
                "mr::Join<&L::key, &R::key>: a key is a number, a bool, text, bytes, a date or a "
                "timestamp, and may be optional");
  static_assert(detail::AreComparable(MrLeftKey(), MrRightKey()),
                "mr::Join<&L::key, &R::key>: both keys must have as many columns, of the same "
                "kinds: an integer matches an integer of any width, and text matches text");
};

namespace detail {

// Only the return type matters: it can hold every A and every B, which are of the same Kind.
template <class A, class B>
constexpr auto CommonPart() {
  if constexpr (std::is_same_v<A, B>) {
    return A{};
  } else if constexpr (!Integer<A>) {
    return A{} + B{};  // double, or a decimal
  } else if constexpr (kHoldsAll<A, B> || kHoldsAll<B, A>) {
    return std::conditional_t<kHoldsAll<A, B>, A, B>{};
  } else if constexpr (kHoldsAll<std::int64_t, A> && kHoldsAll<std::int64_t, B>) {
    return std::int64_t{};
  } else {
    return Decimal<20, 0>{};
  }
}

// The key type by which both sides are shuffled.
template <class LeftKey, class RightKey>
struct CommonKey;
template <auto... kLeft, auto... kRight>
struct CommonKey<KeyColumns<kLeft...>, KeyColumns<kRight...>> {
  template <auto kOfLeft, auto kOfRight>
  using Part =
      decltype(CommonPart<KeyPartType<MemberType<kOfLeft>>, KeyPartType<MemberType<kOfRight>>>());
  using All = std::tuple<Part<kLeft, kRight>...>;
  using type = std::conditional_t<sizeof...(kLeft) == 1, std::tuple_element_t<0, All>, All>;

  template <bool kIsRight>
  static type Of(const auto& row) {
    if constexpr (kIsRight) {
      return type(Part<kLeft, kRight>(KeyPart(row.*kRight))...);
    } else {
      return type(Part<kLeft, kRight>(KeyPart(row.*kLeft))...);
    }
  }
};

template <class T>
inline constexpr bool kIsSideTable = false;
// Rows that do not fit an image may have mutable members, in which the job could keep state.
template <auto kKey>
inline constexpr bool kIsSideTable<Lookup<kKey>> = FitsImage<typename Lookup<kKey>::Row>();
template <class Row>
inline constexpr bool kIsSideTable<SideRows<Row>> = true;

// Accepts the bases and members of a job that cannot carry state from one call to the next.
struct StatelessMember {
  template <class T>
  static constexpr bool kAccepts =
      std::is_same_v<T, JobBase> || std::is_base_of_v<ParamBase, T> ||
      std::is_base_of_v<CounterBase, T> || std::is_same_v<T, SideFile> || kIsSideTable<T>;
};

// Whether the output of the join J may depend on which pairs a reduce task gets, for example
// because J remembers the last key or sums the pairs of each key. Even const functions can change a
// mutable member. mrsubmit checks for global variables separately.
template <class J>
consteval bool MayKeepState() {
  return !HasOnlyMembers<J, StatelessMember>();
}

// Whether J gives the same result if one side (the right if kRight) is broadcast to all map tasks.
// No task can tell that a broadcast row has no match anywhere, and a filter might keep different
// rows in each task. setup() and finish() may depend on the phase, and a raw output counts groups
// as its records.
template <class J, bool kRight>
consteval bool MayBroadcast() {
  if (kRight ? kHasRightOnly<J> || kHasKeepRight<J> : kHasLeftOnly<J> || kHasKeepLeft<J>)
    return false;
  using LargeKey = std::conditional_t<kRight, typename J::MrLeftKey, typename J::MrRightKey>;
  return std::is_copy_constructible_v<typename LargeKey::Row> && !MayKeepState<J>() &&
         !kHasSetup<J> && !kHasFinish<J> && !kRawOutput<J>;
}

// The ordinary job that runs the join J. A record's value is its row. Its key is the row's key,
// which is the group, and then a route: the top bit is set for a right row, so that left rows sort
// first. The other bits are 0 to partition by the key's hash, or else the partition plus 1.
//
// Each partition of a hot key gets all of its left rows, and some of its right rows. The partition
// that the hash selects is the key's home. Only the home calls left_only(), so each map task sends
// it the key's first right row. The result therefore does not depend on which keys are hot.
template <class J>
class JoinJob : public J {
  using LeftKey = typename J::MrLeftKey;
  using RightKey = typename J::MrRightKey;
  using LeftRow = typename LeftKey::Row;
  using RightRow = typename RightKey::Row;
  using Common = CommonKey<LeftKey, RightKey>;
  using Plain = typename Common::type;

  // Rows with a null key are shuffled only for an outer join.
  static constexpr bool kSendsLeftNulls = LeftKey::kNullable && kHasLeftOnly<J>;
  static constexpr bool kSendsRightNulls = RightKey::kNullable && kHasRightOnly<J>;
  static constexpr bool kSendsNulls = kSendsLeftNulls || kSendsRightNulls;
  static constexpr const char* kWhyNoHotKeys =
      "the key of the join has several columns; -P find_hot=on finds such keys";
  static constexpr bool kTakesHotKeys = LeftKey::kCount == 1;  // in -P hot
  static constexpr std::uint32_t kRight = 1u << 31;
  static constexpr bool kMayBroadcast = MayBroadcast<J, false>() || MayBroadcast<J, true>();

 public:
  static constexpr bool kAuthorHasSetup = kHasSetup<J>;
  using Input = std::tuple<TaggedRows<"left", LeftRow>, TaggedRows<"right", RightRow>>;
  using Group = std::conditional_t<kSendsNulls, std::optional<Plain>, Plain>;
  using Key = std::tuple<Group, std::uint32_t>;
  using Value = View;
  using GroupBy = First<1>;
  using Emit = mr::Emit<Key, Value>;
  using Values = mr::Values<Key, Value>;

  JoinJob() : J() {
    if (!kTakesHotKeys) hot_.type = std::string("never:") + kWhyNoHotKeys;
    find_hot_.type = "enum:auto|on|off";
  }

  // Sets the fields of `def` that are specific to joins.
  static void Describe(mr_job_def& def) {
    if constexpr (kMayBroadcast) {
      def.map = &MapWithPlan;
      def.finish = &FinishWithPlan;
    }
    def.partition = &PartitionOfKey;
    def.partition_name = kTakesHotKeys ? "join" : "join without hot keys";
  }
  static std::string ValueEncoding() {
    return Joined({"left ", TypeName<LeftRow>(), kSendsLeftNulls ? " with null keys" : "",
                   ", right ", TypeName<RightRow>(), kSendsRightNulls ? " with null keys" : ""});
  }

  void setup(Task& the_task) {
    task_ = &the_task;
    left_bytes_max_ = MemoryLimit(the_task) / 4;
    LeftKey::RequireColumns("the left side");
    RightKey::RequireColumns("the right side");
    broadcast_ = Broadcast::For(*found_, the_task);
    if (broadcast_ != nullptr) {
      if (broadcast_->holds_right() ? MayBroadcast<J, true>() : MayBroadcast<J, false>()) return;
      throw Fatal(
          "the job was planned as a broadcast, which this plugin does not allow: submit it again");
    }
    if (the_task.partition_count == 0) throw Fatal("a join needs reduce tasks: leave out -r 0");
    if (!kTakesHotKeys && !hot_->empty())
      throw Fatal(std::string("-P hot is not possible: ") + kWhyNoHotKeys);
    if (the_task.is_map) LoadHotKeys();
    if constexpr (kHasSetup<J>) J::setup(the_task);
  }

  template <class Row>
  void map(const Row& row, Emit& emit) {
    if constexpr (!std::is_same_v<LeftRow, RightRow>) {
      Send<std::is_same_v<Row, RightRow>>(row, emit.sink());
    } else if (task_->input_tag == "right") {
      Send<true>(row, emit.sink());
    } else {
      Send<false>(row, emit.sink());
    }
  }

  void reduce(const Group& key, Values& values, Out& out) {
    const bool is_null = IsNull(key);
    [[maybe_unused]] const bool is_home =
        kHasLeftOnly<J> && !values.done() && RouteOf(values.encoded_key()) == 0;
    lefts_.Clear();
    for (; !values.done() && RouteOf(values.encoded_key()) < kRight; values.advance()) {
      if (is_null) {
        if constexpr (kHasLeftOnly<J>) J::left_only(Decode<LeftRow>(values), out);
        continue;
      }
      lefts_.Add(Decode<LeftRow>(values));
      if (lefts_.bytes() > left_bytes_max_) [[unlikely]]
        RefuseLeftRows(key);
    }
    if constexpr (kHasLeftOnly<J>) {
      if (is_home && values.done()) {
        for (std::size_t i = 0; i < lefts_.size(); ++i) J::left_only(lefts_[i], out);
      }
    }
    if (lefts_.size() == 0 && !kHasRightOnly<J>) return;
    for (; !values.done(); values.advance()) {
      const RightRow right = Decode<RightRow>(values);
      if constexpr (kHasRightOnly<J>) {
        if (lefts_.size() == 0) J::right_only(right, out);
      }
      for (std::size_t i = 0; i < lefts_.size(); ++i) J::join(lefts_[i], right, out);
    }
  }

 private:
  static int MapWithPlan(void* instance, const mr_records* in, mr_sink* sink) {
    Broadcast* const broadcast = static_cast<Instance<JoinJob>*>(instance)->job.broadcast_.get();
    if (broadcast == nullptr) return Adapter<JoinJob>::Map(instance, in, sink);
    return Adapter<JoinJob>::Guarded(instance, [&](Instance<JoinJob>& self) {
      Out out = self.OutTo(sink);
      if constexpr (MayBroadcast<J, true>()) {
        if (broadcast->holds_right()) broadcast->Map<true, Common, J>(self.job, *in, out);
      }
      if constexpr (MayBroadcast<J, false>()) {
        if (!broadcast->holds_right()) broadcast->Map<false, Common, J>(self.job, *in, out);
      }
    });
  }
  static int FinishWithPlan(void* instance, mr_sink* sink) {
    const int result = Adapter<JoinJob>::Guarded(instance, [&](Instance<JoinJob>& self) {
      if (self.job.broadcast_ != nullptr) self.job.broadcast_->Finish(sink);
    });
    return result == MR_OK ? Adapter<JoinJob>::Finish(instance, sink) : result;
  }

  static std::uint32_t RouteOf(View key) {
    const char* route = key.data() + key.size() - sizeof(std::uint32_t);
    return GetBits<std::uint32_t>(route, key.data() + key.size());
  }
  static std::uint32_t PartitionOfKey(void*, mr_bytes key, std::uint32_t count) {
    const std::uint32_t chosen = RouteOf(ToView(key)) & ~kRight;
    if (chosen != 0) return (chosen - 1) % count;
    return Scale(Hash(View(key.data, key.size - sizeof(std::uint32_t))), count);
  }

  // A random number that depends only on the task and the row, so that all attempts agree.
  std::uint32_t DrawBelow(std::uint32_t count) const {
    return Scale(Rng(task_->seed + task_->record_no)(), count);
  }

  // The bytes of a record's key without its route. Valid until the next call.
  [[gnu::noinline]] View EncodedGroup(const Plain& key) {
    const Key whole(key, 0);
    const std::size_t size = Codec<Key>::size(whole, true);
    encoded_.Reserve(size);
    Codec<Key>::put(encoded_.data(), whole, true);
    return {encoded_.data(), size - sizeof(std::uint32_t)};
  }

  [[gnu::cold]] void LoadHotKeys() {
    std::vector<HotKey> keys;
    if constexpr (kTakesHotKeys) {
      keys.reserve(hot_->size());
      for (const auto& key : *hot_)
        keys.push_back({std::string(EncodedGroup(Plain(key))), 0, task_->partition_count});
    }
    if (!ParseHotKeys(*found_, keys))
      throw Fatal("the parameter mr_hot_keys is damaged: leave it out, because mrsubmit sets it");
    hot_keys_.Set(std::move(keys), task_->partition_count);
  }

  template <bool kIsRight, class Row>
  void Send(const Row& row, mr_sink* sink) {
    if constexpr (kIsRight && kHasKeepRight<J>) {
      if (!J::keep_right(row)) return;
    } else if constexpr (!kIsRight && kHasKeepLeft<J>) {
      if (!J::keep_left(row)) return;
    }
    constexpr std::uint32_t kSide = kIsRight ? kRight : 0;
    mr::Emit<Key, Row> emit(sink);
    if (std::conditional_t<kIsRight, RightKey, LeftKey>::HasNull(row)) {
      if constexpr (kIsRight ? kSendsRightNulls : kSendsLeftNulls)
        emit(Key(std::nullopt, kSide | (DrawBelow(task_->partition_count) + 1)), row);
      return;
    }
    const Plain key = Common::template Of<kIsRight>(row);
    // The row goes to these partitions, counted from the key's home.
    std::uint32_t home = 0, first = 0, last = 0;
    if (HotKey* const hot = hot_keys_.empty() ? nullptr : hot_keys_.Find(EncodedGroup(key))) {
      home = Scale(hot->hash, task_->partition_count);
      if constexpr (kIsRight) {
        const bool goes_home = kHasLeftOnly<J> && !std::exchange(hot->has_right_row, true);
        first = last = goes_home ? 0 : DrawBelow(hot->width);
      } else {
        last = hot->width - 1;
      }
    }
    for (std::uint32_t i = first; i <= last; ++i)
      emit(Key(key, kSide | (i == 0 ? 0 : home + i + 1)), row);
  }

  template <class Row>
  Row Decode(Values& values) {
    arena_.clear();
    return decode<Row>(values.encoded_value(), arena_);
  }

  [[noreturn, gnu::cold]] void RefuseLeftRows(const Group& key) const {
    std::string shown;
    if constexpr (kSendsNulls) {
      if (key) shown = ShownKey(*key);
    } else {
      shown = ShownKey(key);
    }
    throw Fatal("the key " + shown + " has too many left rows: the first " +
                std::to_string(lefts_.size()) + " take more than " +
                ShownMebibytes(left_bytes_max_) +
                ", a quarter of the memory limit. Swap the sides of the join, because right rows "
                "need no memory; or drop these rows in keep_left(), or raise --memory");
  }

  using HotKeys = std::vector<std::conditional_t<kTakesHotKeys, Owned<Plain>, std::string>>;
  Param<HotKeys> hot_{"hot",
                      kTakesHotKeys ? "keys whose right rows are spread over all reduce tasks"
                                    : "not possible in this join",
                      HotKeys()};
  // Only mrsubmit reads find_hot. It passes the keys that it finds in mr_hot_keys.
  Param<std::string> find_hot_{"find_hot", "whether to find hot keys in a sample of the input",
                               MayKeepState<J>() ? "off" : "auto"};
  Param<std::string> found_{"mr_hot_keys", "the hot keys that were found; mrsubmit sets this", ""};
  HotKeyTable hot_keys_;
  std::unique_ptr<Broadcast> broadcast_;  // null in a shuffle
  Scratch encoded_;
  const Task* task_ = nullptr;
  std::uint64_t left_bytes_max_ = 0;
  HeldRows<LeftRow> lefts_;
  Arena arena_;
};

// The job that the adapter runs for the author's T.
template <class T>
using Runnable = std::conditional_t<kJoin<T>, JoinJob<T>, T>;

}  // namespace detail
}  // namespace mr
