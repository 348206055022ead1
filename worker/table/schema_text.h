// Writes the columns of a table as text, reads them back, and unites the columns of two tables.
//
// The text is a JSON array with an object for each column:
//   [{"name":"tags","type":"list<text>","format":"+l","nullable":true,"children":[…]}]
// "format" is that of the Arrow C Data Interface. "type" is for people, and only at the top level.
// "children", "extension" and "extension_metadata" are left out if they are empty. A text that is
// not UTF-8 is in a member such as "name_hex" instead.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "worker/table/schema.h"

namespace mr::table {

// Equal tables have equal texts.
std::string SchemaToText(const Column& table);
// Ignores members that it does not know. Errors: kInvalidArgument.
Result<Column> SchemaFromText(std::string_view text);

// The narrowest type for the values of both `first` and `second`, which are tables or columns. The
// members of a struct are paired by their exact names and keep the order of `first`; a member that
// one side lacks is nullable. Two results cannot hold every value, so the conversion must check
// each: double for a 64-bit integer and a float, and the finer unit of two times.
// Errors: kInvalidArgument, such as "column 'zip' is int64 in FIRST_NAME, but text in SECOND_NAME".
Result<Column> UniteSchemas(const Column& first, std::string_view first_name, const Column& second,
                            std::string_view second_name);
// UniteSchemas() for types that tasks have inferred from their own values. It has more results that
// need such a check: uint64 for uint64 and a signed integer, the larger scale of two decimals, and
// a struct for a struct and a map that IsOfEmptyDicts().
Result<Column> UniteInferredSchemas(const Column& first, std::string_view first_name,
                                    const Column& second, std::string_view second_name);

// Parquet has no struct without members, so a task that has seen only empty dicts writes a map from
// text to nulls.
bool IsOfEmptyDicts(const Column& column);

// Whether `column` is a list whose items have no type. pandas gives that for empty maps, too.
bool IsOfEmptyLists(const Column& column);

}  // namespace mr::table
