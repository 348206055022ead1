// Reads CSV with a job's InputSchema. Columns with inferred types are read as text first, and a
// field is converted only if that loses nothing.
#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "worker/table/arrays.h"
#include "worker/table/column_builder.h"
#include "worker/table/input_warnings.h"
#include "worker/table/text/field_kinds.h"
#include "worker/table/text/text_columns.h"
#include "worker/table/text/text_values.h"

namespace mr::table {
namespace {

// A column whose fields need a check.
struct GuessedColumn {
  size_t index = 0;
  Column column;
  ColumnGuess guess;
  ColumnBuilder values;  // unless it is text
  ArrowArray array{};
  FractionSpellings spellings = {};
};

class InferredCsv final : public TextColumns {
 public:
  Status Open(const InputSchema& schema, const CsvLayout& layout, std::string_view path) {
    DCHECK_EQ(schema.guesses.size(), schema.table.children.size());
    Column fields = WithExactInstants(schema.table);
    for (size_t i = 0; i < fields.children.size(); ++i) {
      Column& column = fields.children[i];
      const std::optional<ColumnGuess>& guess = schema.guesses[i];
      if (!guess || (column.kind == Kind::kText && !guess->is_unseen) || !column.children.empty())
        continue;
      guessed_.push_back({i, column, *guess, ColumnBuilder(column)});
      column = Column::Of(column.name, "u", true);
    }
    MR_ASSIGN_OR_RETURN(fields_, ForCsv(fields, layout, path));
    spelling_ = number_spelling_ = layout.spelling;
    number_spelling_.date_format.clear();
    return {};
  }

  const ArrowArray& Parse(std::span<const mr_bytes> lines, std::vector<BadRow>& bad) override {
    batch_ = fields_->Parse(lines, bad);
    children_.assign(batch_.children, batch_.children + batch_.n_children);
    batch_.children = children_.data();
    for (GuessedColumn& each : guessed_) {
      ArrowArray*& child = children_[each.index];
      if (each.column.kind == Kind::kText) {
        CheckUnseen(each.column, *child);
      } else {
        each.array = Convert(each, *child);
        child = &each.array;
      }
    }
    rows_ += lines.size();
    return batch_;
  }

 private:
  static constexpr uint64_t kNotedRows = 1000;

  const ArrowArray& Convert(GuessedColumn& each, const ArrowArray& fields) {
    const Column& column = each.column;
    const ValueAppender append = AppenderOf(column);
    const bool is_time = column.kind == Kind::kDate || column.kind == Kind::kTimestamp;
    const CsvSpelling& spelling = is_time ? spelling_ : number_spelling_;
    // Noting every field would be slow. With a fixed number of decimals, the first rows show the
    // usual spellings, and TakesWithWarning() gets the others.
    const bool notes_spellings =
        column.kind == Kind::kFloat && each.guess.is_lenient && !each.spellings.is_full() &&
        (each.guess.decimals < 0 || (each.guess.decimals > 0 && rows_ < kNotedRows));
    each.values.Clear();
    for (int64_t row = 0; row < fields.length; ++row) {
      const std::string_view field = FieldAt(fields, row);
      if (!field.empty()) {
        const std::string_view standard = StandardText(field, spelling, scratch_);
        if (notes_spellings && each.spellings.Add(standard)) merged_spellings.is_found = true;
        if (!standard.empty() && KeepsField(column, each.guess, standard) &&
            append(column, standard, each.values)) [[likely]]
          continue;
        if (TakesWithWarning(each, field, standard) && append(column, standard, each.values))
          continue;
        Refuse(column, row, field);
      }
      each.values.AppendNull();
    }
    return each.values.View();
  }

  static bool TakesWithWarning(GuessedColumn& guessed, std::string_view field,
                               std::string_view standard) {
    if (!guessed.guess.is_lenient || guessed.column.kind != Kind::kFloat) return false;
    const FieldKind kind = KindOfField(field, standard);
    if (kind == FieldKind::kTooPrecise) rounded_field.is_found = true;
    if (kind == FieldKind::kReal)
      (guessed.spellings.Add(standard) ? merged_spellings : padded_float).is_found = true;
    return kind == FieldKind::kReal || kind == FieldKind::kTooPrecise;
  }

  void CheckUnseen(const Column& column, const ArrowArray& fields) {
    for (int64_t row = 0; row < fields.length; ++row) {
      const std::string_view field = FieldAt(fields, row);
      if (field.empty()) continue;
      const FieldKind kind = KindOfField(field, StandardText(field, spelling_, scratch_));
      if (kind == FieldKind::kDecorated ||
          (kind < FieldKind::kMarker && kind != FieldKind::kFloatWord))
        return Refuse(column, row, field);
    }
  }

  // Empty for null.
  static std::string_view FieldAt(const ArrowArray& fields, int64_t row) {
    const int64_t at = fields.offset + row;
    return IsNullAt(fields, at) ? std::string_view() : BytesAt(fields, at);
  }

  [[gnu::noinline, gnu::cold]] void Refuse(const Column& column, int64_t row,
                                           std::string_view field) {
    if (misfit_ && misfit_->index <= row) return;
    const FieldKind kind = KindOfField(field, StandardText(field, spelling_, scratch_));
    const bool is_number =
        kind == FieldKind::kReal || kind == FieldKind::kNatural || kind == FieldKind::kNegative;
    const std::string why =
        column.kind == Kind::kText
            ? "may not be meant as text, and the sample of the input had no values in this column"
            : StrCat(IsValueOf(column, field, spelling_) ? "would change as " : "does not fit ",
                     TypeText(column), ", the type that a sample of the input has shown");
    const std::string_view type = !is_number                 ? "str"
                                  : kind == FieldKind::kReal ? "float | None"
                                                             : "int | None";
    misfit_ = {
        static_cast<uint32_t>(row),
        StrCat("column '", Printable(column.name, 100), "': '", Printable(field, 80), "' ", why,
               "; ", OptionsFor(kind, field, spelling_), HowToDeclare(column.name, type))};
  }

  std::unique_ptr<TextColumns> fields_;
  std::vector<GuessedColumn> guessed_;
  CsvSpelling spelling_;
  CsvSpelling number_spelling_;  // has no date format, so that 20260131 stays a number
  std::string scratch_;
  ArrowArray batch_{};
  std::vector<ArrowArray*> children_;
  uint64_t rows_ = 0;  // before the current batch
};

}  // namespace

Result<std::unique_ptr<TextColumns>> TextColumns::ForCsv(const InputSchema& schema,
                                                         const CsvLayout& layout,
                                                         std::string_view path) {
  auto columns = std::make_unique<InferredCsv>();
  MR_RETURN_IF_ERROR(columns->Open(schema, layout, path));
  return columns;
}

}  // namespace mr::table
