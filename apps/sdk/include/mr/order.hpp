// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The order of keys and values: the order of their encoded bytes (codec.hpp). Unlike `<`, it is a
// strict weak order for every type: NaN is a single value after all numbers, and -0 equals 0. All
// comparisons in the SDK use it.
#pragma once

#include <algorithm>

#include <mr/codec.hpp>

namespace mr::detail {

template <class T>
inline constexpr bool kIsDesc = false;
template <class T>
inline constexpr bool kIsDesc<Desc<T>> = true;

template <class T, class A, class B>
bool Before(const A& a, const B& b);

// The same order as a comparator for containers.
template <class T>
struct InOrder {
  bool operator()(const auto& a, const auto& b) const { return Before<T>(a, b); }
};

// Compares part by part; the first difference decides.
template <class P, std::size_t I = 0, class A, class B>
bool PartsBefore(const A& a, const B& b) {
  if constexpr (I == std::tuple_size_v<P>) {
    return false;
  } else {
    using T = std::tuple_element_t<I, P>;
    if (Before<T>(std::get<I>(a), std::get<I>(b))) return true;
    if (Before<T>(std::get<I>(b), std::get<I>(a))) return false;
    return PartsBefore<P, I + 1>(a, b);
  }
}

// a and b are T, or the type that stores a T beyond its record (std::string for View).
template <class T, class A, class B>
bool Before(const A& a, const B& b) {
  if constexpr (!kStandardCodec<T>) {
    return encode<T>(a) < encode<T>(b);
  } else if constexpr (Real<T>) {
    return !IsNan(a) && (IsNan(b) || a < b);
  } else if constexpr (Text<T>) {
    return View(a) < View(b);
  } else if constexpr (kIsDesc<T>) {
    return Before<decltype(T::v)>(b.v, a.v);
  } else if constexpr (Optional<T>) {
    return b.has_value() && (!a.has_value() || Before<Element<T>>(*a, *b));
  } else if constexpr (List<T>) {
    return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(),
                                        InOrder<Element<T>>());
  } else if constexpr (Fields<T>) {
    return PartsBefore<Parts<T>>(FieldsOf(a), FieldsOf(b));
  } else if constexpr (!std::is_void_v<Parts<T>>) {
    return PartsBefore<Parts<T>>(a, b);
  } else {
    return a < b;
  }
}

}  // namespace mr::detail
