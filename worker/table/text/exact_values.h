// Parses the types that no plugin can declare from the text that json_rows.cc writes: times of day,
// durations, timestamps in any unit, UUIDs, intervals and 256-bit decimals. No value is rounded.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "worker/table/column_builder.h"
#include "worker/table/schema.h"

namespace mr::table {

// Whether AppendExactText() is the reader of `column`.
bool HasExactReader(const Column& column);
// A ValueAppender.
bool AppendExactText(const Column& column, std::string_view text, ColumnBuilder& out);
// Why AppendExactText() has refused `text`. Empty if `column` has timestamps and `text` is not a
// timestamp at all: the SDK's message then names the options that may help.
[[gnu::cold]] std::string WhyNotExact(const Column& column, std::string_view text);

// Whether `text` is a timestamp that a column with this unit can hold, with or without a zone.
bool FitsTimestamp(std::string_view text, int64_t ticks_per_second);

// Marks the zoned timestamps in a reader's private copy of a schema for AppendExactText(). The
// default parser treats a local time as UTC and drops nanoseconds, as mr::Timestamp promises.
Column WithExactInstants(Column column);

// The nearest type that the readers of CSV and JSON lines support. Kind::kNull, and any type
// without such an equivalent, stays unchanged.
Column NearestForText(const Column& column);
// Fails with kInvalidArgument unless those readers support all types of the table.
Status CheckReadableFromText(const Column& table);

}  // namespace mr::table
