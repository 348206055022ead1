// The members of CompiledVariant. Only the source file that compiles them for a type includes this
// header.
#pragma once

#include <memory>
#include <utility>

#include "common/base/compiled_variant.h"

namespace mr {
namespace compiled_variant_internal {

template <class Variant, class T>
Variant MoveFrom(void* value) {
  return Variant(std::in_place_type<T>, std::move(*static_cast<T*>(value)));
}

template <class... Ts>
std::variant<Ts...> MoveAlternative(size_t index, void* value) {
  static constexpr std::variant<Ts...> (*kMoves[])(void*) = {&MoveFrom<std::variant<Ts...>, Ts>...};
  return kMoves[index](value);
}

}  // namespace compiled_variant_internal

template <class... Ts>
CompiledVariant<Ts...>::CompiledVariant() {}
template <class... Ts>
CompiledVariant<Ts...>::CompiledVariant(size_t index, void* value)
    : std::variant<Ts...>(compiled_variant_internal::MoveAlternative<Ts...>(index, value)) {}
template <class... Ts>
CompiledVariant<Ts...>::CompiledVariant(const CompiledVariant& other)
    : std::variant<Ts...>(static_cast<const std::variant<Ts...>&>(other)) {}
template <class... Ts>
CompiledVariant<Ts...>::CompiledVariant(CompiledVariant&& other) noexcept
    : std::variant<Ts...>(static_cast<std::variant<Ts...>&&>(other)) {}
template <class... Ts>
CompiledVariant<Ts...>::~CompiledVariant() {}

// Both assignments construct a new value. Assigning alternative by alternative would double the
// code. The argument may be a part of this object, so it is moved out before this is destroyed.
template <class... Ts>
CompiledVariant<Ts...>& CompiledVariant<Ts...>::operator=(const CompiledVariant& other) {
  *this = CompiledVariant(other);
  return *this;
}
template <class... Ts>
CompiledVariant<Ts...>& CompiledVariant<Ts...>::operator=(CompiledVariant&& other) noexcept {
  CompiledVariant taken(std::move(other));
  std::destroy_at(this);
  std::construct_at(this, std::move(taken));
  return *this;
}

}  // namespace mr

// Compiles the members of `Type`, an alias of a CompiledVariant. Use it in the global namespace.
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type
#define MR_COMPILE_VARIANT(Type)                   \
  template Type::CompiledVariant();                \
  template Type::CompiledVariant(size_t, void*);   \
  template Type::CompiledVariant(const Type&);     \
  template Type::CompiledVariant(Type&&) noexcept; \
  template Type& Type::operator=(const Type&);     \
  template Type& Type::operator=(Type&&) noexcept; \
  template Type::~CompiledVariant()
// NOLINTEND(bugprone-macro-parentheses)
