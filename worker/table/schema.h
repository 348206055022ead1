// The names and types of a table's columns.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/abi/mr_abi.h"
#include "common/base/result.h"

namespace mr::table {

enum class Kind : uint8_t {
  kBool,
  kInt,    // of Column::width bytes
  kUint,   // the same
  kFloat,  // the same
  kText,
  kBinary,
  kFixed,  // Column::width bytes
  kTimestamp,
  kDate,
  kDecimal,  // of Column::width bytes; a declared one has 16
  kList,     // one child
  kMap,      // one child: a struct of key and value
  kStruct,
  kNull,   // has nothing but nulls
  kOther,  // no job can declare it
};

// A column, or a part of one. A whole table is a Column of Kind::kStruct without a name.
struct Column {
  // Derives the other members from `format`, a format of the Arrow C Data Interface.
  static Column Of(std::string name, std::string format, bool nullable,
                   std::vector<Column> children = {});
  const Column* Find(std::string_view child) const;  // null if there is none
  friend bool operator==(const Column&, const Column&) = default;

  std::string name;
  std::string format;
  bool nullable = false;
  std::vector<Column> children;
  Kind kind = Kind::kOther;
  uint32_t width = 0;  // bytes of a value, if all have the same size and are not bits
  int precision = 0;   // kDecimal
  int scale = 0;
  int32_t list_size = -1;       // kList without offsets, only in files: the items of every list
  bool takes_integers = false;  // a declared kText also reads integers, as their digits
};

// Errors: kInvalidArgument if the schema is malformed, or nested too deeply.
Result<Column> ImportSchema(const ArrowSchema& schema);
// Fails with kInvalidArgument unless a job may declare this table (mr_abi.h).
Status CheckDeclarable(const Column& table);
// The nearest format that a job may declare to read `column`, whatever its children are. Empty if
// there is none.
std::string DeclarableFormat(const Column& column);

// A Column in the form of the Arrow C Data Interface. Moving it keeps get() valid.
class ExportedSchema {
 public:
  explicit ExportedSchema(const Column& column);
  ExportedSchema(ExportedSchema&&) noexcept;
  ExportedSchema& operator=(ExportedSchema&&) noexcept;
  ~ExportedSchema();
  const ArrowSchema& get() const;

 private:
  struct Node;
  std::unique_ptr<Node> root_;
};

// For messages: "int64", "text", "decimal(15,2)", "list<text>".
std::string TypeText(const Column& column);
// For messages: the printable path of `child`, given that of its parent, which is empty for a
// table. A member is "repo.name", a list's item "tags[]", a map's entry "sizes[].key" and ".value".
std::string ChildPath(const Column& parent, std::string_view parent_path, size_t child);

// A row that cannot have the declared types.
struct BadRow {
  uint32_t index = 0;  // in its batch
  std::string why;     // "column bytes: null"
};

}  // namespace mr::table
