#include "worker/table/text/result_table.h"

#include <set>

#include "apps/python/batch.hpp"
#include "common/base/little_endian.h"
#include "worker/table/text/result_column.h"

namespace mr::table {
namespace {

using TypeNames = std::set<std::string>;

Status ForEachResultLine(const TextSource& source, const TextSink& take) {
  std::string open;  // the start of a line that continues in the next block
  bool more = true;
  MR_RETURN_IF_ERROR(source([&](std::string_view block) {
    for (size_t end; more && (end = block.find('\n')) != block.npos; block.remove_prefix(end + 1)) {
      more = take(open.empty() ? block.substr(0, end) : open.append(block, 0, end));
      open.clear();
    }
    open += block;
    return more;
  }));
  if (more && !open.empty()) take(open);
  return {};
}

StringTypes StringTypesOf(const Json& table) {
  StringTypes types;
  const Json members = table.value("members", Json::object());
  for (const auto& [path, names] : members.items()) {
    if (names.size() == 1 && IsStringType(names[0])) types[path] = names[0];
  }
  return types;
}

// Lines that are JSON objects. Their members are the columns.
class JsonResult {
 public:
  explicit JsonResult(const StringTypes& types) : root_(types) {}

  bool Observe(std::string_view line) {
    if (IsBlank(line)) return true;
    is_valid_ = Parse(line);
    if (is_valid_) root_.ObserveObject(json_, json_.root());
    return is_valid_;
  }
  bool is_table() { return is_valid_ && !root_.members().empty(); }

  std::vector<Column> Decide(Json& notes) {
    std::vector<Column> columns;
    for (ResultColumn& member : root_.members()) {
      columns.push_back(member.Decide(false));
      if (member.is_quoted()) notes["quoted"].push_back(columns.back().name);
    }
    notes["rounded"] = json_.rounded();
    return columns;
  }

  bool Append(std::string_view line, ColumnBuilder& out) {
    return IsBlank(line) || (Parse(line) && root_.AppendObject(json_, json_.root(), out));
  }

 private:
  static bool IsBlank(std::string_view line) {
    return line.find_first_not_of(" \t\r\v\f") == line.npos;
  }
  bool Parse(std::string_view line) {
    return json_.ParseObject(line.substr(line.starts_with("\xef\xbb\xbf") ? 3 : 0));
  }

  ResultJson json_;
  ResultColumn root_;
  bool is_valid_ = true;
};

// Lines whose fields have tabs between them. `recorded` has the type names of each field.
class TsvResult {
 public:
  TsvResult(StringTypes types, std::vector<TypeNames> recorded)
      : types_(std::move(types)), recorded_(std::move(recorded)) {
    // A line that the job has formatted itself has any number of fields.
    if (!recorded_.empty() && !recorded_[0].contains("line") && !recorded_[0].contains("raw"))
      fields_max_ = recorded_.size();
  }

  bool Observe(std::string_view line) {
    SplitLine(line);
    while (fields_.size() < texts_.size()) AddField();
    for (size_t i = 0; i < texts_.size(); ++i) {
      Field& field = fields_[i];
      if (texts_[i].empty()) continue;
      field.is_binary = field.is_binary || !IsValidUtf8(texts_[i]);
      if (field.form == Form::kJson && !json_.ParseField(texts_[i])) field.form = Form::kText;
      if (field.form == Form::kJson) field.values.Observe(json_, 0);
      if (field.form == Form::kString) field.values.ObserveString(texts_[i]);
    }
    return true;
  }

  std::vector<Column> Decide(Json& /*notes*/) {
    if (fields_.empty()) return {Column::Of("key", "u", true), Column::Of("value", "u", true)};
    std::vector<Column> columns;
    for (Field& field : fields_) {
      Column& type = columns.emplace_back(field.values.Decide(field.form == Form::kString));
      if (field.values.is_mixed()) field.form = Form::kText;
      if (field.form == Form::kText)
        type = Column::Of(type.name, field.is_binary ? "z" : "u", true);
    }
    return columns;
  }

  bool Append(std::string_view line, ColumnBuilder& out) {
    SplitLine(line);
    for (size_t i = 0; i < fields_.size(); ++i) {
      if (i >= texts_.size()) {
        out.child(i).AppendNull();
      } else if (!AppendField(fields_[i], texts_[i], out.child(i))) {
        return false;
      }
    }
    out.EndStruct();
    return texts_.size() <= fields_.size();
  }

 private:
  // kString: the text of a decimal or a time, as JSON would have it between quotes.
  enum class Form : uint8_t { kText, kJson, kString };
  struct Field {
    ResultColumn values;
    Form form;
    bool has_null;
    bool is_binary;
  };

  void AddField() {
    const size_t index = fields_.size();
    const std::string name = index == 0 ? "key" : index == 1 ? "value" : StrCat("value", index);
    TypeNames names = index < recorded_.size() ? recorded_[index] : TypeNames();
    const bool has_null = names.contains("null");
    for (const char* flag : {"null", "empty", "tab"}) names.erase(flag);
    if (names.contains("decimal")) names.erase("int");
    const bool is_binary = names == TypeNames{"bytes"};
    const TypeNames of_json = {"bool", "int", "float", "json", "raw"};
    Form form = std::ranges::includes(of_json, names) ? Form::kJson : Form::kText;
    if (names.size() == 1 && !is_binary && IsStringType(*names.begin())) {
      form = Form::kString;
      types_["/" + name] = *names.begin();
    }
    fields_.push_back({ResultColumn(types_, name, "/" + name), form, has_null, is_binary});
  }

  void SplitLine(std::string_view line) {
    texts_.clear();
    for (size_t end; texts_.size() + 1 < fields_max_ && (end = line.find('\t')) != line.npos;
         line.remove_prefix(end + 1))
      texts_.push_back(line.substr(0, end));
    texts_.push_back(line);
  }

  bool AppendField(const Field& field, std::string_view text, ColumnBuilder& out) {
    if (text.empty() && (field.has_null || field.form != Form::kText)) {
      out.AppendNull();
      return true;
    }
    if (field.form == Form::kString) return field.values.AppendString(text, out);
    if (field.form == Form::kJson)
      return json_.ParseField(text) && field.values.Append(json_, 0, out);
    out.AppendBytes(text);
    return out.value_bytes() <= INT32_MAX;
  }

  StringTypes types_;
  const std::vector<TypeNames> recorded_;
  size_t fields_max_ = SIZE_MAX;  // the last field may contain tabs
  std::vector<Field> fields_;
  std::vector<std::string_view> texts_;  // of the current line
  ResultJson json_;
};

struct TextPiece {
  void Append(std::string_view more) { bytes += more; }
  bool Print(const TextSink& print) const {
    std::string size;
    AppendLittle<uint64_t>(size, bytes.size());
    return print(size) && print(bytes);
  }

  std::string bytes;
};

// `result` is a JsonResult or a TsvResult that has observed all lines.
Status PrintResult(auto& result, const TextSource& source, const TextSink& print) {
  constexpr size_t kBatchTextBytes = 4u << 20;
  Json notes{{"quoted", Json::array()}, {"rounded", ""}};
  const Column table = Column::Of("", "+s", false, result.Decide(notes));
  const ExportedSchema schema(table);
  ColumnBuilder rows(table);
  size_t bytes = 0;
  const auto flush = [&] {
    TextPiece piece;
    python::AppendBatch(schema.get(), rows.View(), piece);
    rows.Clear();
    bytes = 0;
    return piece.Print(print);
  };
  if (!TextPiece{DumpJson(notes)}.Print(print) || !flush()) return {};
  bool fits = true;
  MR_RETURN_IF_ERROR(ForEachResultLine(source, [&](std::string_view line) {
    fits = result.Append(line, rows);
    bytes += line.size() + 1;
    return fits && (bytes < kBatchTextBytes || flush());
  }));
  if (!fits) {
    return Fail(ErrorCode::kInvalidArgument,
                "the output has changed while it was read, or has a value of 2 GiB or more");
  }
  if (rows.length() > 0) flush();
  return {};
}

}  // namespace

Status PrintTextPieces(const TextSource& source, const Json& table, const TextSink& print) {
  const auto fields = table.value("fields", std::vector<TypeNames>());
  const StringTypes types = StringTypesOf(table);
  const TypeNames whole_lines = {"json", "line", "raw"};
  if (fields.empty() || (fields.size() == 1 && std::ranges::includes(whole_lines, fields[0]))) {
    JsonResult json(types);
    MR_RETURN_IF_ERROR(ForEachResultLine(source, std::bind_front(&JsonResult::Observe, &json)));
    if (json.is_table()) return PrintResult(json, source, print);
  }
  TsvResult tsv(types, fields);
  MR_RETURN_IF_ERROR(ForEachResultLine(source, std::bind_front(&TsvResult::Observe, &tsv)));
  return PrintResult(tsv, source, print);
}

}  // namespace mr::table
