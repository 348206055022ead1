// Writes the C++ declarations with which a job reads a table.
#pragma once

#include <string>
#include <string_view>

#include "worker/table/schema.h"

namespace mr::table {

// Structs with MR_COLUMNS that compile after #include <mr/mr.hpp>: the nested ones, then the row.
// The row's name is made from `name`, which may be any text: "web_visits" gives WebVisits. A column
// that a struct cannot declare becomes a comment, as do those after its 128th member. A member
// that cannot have the name of its column gets a similar one, and the struct gets kColumnNames.
std::string StructText(const Column& table, std::string_view name);

// The type of a member for `column`, without its own std::optional: "mr::Decimal<15, 2>". For
// messages, so a struct is just "a struct". Empty if the column cannot be declared.
std::string MemberTypeText(const Column& column);

}  // namespace mr::table
