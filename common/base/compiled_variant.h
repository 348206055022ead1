// A std::variant that is quick to compile, for variants with many large alternatives.
//
// With std::variant, each source file that copies, moves or destroys a message compiles that code
// for every alternative. Here these operations are only declared. One source file compiles them,
// with MR_COMPILE_VARIANT of compiled_variant_members.h. Comparisons, std::get and std::visit work
// as usual.
#pragma once

#include <concepts>
#include <cstddef>
#include <variant>

namespace mr {

template <class... Ts>
class CompiledVariant : public std::variant<Ts...> {
 public:
  CompiledVariant();
  template <class T>
    requires(std::same_as<T, Ts> || ...)
  CompiledVariant(T value)  // NOLINT(google-explicit-constructor): converts like std::variant
      : CompiledVariant(IndexOf<T>(), &value) {}
  CompiledVariant(const CompiledVariant& other);
  CompiledVariant(CompiledVariant&& other) noexcept;
  CompiledVariant& operator=(const CompiledVariant& other);
  CompiledVariant& operator=(CompiledVariant&& other) noexcept;
  ~CompiledVariant();

 private:
  // Moves from `value`, which points to an object of the alternative `index`.
  CompiledVariant(size_t index, void* value);

  template <class T>
  static consteval size_t IndexOf() {
    size_t index = 0;
    ((!std::same_as<T, Ts> && ++index) && ...);
    return index;
  }
};

}  // namespace mr

template <class... Ts>
struct std::variant_size<mr::CompiledVariant<Ts...>> : std::variant_size<std::variant<Ts...>> {};
template <size_t I, class... Ts>
struct std::variant_alternative<I, mr::CompiledVariant<Ts...>>
    : std::variant_alternative<I, std::variant<Ts...>> {};
