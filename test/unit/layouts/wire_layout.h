// Derives the layout of a message from its C++ type, by the rules of common/wire/codec_fields.h.
#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/codec_fields.h"
#include "common/wire/protocol.h"
#include "test/unit/layouts/layout.h"

namespace mr::test {

// The last part of the template argument in a signature: "kMap" of "… [with V = mr::Phase::kMap]".
// For a value without an enumerator, the compilers print a cast, and the result contains ')'.
inline std::string LastNameIn(std::string_view signature) {
  signature = signature.substr(0, signature.rfind(']'));
  return std::string(signature.substr(signature.find_last_of(": ") + 1));
}
template <auto V>
const char* SignatureOfValue() {
  return __PRETTY_FUNCTION__;
}
template <class T>
const char* SignatureOfType() {
  return __PRETTY_FUNCTION__;
}

class WireLayout {
 public:
  using Type = std::vector<std::string>;

  // The order of the calls is part of the layout: add new messages last.
  template <class... Messages>
  void AddRoots() {
    (AddField(kRootTable, std::string(MrName(Messages())), TypeOf<Messages>("")), ...);
  }
  const Layout& layout() const { return layout_; }

 private:
  static constexpr size_t kEnumValues = 64;

  static Type Prefixed(const char* word, Type type, const Type& more = {}) {
    type.insert(type.begin(), word);
    type.insert(type.end(), more.begin(), more.end());
    return type;
  }

  void AddField(const std::string& table, std::string name, Type type) {
    const auto number = static_cast<int>(layout_[table].size());
    layout_[table][number] = {std::move(name), std::move(type)};
  }

  // `place` names the table of a variant, which has no name of its own.
  template <class T>
  Type TypeOf(const std::string& place) {
    namespace fields = wire::fields;
    if constexpr (std::is_same_v<T, bool>) {
      return {"bool"};
    } else if constexpr (std::is_enum_v<T>) {
      return {"enum", EnumTable<T>(std::make_index_sequence<kEnumValues>())};
    } else if constexpr (std::is_integral_v<T>) {
      return {StrCat(std::is_signed_v<T> ? "i" : "u", 8 * sizeof(T))};
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, Secret>) {
      return {"text"};
    } else if constexpr (std::is_same_v<T, wire::Sizes>) {
      return {"sizes"};
    } else if constexpr (fields::kIsStrongId<T>) {
      return {"u64"};
    } else if constexpr (fields::kIsOptional<T>) {
      return Prefixed("optional", TypeOf<typename T::value_type>(place));
    } else if constexpr (fields::kIsVector<T>) {
      return Prefixed("list", TypeOf<typename T::value_type>(place));
    } else if constexpr (fields::kIsMap<T>) {
      return Prefixed("map", TypeOf<typename T::key_type>(place),
                      TypeOf<typename T::mapped_type>(place));
    } else if constexpr (fields::kIsVariant<T>) {
      AddKinds(place, static_cast<const T*>(nullptr));
      return {"variant", place};
    } else if constexpr (std::is_same_v<T, wire::MapOutputs>) {
      return TypeOf<wire::MapOutputTable>(place);
    } else if constexpr (fields::IdStruct<T>) {
      // Inline, because readers accept no additions to an id.
      Type type{"("};
      const auto add = [&](const Type& part) { type.insert(type.end(), part.begin(), part.end()); };
      const T id{};
      std::apply([&]<class... Part>(const Part&...) { (add(TypeOf<Part>(place)), ...); },
                 fields::Parts(id));
      add({")"});
      return type;
    } else {
      return {StructTable<T>()};
    }
  }

  template <class T>
  std::string StructTable() {
    const T value{};
    std::string table(MrName(value));
    if (!layout_.emplace(table, LayoutTable()).second) return table;
    const std::vector<std::string_view> names = wire::SplitFieldNames(MrFieldNames(value));
    [[maybe_unused]] const auto next_name = [&] {
      return std::string(Trim(names.at(layout_[table].size())));
    };
    MrVisit(value, [&]<class... Field>(const Field&...) {
      (AddField(table, next_name(), TypeOf<Field>(StrCat(table, ".", next_name()))), ...);
    });
    return table;
  }

  template <class... Kinds>
  void AddKinds(const std::string& table, const CompiledVariant<Kinds...>* /*variant*/) {
    for (const auto& [tag, name] : {std::pair(int{Kinds::kTag}, StructTable<Kinds>())...})
      layout_[table][tag] = {name, {name}};
  }

  template <class E, size_t... Values>
  std::string EnumTable(std::index_sequence<Values...> /*values*/) {
    std::string table = LastNameIn(SignatureOfType<E>());
    int value = 0;
    for (const char* signature : {SignatureOfValue<static_cast<E>(Values)>()...}) {
      const std::string name = LastNameIn(signature);
      if (name.starts_with('k')) layout_[table][value] = {name, {"value"}};
      ++value;
    }
    return table;
  }

  Layout layout_;
};

}  // namespace mr::test
