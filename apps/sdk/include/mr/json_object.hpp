// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The argument of map() for `using Input = mr::JsonLines`.
#pragma once

#include <mr/detail/json_per_thread.hpp>
#include <mr/json_value.hpp>

namespace mr {

// One line that is a JSON object. Views and values are valid until the next parse(). Several
// threads may read one object at the same time, but may not share the JsonValues that it returns.
//   void map(const mr::JsonObject& row, Emit& emit) {
//     emit(row.get<View>("repo", "name"), row["payload"]["size"].get<int64_t>(0));
//   }
class JsonObject {
  using Document = detail::JsonDocument;
  template <class T>
  static constexpr bool kIsText = std::is_same_v<T, View> || std::is_same_v<T, std::string>;

 public:
  JsonObject() = default;
  JsonObject(const JsonObject&) = delete;
  JsonObject& operator=(const JsonObject&) = delete;

  View line() const { return documents_.line(); }  // as in the file

  // A member, which may be missing.
  [[gnu::always_inline]] JsonValue operator[](View name) const {
    Document& document = documents_.OfThisThread();
    return JsonValue::Member(document, Document::kNone, Find(document, name), name);
  }
  JsonMembers members() const {
    Document& document = documents_.OfThisThread();
    return {document, document.root()};
  }

  bool has(View name) const { return Find(documents_.OfThisThread(), name) != Document::kNone; }
  // A value's JSON text: 12, "a\n", [1,2], null. Empty if there is no such member.
  View raw(View name) const {
    Document& document = documents_.OfThisThread();
    const std::size_t member = Find(document, name);
    return member == Document::kNone ? View() : document[member].raw;
  }
  // A member converted to T by mr::to<T>. BadRecord if the member is missing or null. NaN,
  // which Python writes for missing values, counts as null unless T is a floating-point type.
  template <class T>
  T get(View name) const {
    Document& document = documents_.OfThisThread();
    const std::size_t member = Find(document, name);
    if (IsAbsent<T>(document, member)) RefuseAbsent(name);
    return to<T>(document.Text(member));
  }
  // The same, but returns `fallback` if the member is missing or null. If T is text, a call such as
  // get<View>("repo", "name") is ambiguous: it follows a path if "repo" is an object with a member
  // "name". row["repo"]["name"].get<View>() and row["repo"].get<View>("name") are unambiguous.
  template <class T>
  T get(View name, T fallback) const {
    Document& document = documents_.OfThisThread();
    const std::size_t member = Find(document, name);
    if (IsAbsent<T>(document, member)) return fallback;
    if constexpr (kIsText<T>) {
      if (document[member].raw[0] == '{') {
        const JsonValue inner = JsonValue(document, member)[View(fallback)];
        if (inner.exists()) return inner.get<T>();
      }
    }
    return to<T>(document.Text(member));
  }

  // has(), raw() and get() for a path of names and indexes: get<View>("commits", 0, "sha"). If T
  // and the last argument are arithmetic, that argument is the fallback: get<int>("a", "b", 0).
  template <detail::JsonStep... Steps>
  bool has(View name, const Steps&... steps) const {
    return Follow((*this)[name], steps...).exists();
  }
  template <detail::JsonStep... Steps>
  View raw(View name, const Steps&... steps) const {
    return Follow((*this)[name], steps...).raw();
  }
  template <class T, class Step, class... More>
    requires(sizeof...(More) > 0 ||
             (kIsText<T> ? detail::JsonArrayIndex<Step> : detail::JsonName<Step>))
  T get(View name, const Step& step, const More&... more) const {
    return GetAt<T>((*this)[name], step, more...);
  }

  // Throws BadRecord unless `line` is a JSON object. Until a nested value is accessed, only its
  // strings and brackets are checked. Keeps a view of `line`.
  void parse(View line) { documents_.Parse(line); }

 private:
  [[gnu::always_inline]] static std::size_t Find(Document& document, View name) {
    return document.Find(document.root(), name);
  }
  template <class T>
  static bool IsAbsent(const Document& document, std::size_t member) {
    return member == Document::kNone || detail::IsJsonNull<T>(document[member].raw);
  }
  [[noreturn, gnu::cold]] void RefuseAbsent(View name) const {
    throw BadRecord("the object has no " + detail::Quote(name) +
                    (has(name) ? ": it is " + std::string(raw(name)) : ""));
  }
  template <class... Steps>
  static JsonValue Follow(JsonValue value, const Steps&... steps) {
    ((value = value[steps]), ...);
    return value;
  }
  template <class T, class Step, class... More>
  static T GetAt(const JsonValue& value, const Step& step, const More&... more) {
    if constexpr (sizeof...(More) > 0) {
      return GetAt<T>(value[step], more...);
    } else if constexpr (std::is_arithmetic_v<T> && std::is_arithmetic_v<Step>) {
      return value.get<T>(static_cast<T>(step));
    } else {
      return value[step].template get<T>();
    }
  }

  mutable detail::JsonPerThread documents_;
};

}  // namespace mr
