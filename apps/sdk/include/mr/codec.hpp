// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Encodes keys and values. The encoded bytes of two keys compare (memcmp) like the keys themselves,
// so every sort, merge and partition bound of the engine is one memcmp.
//
//   integers       big endian, sign bit flipped
//   double, float  IEEE bits, modified so that they sort; -0 is 0, NaN is last
//   string, View   the bytes; inside a tuple, 00 becomes 00 FF, and the end is 00 01
//   tuple, pair,   the parts, one after the other
//   array
//   optional       00, or 01 and the value
//   vector, map    01 before each element, 00 after the last one
//   Desc<T>        all bits inverted
//
// `last`: no other part follows this one in the key, so a string needs no end mark.
//
// For your own type, write MR_KEY_FIELDS(a, b, c) in the struct, or MR_FIELDS(T, a, b, c) after a
// struct that you cannot change, or specialize mr::Codec with
//   static std::size_t size(const T&, bool last);      // the number of bytes that put() will write
//   static char* put(char* to, const T&, bool last);   // returns the end of the written bytes
//   static T get(const char*& from, const char* end, bool last, mr::Arena&);
#pragma once

#include <algorithm>
#include <bit>
#include <concepts>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <mr/arena.hpp>
#include <mr/detail/ieee.hpp>
#include <mr/detail/short_text.hpp>
#include <mr/types.hpp>

// Inside a struct: makes it a key (or value) with these members. The first one matters most for
// order.
#define MR_KEY_FIELDS(...)                               \
  auto mr_key_fields() { return std::tie(__VA_ARGS__); } \
  auto mr_key_fields() const { return std::tie(__VA_ARGS__); }

// After a struct, in its namespace: the same for a struct from other code, with public members.
//   struct Point { int32_t x, y; };
//   MR_FIELDS(Point, x, y);
#define MR_FIELDS(T, ...)                                 \
  [[maybe_unused]] inline auto mr_fields_of(T& t) {       \
    return std::tie(MR_DETAIL_MEMBERS(t, __VA_ARGS__));   \
  }                                                       \
  [[maybe_unused]] inline auto mr_fields_of(const T& t) { \
    return std::tie(MR_DETAIL_MEMBERS(t, __VA_ARGS__));   \
  }                                                       \
  static_assert(true)  // requires the semicolon

// t.a, t.b, …: at most 80 members.
#define MR_DETAIL_RESCAN4(...) __VA_ARGS__
#define MR_DETAIL_RESCAN3(...) \
  MR_DETAIL_RESCAN4(MR_DETAIL_RESCAN4(MR_DETAIL_RESCAN4(MR_DETAIL_RESCAN4(__VA_ARGS__))))
#define MR_DETAIL_RESCAN2(...) \
  MR_DETAIL_RESCAN3(MR_DETAIL_RESCAN3(MR_DETAIL_RESCAN3(MR_DETAIL_RESCAN3(__VA_ARGS__))))
#define MR_DETAIL_RESCAN(...) \
  MR_DETAIL_RESCAN2(MR_DETAIL_RESCAN2(MR_DETAIL_RESCAN2(MR_DETAIL_RESCAN2(__VA_ARGS__))))
#define MR_DETAIL_PARENS ()
#define MR_DETAIL_MEMBERS(OBJECT, ...) MR_DETAIL_RESCAN(MR_DETAIL_MEMBER(OBJECT, __VA_ARGS__))
#define MR_DETAIL_MEMBER(OBJECT, FIRST, ...) \
  OBJECT.FIRST __VA_OPT__(, MR_DETAIL_MEMBER_AGAIN MR_DETAIL_PARENS(OBJECT, __VA_ARGS__))
#define MR_DETAIL_MEMBER_AGAIN() MR_DETAIL_MEMBER

namespace mr {

template <class T>
struct Codec {
  static constexpr bool kMissing = true;
};

namespace detail {

[[noreturn, gnu::cold]] inline void TornKey() {
  throw std::runtime_error("mr: a key or value has too few bytes for its type");
}

template <class U>
U BigEndian(U u) {
  static_assert(std::endian::native == std::endian::little ||
                std::endian::native == std::endian::big);
  if constexpr (std::endian::native == std::endian::big || sizeof(U) == 1) {
    return u;
  } else if constexpr (sizeof(U) == 2) {
    return __builtin_bswap16(u);
  } else if constexpr (sizeof(U) == 4) {
    return __builtin_bswap32(u);
  } else {
    return __builtin_bswap64(u);
  }
}

template <class U>
char* PutBits(char* to, U u) {
  u = BigEndian(u);
  std::memcpy(to, &u, sizeof u);
  return to + sizeof u;
}

template <class U>
U GetBits(const char*& from, const char* end) {
  if (static_cast<std::size_t>(end - from) < sizeof(U)) TornKey();
  U u;
  std::memcpy(&u, from, sizeof u);
  from += sizeof u;
  return BigEndian(u);
}

// The byte before an element (true), or after the last one (false).
inline bool GetMark(const char*& from, const char* end) {
  const auto mark = GetBits<std::uint8_t>(from, end);
  if (mark > 1) TornKey();
  return mark == 1;
}

template <class T>
concept Integer = std::is_integral_v<T> && !std::is_same_v<T, bool> && sizeof(T) <= 8;
template <class T>
concept Real = std::is_same_v<T, double> || std::is_same_v<T, float>;
template <class T>
concept Text = std::is_same_v<T, View> || std::is_same_v<T, std::string>;
template <class T>
concept OwnFields = requires(T& t) { t.mr_key_fields(); };
template <class T>
concept Fields = OwnFields<T> || requires(T& t) { mr_fields_of(t); };

// References to the members of a struct with fields.
template <Fields T>
auto FieldsOf(T& t) {
  if constexpr (OwnFields<T>) {
    return t.mr_key_fields();
  } else {
    return mr_fields_of(t);
  }
}

template <class T>
struct RemoveRefs;
template <class... T>
struct RemoveRefs<std::tuple<T...>> {
  using type = std::tuple<std::remove_cvref_t<T>...>;
};

// The type of a container's elements; void for other types, and for arrays, which have parts.
template <class T>
struct ElementOf {
  using type = void;
};
template <class T>
struct ElementOf<std::optional<T>> {
  using type = T;
};
template <class T>
struct ElementOf<std::vector<T>> {
  using type = T;
};
template <class K, class V>
struct ElementOf<std::map<K, V>> {
  using type = std::pair<K, V>;
};
template <class T>
using Element = typename ElementOf<T>::type;
template <class T>
concept Optional = std::is_same_v<T, std::optional<Element<T>>>;
template <class T>
using WithoutNull = std::conditional_t<Optional<T>, Element<T>, T>;
template <class T>
concept List = !std::is_void_v<Element<T>> && !Optional<T>;

// The parts of a key as std::tuple<...>; void if the key has no parts.
template <class T>
struct PartsOf {
  using type = void;
};
template <class... T>
struct PartsOf<std::tuple<T...>> {
  using type = std::tuple<T...>;
};
template <class A, class B>
struct PartsOf<std::pair<A, B>> {
  using type = std::tuple<A, B>;
};
template <class T, std::size_t N>
struct PartsOf<std::array<T, N>> {
  template <std::size_t... I>
  static std::tuple<std::tuple_element_t<I, std::array<T, N>>...> Make(std::index_sequence<I...>);
  using type = decltype(Make(std::make_index_sequence<N>()));
};
template <Fields T>
struct PartsOf<T> {
  using type = typename RemoveRefs<decltype(FieldsOf(std::declval<T&>()))>::type;
};
template <class T>
using Parts = typename PartsOf<T>::type;

// True if T and all of its parts can be encoded.
template <class T>
consteval bool HasCodec() {
  if constexpr (requires { Codec<T>::kMissing; }) {
    return false;
  } else if constexpr (!std::is_void_v<Element<T>>) {
    return HasCodec<Element<T>>();
  } else if constexpr (!std::is_void_v<Parts<T>>) {
    return []<std::size_t... I>(std::index_sequence<I...>) {
      return (HasCodec<std::tuple_element_t<I, Parts<T>>>() && ...);
    }(std::make_index_sequence<std::tuple_size_v<Parts<T>>>());
  } else {
    return true;
  }
}

}  // namespace detail

template <>
struct Codec<None> {
  using Standard = None;
  static std::size_t size(None, bool) { return 0; }
  static char* put(char* to, None, bool) { return to; }
  static None get(const char*&, const char*, bool, Arena&) { return {}; }
};

template <>
struct Codec<bool> {
  using Standard = bool;
  static std::size_t size(bool, bool) { return 1; }
  static char* put(char* to, bool v, bool) {
    *to = static_cast<char>(v);
    return to + 1;
  }
  static bool get(const char*& from, const char* end, bool, Arena&) {
    return detail::GetBits<std::uint8_t>(from, end) != 0;
  }
};

template <detail::Integer T>
struct Codec<T> {
  using Standard = T;
  using U = std::make_unsigned_t<T>;
  static constexpr U kFlip =
      std::is_signed_v<T> ? static_cast<U>(U{1} << (sizeof(T) * 8 - 1)) : U{0};
  static std::size_t size(T, bool) { return sizeof(T); }
  static char* put(char* to, T v, bool) {
    return detail::PutBits(to, static_cast<U>(static_cast<U>(v) ^ kFlip));
  }
  static T get(const char*& from, const char* end, bool, Arena&) {
    return static_cast<T>(static_cast<U>(detail::GetBits<U>(from, end) ^ kFlip));
  }
};

template <class T>
  requires std::is_enum_v<T>
struct Codec<T> {
  using Standard = T;
  using I = std::underlying_type_t<T>;
  static std::size_t size(T, bool) { return sizeof(T); }
  static char* put(char* to, T v, bool last) { return Codec<I>::put(to, static_cast<I>(v), last); }
  static T get(const char*& from, const char* end, bool last, Arena& arena) {
    return static_cast<T>(Codec<I>::get(from, end, last, arena));
  }
};

template <detail::Real T>
struct Codec<T> {
  using Standard = T;
  using U = std::conditional_t<sizeof(T) == 8, std::uint64_t, std::uint32_t>;
  static constexpr U kSign = U{1} << (sizeof(T) * 8 - 1);
  static std::size_t size(T, bool) { return sizeof(T); }
  static char* put(char* to, T v, bool) {
    // -0 and 0 are one key, and each NaN is the largest one.
    U u = std::bit_cast<U>(v);
    if (u == kSign) u = 0;
    if (detail::IsNan(v)) [[unlikely]]
      return detail::PutBits(to, static_cast<U>(~U{0}));
    return detail::PutBits(to, static_cast<U>(u ^ (AllIfSigned(u) | kSign)));
  }
  static T get(const char*& from, const char* end, bool, Arena&) {
    const U u = detail::GetBits<U>(from, end);
    return std::bit_cast<T>(static_cast<U>(u ^ (~AllIfSigned(u) | kSign)));
  }

 private:
  static U AllIfSigned(U u) { return U{0} - (u >> (sizeof(T) * 8 - 1)); }
};

template <std::size_t N>
struct Codec<Bytes<N>> {
  using Standard = Bytes<N>;
  static std::size_t size(const Bytes<N>&, bool) { return N; }
  static char* put(char* to, const Bytes<N>& v, bool) { return detail::Copy(to, v.data.data(), N); }
  static Bytes<N> get(const char*& from, const char* end, bool, Arena&) {
    if (static_cast<std::size_t>(end - from) < N) detail::TornKey();
    Bytes<N> v{View(from, N)};
    from += N;
    return v;
  }
};

template <detail::Text T>
struct Codec<T> {
  using Standard = T;
  static std::size_t size(View v, bool last) {
    if (last) return v.size();
    std::size_t size = v.size() + 2;
    for (View rest = v; const char* zero = detail::FindZero(rest); ++size) {
      rest.remove_prefix(static_cast<std::size_t>(zero - rest.data()) + 1);
    }
    return size;
  }
  [[gnu::always_inline]] static char* put(char* to, View v, bool last) {
    if (last) return detail::Copy(to, v.data(), v.size());
    to = detail::CopyShortWithoutZero(to, v) ? to + v.size() : PutEscaped(to, v);
    std::memcpy(to, "\0\1", 2);
    return to + 2;
  }
  [[gnu::always_inline]] static T get(const char*& from, const char* end, bool last, Arena& arena) {
    const char* const begin = from;
    if (last) {
      from = end;
      return T(View(begin, static_cast<std::size_t>(end - begin)));
    }
    const char* const zero = NextZero(begin, end);
    if (zero[1] != '\1') [[unlikely]] {
      from = skip(begin, end, false);
      return T(Unescape(begin, from, arena));
    }
    from = zero + 2;
    return T(View(begin, static_cast<std::size_t>(zero - begin)));  // no escapes: no copy
  }
  [[gnu::always_inline]] static const char* skip(const char* from, const char* end, bool last) {
    if (last) return end;
    do {
      from = NextZero(from, end) + 2;
    } while (from[-1] != '\1');
    return from;
  }

 private:
  // A byte follows it.
  [[gnu::always_inline]] static const char* NextZero(const char* from, const char* end) {
    const char* zero = detail::FindZero(View(from, static_cast<std::size_t>(end - from)));
    if (zero == nullptr || zero + 1 == end) detail::TornKey();
    return zero;
  }
  [[gnu::noinline]] static char* PutEscaped(char* to, View v) {
    if (detail::CopyMediumWithoutZero(to, v)) return to + v.size();
    while (const char* zero = detail::FindZero(v)) {
      const auto n = static_cast<std::size_t>(zero - v.data()) + 1;
      std::memcpy(to, v.data(), n);
      to += n;
      *to++ = '\xff';
      v.remove_prefix(n);
    }
    return detail::Copy(to, v.data(), v.size());
  }
  [[gnu::noinline]] static View Unescape(const char* from, const char* stop, Arena& arena) {
    char* const text = arena.take(static_cast<std::size_t>(stop - from));
    char* to = text;
    for (const char* p = from; p != stop - 2; ++p) {
      *to++ = *p;
      if (*p == 0) ++p;  // the FF of an escaped NUL
    }
    return View(text, static_cast<std::size_t>(to - text));
  }
};

template <class T>
struct Codec<Desc<T>> {
  using Standard = Desc<T>;
  // Always has an end mark, because "a" must sort after "ab".
  template <class D>
  static std::size_t size(const D& v, bool) {
    return Codec<T>::size(v.v, false);
  }
  template <class D>
  static char* put(char* to, const D& v, bool) {
    char* const end = Codec<T>::put(to, v.v, false);
    for (; to != end; ++to) *to = static_cast<char>(~*to);
    return end;
  }
  static Desc<T> get(const char*& from, const char* end, bool, Arena& arena) {
    const auto left = static_cast<std::size_t>(end - from);
    constexpr bool kFixed = detail::Integer<T> || detail::Real<T>;
    char fixed[16];
    if (kFixed && left < sizeof(T)) detail::TornKey();
    const std::size_t size = kFixed ? sizeof(T) : left;
    char* const copy = kFixed ? fixed : arena.take(size);
    for (std::size_t i = 0; i < size; ++i) copy[i] = static_cast<char>(~from[i]);
    const char* p = copy;
    Desc<T> v{Codec<T>::get(p, copy + size, false, arena)};
    from += p - copy;
    return v;
  }
};

template <class... T>
struct Codec<std::tuple<T...>> {
  using Standard = std::tuple<T...>;
  static constexpr std::size_t kCount = sizeof...(T);
  template <class Tuple>
  static std::size_t size(const Tuple& v, bool last) {
    return [&]<std::size_t... I>(std::index_sequence<I...>) {
      return (std::size_t{0} + ... + Codec<T>::size(std::get<I>(v), last && I + 1 == kCount));
    }(std::index_sequence_for<T...>());
  }
  template <class Tuple>
  [[gnu::always_inline]] static char* put(char* to, const Tuple& v, bool last) {
    return PutParts(to, v, last, std::index_sequence_for<T...>());
  }
  [[gnu::always_inline]] static std::tuple<T...> get(const char*& from, const char* end, bool last,
                                                     Arena& arena) {
    return GetParts(from, end, last, arena, std::index_sequence_for<T...>());
  }

 private:
  template <class Tuple, std::size_t... I>
  [[gnu::always_inline]] static char* PutParts(char* to, [[maybe_unused]] const Tuple& v,
                                               [[maybe_unused]] bool last,
                                               std::index_sequence<I...>) {
    ((to = Codec<T>::put(to, std::get<I>(v), last && I + 1 == kCount)), ...);
    return to;
  }
  template <std::size_t... I>
  [[gnu::always_inline]] static std::tuple<T...> GetParts([[maybe_unused]] const char*& from,
                                                          [[maybe_unused]] const char* end,
                                                          [[maybe_unused]] bool last,
                                                          [[maybe_unused]] Arena& arena,
                                                          std::index_sequence<I...>) {
    return std::tuple<T...>{Codec<T>::get(from, end, last && I + 1 == kCount, arena)...};
  }
};

template <class A, class B>
struct Codec<std::pair<A, B>> : Codec<std::tuple<A, B>> {
  using Standard = std::pair<A, B>;
  [[gnu::always_inline]] static std::pair<A, B> get(const char*& from, const char* end, bool last,
                                                    Arena& arena) {
    return {Codec<A>::get(from, end, false, arena), Codec<B>::get(from, end, last, arena)};
  }
};

template <class T, std::size_t N>
struct Codec<std::array<T, N>> : Codec<detail::Parts<std::array<T, N>>> {
  using Standard = std::array<T, N>;
  static Standard get(const char*& from, const char* end, bool last, Arena& arena) {
    return std::apply([](auto&&... part) { return Standard{std::move(part)...}; },
                      Codec<detail::Parts<Standard>>::get(from, end, last, arena));
  }
};

// The functions below are templates, because a key or value may be a T, or the type that stores a T
// after its record is gone.
template <detail::Optional T>
struct Codec<T> {
  using Standard = T;
  using E = detail::Element<T>;
  template <class O>
  static std::size_t size(const O& v, bool last) {
    return 1 + (v ? Codec<E>::size(*v, last) : 0);
  }
  template <class O>
  [[gnu::always_inline]] static char* put(char* to, const O& v, bool last) {
    *to++ = v ? '\1' : '\0';
    return v ? Codec<E>::put(to, *v, last) : to;
  }
  [[gnu::always_inline]] static T get(const char*& from, const char* end, bool last, Arena& arena) {
    if (!detail::GetMark(from, end)) return std::nullopt;
    return Codec<E>::get(from, end, last, arena);
  }
};

template <detail::List T>
struct Codec<T> {
  using Standard = T;
  using E = detail::Element<T>;
  template <class L>
  static std::size_t size(const L& v, bool) {
    std::size_t size = 1;
    for (const auto& element : v) size += 1 + Codec<E>::size(element, false);
    return size;
  }
  template <class L>
  static char* put(char* to, const L& v, bool) {
    for (const auto& element : v) {
      *to++ = '\1';
      to = Codec<E>::put(to, element, false);
    }
    *to++ = '\0';
    return to;
  }
  static T get(const char*& from, const char* end, bool, Arena& arena) {
    T v;
    while (detail::GetMark(from, end)) v.insert(v.end(), Codec<E>::get(from, end, false, arena));
    return v;
  }
};

template <detail::Fields T>
struct Codec<T> {
  using Standard = T;
  using Tuple = detail::Parts<T>;
  static std::size_t size(const T& v, bool last) {
    return Codec<Tuple>::size(detail::FieldsOf(v), last);
  }
  [[gnu::always_inline]] static char* put(char* to, const T& v, bool last) {
    return Codec<Tuple>::put(to, detail::FieldsOf(v), last);
  }
  [[gnu::always_inline]] static T get(const char*& from, const char* end, bool last, Arena& arena) {
    T v{};
    detail::FieldsOf(v) = Codec<Tuple>::get(from, end, last, arena);
    return v;
  }
};

namespace detail {
// Whether one of the codecs above encodes T, and not the plugin's own codec.
template <class T>
inline constexpr bool kStandardCodec = false;
template <class T>
  requires requires { typename Codec<T>::Standard; }
inline constexpr bool kStandardCodec<T> = std::is_same_v<typename Codec<T>::Standard, T>;

// At least Codec<T>::size(v, last), without a search for the NULs in strings.
template <class T, class A>
[[gnu::always_inline]] inline std::size_t SizeBound(const A& v, bool last);
template <class T, class A, std::size_t... I>
[[gnu::always_inline]] inline std::size_t PartsSizeBound([[maybe_unused]] const A& v,
                                                         [[maybe_unused]] bool last,
                                                         std::index_sequence<I...>) {
  return (std::size_t{0} + ... +
          SizeBound<std::tuple_element_t<I, T>>(std::get<I>(v), last && I + 1 == sizeof...(I)));
}
template <class T, class A>
inline std::size_t SizeBound(const A& v, bool last) {
  if constexpr (Text<T>) {
    return last ? View(v).size() : 2 * View(v).size() + 2;
  } else if constexpr (kStandardCodec<T> && Fields<T>) {
    return SizeBound<Parts<T>>(FieldsOf(v), last);
  } else if constexpr (kStandardCodec<T> && !std::is_void_v<Parts<T>>) {
    return PartsSizeBound<Parts<T>>(v, last,
                                    std::make_index_sequence<std::tuple_size_v<Parts<T>>>());
  } else {
    return Codec<T>::size(v, last);
  }
}

// `v` is a T, or the type that stores a T: std::string for View.
template <class T, class A>
std::string EncodeAs(const A& v) {
  std::string bytes(Codec<T>::size(v, true), '\0');
  Codec<T>::put(bytes.data(), v, true);
  return bytes;
}
}  // namespace detail

template <class T>
std::string encode(const T& v) {
  return detail::EncodeAs<T>(v);
}

// The result may point into `bytes` and `arena`.
template <class T>
[[gnu::always_inline]] inline T decode(View bytes, Arena& arena) {
  const char* p = bytes.data();
  return Codec<T>::get(p, p + bytes.size(), true, arena);
}

}  // namespace mr
