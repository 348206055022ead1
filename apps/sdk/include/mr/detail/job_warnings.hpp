// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Warns at run time of declarations that do not have the effect that a job's author may expect. As
// in slips.hpp, the job may still be correct, so no check here may fail it.
#pragma once

#include <cxxabi.h>

#include <cstdlib>
#include <typeinfo>

#include <mr/check.hpp>
#include <mr/detail/initializers.hpp>
#include <mr/detail/signatures.hpp>
#include <mr/detail/slips.hpp>

namespace mr::detail {

[[gnu::cold]] inline std::string Demangle(const char* name) {
  int status = 0;
  char* text = abi::__cxa_demangle(name, nullptr, nullptr, &status);
  std::string result = Joined({status == 0 && text != nullptr ? text : name});
  std::free(text);
  return result;
}

// ---- lists of members ---------------------------------------------------------------------------

template <class T>
struct NoBaseOf {
  template <class M>
  static constexpr bool kAccepts = !std::is_base_of_v<M, T>;
};

// Whether T has more members than the listed ones. Only those of an aggregate can be counted; other
// types show it by a size that padding cannot explain.
template <class T, class... Listed>
consteval bool OmitsMembers(const std::tuple<Listed...>*) {
  constexpr std::size_t kUnits = (0 + ... + ((sizeof(Listed) + alignof(T) - 1) / alignof(T)));
  return (sizeof(T) > kUnits * alignof(T) && !std::is_polymorphic_v<T>) ||
         BeginsWithMembers<T, NoBaseOf<T>, sizeof...(Listed) + 1>();
}

template <class T, std::size_t... I>
bool RepeatsMember(std::index_sequence<I...>) {
  T example{};
  const auto listed = FieldsOf(example);
  const void* const members[] = {std::addressof(std::get<I>(listed))..., nullptr};
  for (std::size_t i = 1; members[i - 1] != nullptr; ++i) {
    for (std::size_t k = 0; k < i; ++k) {
      if (members[k] == members[i]) return true;
    }
  }
  return false;
}

// Checks T and the structs in it. T may be void.
template <class T>
[[gnu::cold]] void CheckMemberLists() {
  if constexpr (kIsDesc<T>) {
    CheckMemberLists<decltype(T::v)>();
  } else if constexpr (kStandardCodec<T> && !std::is_void_v<Element<T>>) {
    CheckMemberLists<Element<T>>();
  } else if constexpr (kStandardCodec<T> && !std::is_void_v<Parts<T>>) {
    constexpr const Parts<T>* kParts = nullptr;
    []<class... Part>(const std::tuple<Part...>*) { (CheckMemberLists<Part>(), ...); }(kParts);
    if constexpr (Fields<T>) {
      constexpr View kMacro = Columns<T>     ? "MR_COLUMNS"
                              : OwnFields<T> ? "MR_KEY_FIELDS"
                                             : "MR_FIELDS";
      if constexpr (OmitsMembers<T>(kParts) && !requires { requires T::kOmitsMembers; }) {
        Warn(codes::kMemberOmitted, {kMacro, Demangle(typeid(T).name())});
      }
      // The host checks the names of columns, and std::get compiles slowly for a wide table.
      if constexpr (!Columns<T> && std::is_default_constructible_v<T>) {
        if (RepeatsMember<T>(std::make_index_sequence<std::tuple_size_v<Parts<T>>>())) {
          Warn(codes::kMemberListedTwice, {kMacro, Demangle(typeid(T).name())});
        }
      }
    }
  }
}

// ---- a struct's own comparisons -----------------------------------------------------------------

template <class T>
inline constexpr bool kIsTemplate = false;
template <template <class...> class T, class... Argument>
inline constexpr bool kIsTemplate<T<Argument...>> = true;

// The operators of a template may not compile, and others may need a member that decoding leaves
// empty.
template <class T>
concept MayInspect =
    OwnFields<T> && !kIsTemplate<T> && !OmitsMembers<T>(static_cast<const Parts<T>*>(nullptr));
// Only an operator that the compiler can evaluate is known to have a definition in the plugin.
template <class T, class Operator>
constexpr bool Evaluate() {
  T example{};  // GCC 12 cannot evaluate a temporary with a short string
  return Operator()(example, example);
}
template <class T, class Operator>
concept MayCall = requires { requires T::kCheckOperators; } ||
                  (MayInspect<T> && std::default_initializable<T> &&
                   requires { typename std::bool_constant<Evaluate<T, Operator>()>; });
template <class T>
concept MayCallLess = HasLess<T> && MayCall<T, std::less<>>;
template <class T>
concept MayCallEqual = HasEqual<T> && MayCall<T, std::equal_to<>>;

// Returns true after a warning that an operator of T, or of a struct in it, contradicts the order
// of the encoded bytes, or cannot be checked. kGroups: equal objects are expected to form a group.
template <class T, bool kGroups>
bool WarnOfOperators([[maybe_unused]] const T& a, [[maybe_unused]] const T& b) {
  if constexpr (!HasOwnComparison<T>()) {
    return false;
  } else if constexpr (kIsDesc<T>) {
    return WarnOfOperators<decltype(T::v), kGroups>(a.v, b.v);
  } else if constexpr (Optional<T>) {
    return a && b && WarnOfOperators<Element<T>, kGroups>(*a, *b);
  } else {
    if constexpr (Fields<T>) {
      const auto warn = [](const codes::Code& code, View name, auto... advice) {
        Warn(code, {name, Demangle(typeid(T).name()), advice...});
        return true;
      };
      constexpr View kAdvice =
          "reorder or normalise them, reverse one with mr::Desc, or group by mr::First<N>";
      if constexpr (MayCallLess<T>) {
        if (Before<T>(a, b) && b < a) return warn(codes::kOperatorIgnored, "<", kAdvice);
      }
      if constexpr (kGroups && MayCallEqual<T>) {
        if (Before<T>(a, b) && a == b) return warn(codes::kOperatorIgnored, "==", kAdvice);
      }
      if (HasLess<T> && !MayCallLess<T>) return warn(codes::kOperatorUnchecked, "<");
      if (kGroups && HasEqual<T> && MayInspect<T> && !MayCallEqual<T>)
        return warn(codes::kOperatorUnchecked, "==");
    }
    const auto in_parts = []<std::size_t... I>(const auto& x, const auto& y,
                                               std::index_sequence<I...>) {
      return (WarnOfOperators<std::tuple_element_t<I, Parts<T>>, kGroups>(std::get<I>(x),
                                                                          std::get<I>(y)) ||
              ...);
    };
    constexpr auto kAll = std::make_index_sequence<std::tuple_size_v<Parts<T>>>();
    if constexpr (Fields<T>) {
      return in_parts(FieldsOf(a), FieldsOf(b), kAll);
    } else {
      return in_parts(a, b, kAll);
    }
  }
}

// Compares the first keys or values that a task emits with each other.
template <class T, bool kGroups>
class OperatorCheck {
 public:
  // Returns whether it wants more objects.
  bool Add(const auto& object) {
    if (is_done_) return false;
    is_done_ = true;
    try {
      const View bytes = CopyTo(arena_, EncodeAs<T>(object));
      T next = decode<T>(bytes, arena_);
      for (const T& earlier : sample_) {
        if (WarnOfOperators<T, kGroups>(earlier, next) ||
            WarnOfOperators<T, kGroups>(next, earlier))
          return false;
      }
      sample_.push_back(std::move(next));
      bytes_ += bytes.size();
    } catch (...) {
      return false;  // the job itself might never have compared these two
    }
    is_done_ = sample_.size() == kObjectsMax || bytes_ > kBytesMax;
    return !is_done_;
  }

 private:
  static constexpr std::size_t kObjectsMax = 256, kBytesMax = 64 << 10;
  Arena arena_;
  std::vector<T> sample_;
  std::size_t bytes_ = 0;
  bool is_done_ = false;
};

struct NoCheck {
  static bool Add(const auto&...) { return false; }
};

template <class J, unsigned kFacts>
concept ReduceNeeds = (GroupFacts::NeededBy<typename J::Reduce>() & kFacts) != 0;
template <class J>
concept ComparesKeys = !kMapOnly<J> && HasOwnComparison<typename J::Key>();
template <class J>
concept ComparesValues = !kMapOnly<J> && HasOwnComparison<typename J::Value>() &&
                         (ReduceNeeds<J, GroupFacts::kLeast | GroupFacts::kGreatest> ||
                          (GroupFacts::NeededBy<typename J::Combine>() &
                           (GroupFacts::kLeast | GroupFacts::kGreatest)) != 0);

template <class J>
struct OperatorChecks {};
template <class J>
  requires ComparesKeys<J> || ComparesValues<J>
struct OperatorChecks<J> {
  using K = typename J::Key;
  using V = typename J::Value;
  [[gnu::cold]] static bool Observe(void* checks, PassCopy<K> key, PassCopy<V> value) {
    OperatorChecks& self = *static_cast<OperatorChecks*>(checks);
    const bool wants_keys = self.keys.Add(key);
    return self.values.Add(value) || wants_keys;
  }
  std::conditional_t<ComparesKeys<J>,
                     OperatorCheck<K, std::is_same_v<typename J::GroupBy, FullKey>>, NoCheck>
      keys;
  std::conditional_t<ComparesValues<J>, OperatorCheck<V, false>, NoCheck> values;
};

// ---- members that contradict each other ---------------------------------------------------------

// Looks among a task's first keys for a group that partition() sends to several reduce tasks.
template <class J>
class PartitionCheck {
 public:
  void Add(View key, std::uint32_t partition) {
    if (keys_left_ == 0) return;
    --keys_left_;
    const std::uint64_t hash =
        Hash(key.substr(0, Grouping<typename J::Key, typename J::GroupBy>::Size(key)));
    auto& slot = partitions_[hash % std::size(partitions_)];
    if (slot.first == hash && slot.second != partition) {
      Warn(codes::kGroupSplit);
      keys_left_ = 0;
    }
    slot = {hash, partition};
  }

 private:
  std::pair<std::uint64_t, std::uint32_t> partitions_[256] = {};  // by the hash of the group
  std::uint32_t keys_left_ = 4096;
};
template <class J>
concept MayTearGroups = kHasPartition<J> && !kMapOnly<J>;

// A reduce() that takes a narrower integer than the key is right as long as each key fits.
template <class J>
using KeyParameter = std::remove_pointer_t<decltype(DataParameter(&J::reduce))>;
template <class J>
concept CombineNarrows = NarrowsData<decltype(&J::combine), typename J::Group>;
template <class J>
concept ChecksEachKey =
    std::is_integral_v<typename J::Group> && std::is_integral_v<KeyParameter<J>> &&
    NarrowsGroup<J> && !CombineNarrows<J>;
template <class J>
void CheckKeyFits(typename J::Group key) {
  if (std::cmp_not_equal(+static_cast<KeyParameter<J>>(key), +key))
    Warn(codes::kParameterNarrows, {"key"});
}

// The checks that need no records. Call it at the start of each task.
template <class J>
void CheckDeclarations() {
  CheckMemberLists<InputStruct<J>>();
  CheckMemberLists<OutputStruct<J>>();
  if constexpr (kReadsTags<J>)
    []<class... Tag>(std::tuple<Tag...>) {
      (CheckMemberLists<typename Tag::Row>(), ...);
    }(Row<J>());
  if constexpr (!kMapOnly<J>) {
    CheckMemberLists<typename J::Key>();
    CheckMemberLists<typename J::Value>();
    if constexpr (FoldsIntoCopy<J>) Warn(codes::kStepDropsValues);
    if constexpr (StepReturnsOutput<J> && !FoldsIntoCopy<J>) Warn(codes::kStepResultIgnored);
    if constexpr (NarrowsValue<J>) Warn(codes::kParameterNarrows, {"value"});
    if constexpr (NarrowsGroup<J> && !ChecksEachKey<J>) Warn(codes::kParameterNarrows, {"key"});
    if constexpr (HasWrongCombiner<J>) {
      Warn(codes::kCombinerNotRun, {Demangle(typeid(typename J::Combine).name())});
    } else if constexpr (kHasCombine<J> && ReduceNeeds<J, GroupFacts::kEveryValue>) {
      Warn(codes::kCombinerChangesResult);
    }
  }
  const TaskLock lock;
  if (check_stray_params != nullptr) check_stray_params();
}

}  // namespace mr::detail
