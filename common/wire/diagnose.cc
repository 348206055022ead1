// Defines the members that diagnose.h declares, for each row of the table.
#include "common/wire/diagnose.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

#include "common/wire/diagnostic_table.h"

namespace mr::wire {
namespace {

using diagnostic_table::kRows;
static_assert(std::ranges::adjacent_find(kRows, std::ranges::greater_equal(),
                                         &DiagnosticRow::code) == std::end(kRows));

consteval size_t CountPlaceholders(std::string_view text) {
  size_t count = 0;
  for (size_t at = text.find("{}"); at != text.npos; at = text.find("{}", at + 2)) ++count;
  return count;
}

consteval const DiagnosticRow& RowNamed(std::string_view name) {
  return *std::ranges::find(kRows, name, &DiagnosticRow::name);
}

template <size_t kIndex>
consteval auto NameOfRow() {
  char text[kRows[kIndex].name.size() + 1] = {};
  std::ranges::copy(kRows[kIndex].name, text);
  return DiagnosticName(text);
}

}  // namespace

template <DiagnosticName kName>
constinit const DiagnosticRow RowWithName<kName>::kRow = RowNamed(kName.text);
template <DiagnosticName kName, size_t kArguments>
constinit const DiagnosticRow* const RowWithArguments<kName, kArguments>::kRow =
    &kDiagnostic<kName>;

// Taking their addresses makes the compiler emit both members for each row.
template <size_t... kIndex>
consteval auto AddressesOfRows(std::index_sequence<kIndex...>) {
  return std::array<const void*, sizeof...(kIndex)>{
      &RowWithArguments<NameOfRow<kIndex>(), CountPlaceholders(kRows[kIndex].text)>::kRow...};
}
[[gnu::used]] constexpr auto kAddresses =
    AddressesOfRows(std::make_index_sequence<std::size(kRows)>());

std::span<const DiagnosticRow> DiagnosticRows() { return kRows; }
std::span<const CodePart> CodeParts() { return diagnostic_table::kParts; }

}  // namespace mr::wire
