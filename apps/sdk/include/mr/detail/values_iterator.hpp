// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The iterator of mr::Values, and the standard algorithms that it cannot serve.
#pragma once

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>

#include <mr/detail/unavailable.hpp>
#include <mr/key_parts.hpp>

#define MR_DETAIL_READ_ONCE                                                                \
  "mr::Values can be read only once, from front to back. Use a loop, or copy them first: " \
  "std::vector<T> all(values.begin(), values.end()), with std::string in place of each View"

namespace mr::detail {

[[noreturn, gnu::cold, gnu::noinline]] inline void RefuseMultipass(View what) {
  throw Fatal(Joined({what, ": " MR_DETAIL_READ_ONCE}));
}

template <class T>
consteval bool ContainsView() {
  if constexpr (std::is_void_v<Parts<T>>) {
    return std::is_same_v<T, View> || std::is_same_v<Element<T>, View>;
  } else {
    return []<class... Part>(const std::tuple<Part...>*) {
      return (ContainsView<Part>() || ...);
    }(static_cast<const Parts<T>*>(nullptr));
  }
}

// An input iterator: all copies share the position of `Range`. The end has no range.
template <class Range, class V>
class ValuesIterator {
  struct Arrow {
    const V* operator->() const { return std::addressof(value); }
    V value;
  };
  // The result of it++ if V contains a View.
  struct Previous {
    [[deprecated("the View in *it++ is no longer valid: read *it first, and then write ++it")]] V
    operator*() const {
      return value.value();  // NOLINT(bugprone-unchecked-optional-access): it throws at the end
    }
    std::optional<V> value;
  };

 public:
  using value_type = V;
  using reference = V;
  using pointer = Arrow;
  using difference_type = std::ptrdiff_t;
  using iterator_category = std::input_iterator_tag;
  ValuesIterator() = default;
  explicit ValuesIterator(Range* values) : values_(values), has_seen_end_(values->done()) {}
  ValuesIterator(const ValuesIterator&) = default;
  ValuesIterator& operator=(const ValuesIterator&) = default;
  // The result of Values::end() is const, and a sentinel must be assignable.
  // NOLINTNEXTLINE(*-unconventional-assign-operator,*-self-assignment,cert-oop54-cpp,*-signature)
  const ValuesIterator& operator=(const ValuesIterator& other) const {
    values_ = other.values_;
    has_seen_end_ = other.has_seen_end_;
    return *this;
  }

  [[gnu::always_inline]] V operator*() const { return values_->value(); }
  Arrow operator->() const { return {**this}; }
  ValuesIterator& operator++() {
    values_->advance();
    has_seen_end_ = values_->done();
    return *this;
  }
  auto operator++(int) {
    std::optional<V> previous;
    if (!values_->done()) previous.emplace(**this);
    ++*this;
    return std::conditional_t<ContainsView<V>(), Previous, std::optional<V>>{std::move(previous)};
  }
  bool operator==(std::default_sentinel_t) const {
    return values_ == nullptr || values_->EndsLoop(has_seen_end_);
  }
  [[gnu::always_inline]] bool operator==(const ValuesIterator& other) const {
    if (values_ != nullptr && other.values_ != nullptr)
      RefuseMultipass("an iterator can be compared only with values.end()");
    return *this == std::default_sentinel && other == std::default_sentinel;
  }
  // Earlier releases returned a sentinel from end().
  operator std::default_sentinel_t() const { return {}; }  // NOLINT(google-explicit-constructor)

  // For std::distance. It always uses up the values, so a later pass is certainly a mistake.
  std::ptrdiff_t CountUpTo(ValuesIterator last) {
    std::ptrdiff_t count = 0;
    for (; *this != last; ++*this) ++count;
    if (values_ != nullptr) values_->is_counted_ = true;
    return count;
  }

 private:
  mutable Range* values_ = nullptr;
  mutable bool has_seen_end_ = false;
};

}  // namespace mr::detail

// These functions return to earlier positions, or consume values unexpectedly. libstdc++ does
// not check the iterator's category, so most would compile and give wrong results. Jobs call them
// by their qualified names, which only an overload in namespace std can intercept.
// NOLINTBEGIN(cert-dcl58-cpp,bugprone-std-namespace-modification)
namespace std {
#define MR_DETAIL_MULTIPASS(NAME)                                                             \
  template <class R, class V, class A = int, class B = int>                                   \
  auto NAME(mr::detail::ValuesIterator<R, V> first, mr::detail::ValuesIterator<R, V>, A = {}, \
            B = {}) {                                                                         \
    static_assert(sizeof(V) == 0, "std::" #NAME ": " MR_DETAIL_READ_ONCE);                    \
    return first;                                                                             \
  }
MR_DETAIL_MULTIPASS(adjacent_find)
MR_DETAIL_MULTIPASS(binary_search)
MR_DETAIL_MULTIPASS(equal_range)
MR_DETAIL_MULTIPASS(find_end)
MR_DETAIL_MULTIPASS(is_permutation)
MR_DETAIL_MULTIPASS(is_sorted)
MR_DETAIL_MULTIPASS(is_sorted_until)
MR_DETAIL_MULTIPASS(lower_bound)
MR_DETAIL_MULTIPASS(max_element)
MR_DETAIL_MULTIPASS(min_element)
MR_DETAIL_MULTIPASS(minmax_element)
MR_DETAIL_MULTIPASS(partition_point)
MR_DETAIL_MULTIPASS(remove)
MR_DETAIL_MULTIPASS(remove_if)
MR_DETAIL_MULTIPASS(reverse)
MR_DETAIL_MULTIPASS(search)
MR_DETAIL_MULTIPASS(search_n)
MR_DETAIL_MULTIPASS(sort)
MR_DETAIL_MULTIPASS(stable_sort)
MR_DETAIL_MULTIPASS(unique)
MR_DETAIL_MULTIPASS(upper_bound)
#undef MR_DETAIL_MULTIPASS

// Programs for releases whose end() was a sentinel use this adaptor. The general one has a
// constructor for each of its two types, which must differ by more than `const`.
template <class R, class V>
class common_iterator<mr::detail::ValuesIterator<R, V>, const mr::detail::ValuesIterator<R, V>>
    : public mr::detail::ValuesIterator<R, V> {
  using Base = mr::detail::ValuesIterator<R, V>;

 public:
  common_iterator(Base it = {}) : Base(it) {}  // NOLINT(google-explicit-constructor)
  common_iterator(default_sentinel_t) {}       // NOLINT(google-explicit-constructor)
  using Base::operator++;
  common_iterator& operator++() { return static_cast<common_iterator&>(Base::operator++()); }
};

template <class R, class V>
ptrdiff_t distance(mr::detail::ValuesIterator<R, V> first, mr::detail::ValuesIterator<R, V> last) {
  return first.CountUpTo(last);
}
template <class R, class V>
[[deprecated("std::next moves all iterators of mr::Values, also its argument: write ++it")]] auto
next(mr::detail::ValuesIterator<R, V> it) {
  return ++it;
}
}  // namespace std
// NOLINTEND(cert-dcl58-cpp,bugprone-std-namespace-modification)
