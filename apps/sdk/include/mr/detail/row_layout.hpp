// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Decides which lines of a file are rows, and how a CSV file separates and names its columns. The
// engine and the test host share these rules. The layout depends only on the beginning of a file,
// so all of its splits agree on it.
//
// This header includes only csv_escapes.hpp of the SDK, and jobs do not need it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <mr/mr_abi.h>
#include <mr/detail/csv_escapes.hpp>

namespace mr::rows {

using View = std::string_view;

inline constexpr std::uint32_t kRowFlags = MR_JOB_CSV_ROWS | MR_JOB_JSON_ROWS | MR_JOB_PAIR_ROWS;
inline constexpr View kByteOrderMark = "\xef\xbb\xbf";
inline constexpr View kSeparators = ",;\t|";  // the candidates for automatic detection
// The limit for one quoted field. The field is held in memory until its end is found, and if a
// quote is stray, there may be no end in the whole file.
inline constexpr std::size_t kQuotedBytesMax = 64u << 20;
inline constexpr std::size_t kSampleBytes = 32u << 10;
inline constexpr std::size_t kSampleRows = 50;

inline constexpr View kNeedsRebuild =
    "--csv-separator: the plugin splits rows at commas only, because it was built with an earlier "
    "SDK or does not set MR_JOB_CSV_ROWS. Build it again";

// The size of the line end with which `text` begins; 0 if there is none. CR CR LF is what a program
// on Windows produces when it writes CR LF to a file in text mode.
inline std::size_t LineEndSize(View text) {
  if (text.starts_with('\n')) return 1;
  if (!text.starts_with('\r')) return 0;
  return text.starts_with("\r\n") ? 2 : text.starts_with("\r\r\n") ? 3 : 1;
}

inline std::size_t LineSize(View text) {
  const auto end =
      std::find_if(text.begin(), text.end(), [](char c) { return c == '\n' || c == '\r'; });
  return static_cast<std::size_t>(end - text.begin());
}

struct RowEnd {
  std::size_t size = 0;  // without the line end
  bool is_open = false;  // the text ends within a quoted field
  bool is_torn = false;  // a quoted field spans several lines, but is not closed properly
};

// The end of the CSV row with which `text` begins. If a quoted field is damaged, the row ends with
// the line in which that field begins.
inline RowEnd FindRowEnd(View text, char separator) {
  const auto damaged = [text](std::size_t field, std::size_t end) {
    const std::size_t size = field + LineSize(text.substr(field));
    return RowEnd{size, end == text.size(), size + LineEndSize(text.substr(size)) < end};
  };
  const auto ends_row = [text](std::size_t at) {
    return at == text.size() || text[at] == '\n' || text[at] == '\r';
  };
  for (std::size_t at = 0, field = 0;; field = ++at) {
    if (text.substr(at).starts_with('"')) {
      do {  // "" is an escaped quote in the field
        at = text.find('"', at + 1);
        if (at == View::npos) return damaged(field, text.size());
      } while (text.substr(++at).starts_with('"'));
    } else {
      while (!ends_row(at) && text[at] != separator) ++at;
    }
    if (ends_row(at)) return {at};
    if (text[at] != separator) return damaged(field, at);
  }
}

// Whether a row has only white space and separators, which is how a spreadsheet saves an empty row.
// `""` alone is a value: the only way to write an empty one in a file with one column.
inline bool IsEmptyRow(View row, char separator) {
  for (std::size_t at = 0; at < row.size(); ++at) {
    const char c = row[at];
    if (c == separator || c == ' ' || c == '\t' || c == '\x1a') continue;  // 1a ends a DOS file
    if (c != '"' || row.size() == 2 || at + 1 == row.size() || row[++at] != '"') return false;
    if (at + 1 < row.size() && row[at + 1] != separator) return false;
  }
  return true;
}

enum class Verdict : std::uint8_t { kRecord, kSkipped, kEmpty, kRepeatedHead };

struct Layout {
  std::uint32_t flags = 0;  // MR_JOB_* of the job that reads the file
  char separator = ',';
  std::uint64_t data_begin = 0;    // earlier rows are not records: a sep= line, skipped rows
  std::uint64_t skipped_rows = 0;  // by --skip-header
  std::string head;                // MR_JOB_HEAD_ROW: the row that names the columns
  std::uint64_t head_offset = 0;
  bool has_columns = false;  // the header has several columns, or rows have a key and a value
  bool exact_width = false;  // see mr_records
  bool has_no_data = false;  // --skip-header has left nothing
  // Another separator fits the rows as well as the comma, which was chosen.
  bool has_doubtful_separator = false;
  std::string problem;  // why the file cannot be read, and the remedy

  // Classifies the row at `offset` of the file. Strips a leading byte order mark from the row,
  // because concatenated files have such marks in the middle.
  Verdict Judge(View& row, std::uint64_t offset) const {
    if (offset < data_begin) return Verdict::kSkipped;
    if ((flags & MR_JOB_PAIR_ROWS) != 0)  // without values, an empty line is the empty key
      return row.empty() && has_columns ? Verdict::kEmpty : Verdict::kRecord;
    if ((flags & kRowFlags) == 0) return Verdict::kRecord;
    if (!head.empty() && offset == head_offset) return Verdict::kRecord;
    if (row.starts_with(kByteOrderMark)) row.remove_prefix(kByteOrderMark.size());
    if (IsEmptyRow(row, (flags & MR_JOB_CSV_ROWS) != 0 ? separator : ' ')) return Verdict::kEmpty;
    return has_columns && row == head ? Verdict::kRepeatedHead : Verdict::kRecord;
  }

  // Calls visit(row) for each row of a line that may contain CRs.
  template <class Visit>
  void EachRow(View line, Visit visit) const {
    // A value may contain a CR, so split a line of pairs only if a CR lies between two TABs.
    const std::size_t tab = line.find('\t');
    if ((flags & MR_JOB_PAIR_ROWS) != 0 && line.find('\t', line.find('\r', tab)) == View::npos)
      return visit(line.ends_with('\r') && tab != View::npos ? line.substr(0, line.size() - 1)
                                                             : line);
    do {
      const bool is_csv = (flags & MR_JOB_CSV_ROWS) != 0;
      const std::size_t size = is_csv ? FindRowEnd(line, separator).size : LineSize(line);
      visit(line.substr(0, size));
      line.remove_prefix(size + LineEndSize(line.substr(size)));
    } while (!line.empty());
  }
};

namespace detail {

// What the fields of a row look like.
struct Shape {
  std::size_t index = 0;  // among the rows of the sample, including empty ones
  std::size_t fields = 0;
  std::size_t filled = 0;  // fields that are not empty
  std::size_t width = 0;   // fields up to the last one that is not empty
  std::size_t numbers = 0;

  bool could_be_names() const { return filled == width && numbers == 0; }
};

inline Shape ShapeOf(View row, char separator) {
  Shape shape;
  bool quoted = false, may_open = true, is_filled = false, has_digit = false, has_text = false;
  for (std::size_t at = 0; at <= row.size(); ++at) {
    if (at == row.size() || (row[at] == separator && !quoted)) {
      ++shape.fields;
      if (is_filled) shape.width = shape.fields;
      shape.filled += is_filled ? 1 : 0;
      shape.numbers += has_digit && !has_text ? 1 : 0;
      is_filled = has_digit = has_text = false;
      may_open = true;
      continue;
    }
    const char c = row[at];
    if (c == '"' && (quoted || may_open)) {
      quoted = !quoted;
      may_open = true;
      continue;
    }
    // A quote may open a field after any candidate separator. Otherwise, a wrong candidate would be
    // counted within quoted fields.
    may_open = c == ' ' || kSeparators.find(c) != View::npos;
    if (c == ' ' || c == '\t') continue;
    is_filled = true;
    if (c >= '0' && c <= '9')
      has_digit = true;
    else if (View("+-.,:/%").find(c) == View::npos)
      has_text = true;
  }
  return shape;
}

// The first rows of `text` that are not empty.
inline std::vector<Shape> Sample(View text, char separator) {
  const bool is_cut = text.size() >= kSampleBytes;
  text = text.substr(0, kSampleBytes);
  std::vector<Shape> shapes;
  for (std::size_t index = 0; !text.empty() && shapes.size() < kSampleRows; ++index) {
    const RowEnd end = FindRowEnd(text, separator);
    if (is_cut && (end.is_open || end.size == text.size()) && !shapes.empty()) break;
    Shape shape = ShapeOf(text.substr(0, end.size), separator);
    shape.index = index;
    if (shape.filled > 0) shapes.push_back(shape);
    text.remove_prefix(end.size + LineEndSize(text.substr(end.size)));
  }
  return shapes;
}

struct Separator {
  char value = 0;
  bool is_doubtful = false;
};

// Detects the separator of a text that begins with a header; 0 if the header has none. If several
// fit, returns the comma, as doubtful. A job that reads by name then fails if it misses a column.
inline Separator SeparatorOfNames(View text) {
  std::string present, fitting;
  for (const char separator : kSeparators) {
    const std::vector<Shape> rows = Sample(text, separator);
    if (rows.empty() || rows[0].fields < 2) continue;
    std::size_t split = 0, fit = 0;
    for (std::size_t i = 1; i < rows.size(); ++i) {
      split += rows[i].fields > 1 ? 1 : 0;
      fit += rows[i].fields >= rows[0].fields && rows[i].width <= rows[0].fields ? 1 : 0;
    }
    if (split > 0 || rows.size() == 1) present += separator;
    if (2 * fit >= rows.size()) fitting += separator;
  }
  if (present.empty()) return {};
  if (present.size() == 1) return {present[0]};
  return fitting.size() == 1 ? Separator{fitting[0]} : Separator{',', !fitting.empty()};
}

inline bool HasOnlyDecimalCommas(View row) {
  const auto is_digit = [row](std::size_t at) {
    return at < row.size() && row[at] >= '0' && row[at] <= '9';
  };
  for (std::size_t at = row.find(','); at != View::npos; at = row.find(',', at + 1)) {
    if (at == 0 || !is_digit(at - 1) || !is_digit(at + 1)) return false;
  }
  return true;
}

// Without a header, a separator other than the comma must give all rows the same number of fields.
inline void DetectSeparatorOfData(View text, Layout& layout) {
  std::string fitting;
  for (const char separator : kSeparators.substr(1)) {
    const std::vector<Shape> rows = Sample(text, separator);
    const auto is_alike = [&rows](const Shape& row) { return row.fields == rows[0].fields; };
    if (!rows.empty() && rows[0].fields > 1 && std::all_of(rows.begin(), rows.end(), is_alike))
      fitting += separator;
  }
  layout.has_doubtful_separator = fitting.size() > 1;
  if (fitting.size() != 1) return;
  const auto with_commas = Sample(text, ',');
  if (std::any_of(with_commas.begin(), with_commas.end(),
                  [](const Shape& row) { return row.fields == 1; })) {
    layout.separator = fitting[0];
  } else if (HasOnlyDecimalCommas(text.substr(0, LineSize(text)))) {
    const std::string other = fitting == "\t" ? "tab" : "'" + fitting + "'";
    layout.problem = "the fields may be separated by ',' or by " + other +
                     ": choose one, as in --csv-separator " + other;
  } else {
    layout.has_doubtful_separator = true;
  }
}

// With --skip-header, the column names follow the skipped rows, unless they are in the first row
// and the other skipped rows hold units or the like. `first` is the text from the first row on, and
// `rest` is the text after the skipped rows.
inline bool FirstRowHasNames(View first, View rest, char separator) {
  const std::vector<Shape> top = Sample(first, separator), data = Sample(rest, separator);
  if (top.empty() || data.empty()) return false;
  if (top[0].fields == 1) return data[0].fields == 1 && data[0].numbers == 1;
  // An index column has no name.
  const bool names_all = top[0].width >= std::max<std::size_t>(data[0].width, 2) &&
                         top[0].filled + (first.starts_with(separator) ? 1 : 0) >= top[0].width;
  return names_all && !(data[0].could_be_names() && data.size() > 1 && data[1].numbers > 0);
}

// Compares the header with the rows below it. `text` begins with the header, and `above` is the
// number of rows before it.
inline void CheckHead(View text, std::uint64_t above, Layout& layout) {
  const std::vector<Shape> rows = Sample(text, layout.separator);
  if (rows.empty()) return;
  const Shape& head = rows[0];
  layout.has_columns = head.fields > 1;
  // If the last column can be empty, an empty extra field may mean that the fields have shifted.
  layout.exact_width = std::any_of(rows.begin() + 1, rows.end(), [&head](const Shape& row) {
    return row.fields == head.fields && row.width < row.fields;
  });
  const auto is_wider = [&head](const Shape& row) { return row.width > head.width; };
  const auto names = std::find_if(rows.begin(), rows.end(), is_wider);
  if (names == rows.end() || !names->could_be_names()) return;
  const auto below = rows.end() - names - 1;
  if (2 * std::count_if(names + 1, rows.end(), is_wider) <= below) return;
  const std::string count = std::to_string(above + names->index);
  layout.problem =
      "the first row has fewer fields than those below it, so it cannot name their "
      "columns. If it is a title, leave out the rows above the names: --skip-header " +
      count + EscapeHint(text.substr(0, kSampleBytes));
}

// The X of Excel's first line "sep=X"; 0 for any other line.
inline char DeclaredSeparator(View line) {
  if (line.size() == 7 && line.starts_with('"') && line.ends_with('"')) line = line.substr(1, 5);
  if (line.size() < 5 || (!line.starts_with("sep=") && !line.starts_with("SEP="))) return 0;
  const bool is_alone = line.find_first_not_of(line[4], 5) == View::npos;
  return is_alone && line[4] != '"' ? line[4] : '\0';
}

// Walks over the rows at the beginning of a file.
struct Cursor {
  View text;
  std::size_t at = 0;
  bool is_open = false;  // a consumed row may continue past the end of the text

  View rest() const { return text.substr(at); }
  // Consumes a CSV row, or a plain line if `separator` is 0.
  View Take(char separator) {
    const RowEnd end = separator != 0 ? FindRowEnd(rest(), separator) : RowEnd{LineSize(rest())};
    if (end.is_open && rest().size() <= kQuotedBytesMax) is_open = true;
    const View row = text.substr(at, end.size);
    at += end.size;
    at += LineEndSize(rest());
    return row;
  }
  std::uint64_t SkipEmpty() {
    for (std::uint64_t count = 0;; ++count) {
      const View line = text.substr(at, LineSize(rest()));
      if (at == text.size() || line.find_first_not_of(",;|\t \"") != View::npos) return count;
      Take(0);
    }
  }
};

// Sets everything but `flags`. `separator`: 0 to detect it.
inline void FindCsvLayout(Cursor& cursor, char separator, std::uint64_t skip, Layout& layout) {
  const bool detects = (layout.flags & MR_JOB_CSV_ROWS) != 0;
  if (!detects && separator == 0) separator = ',';
  const char declared = DeclaredSeparator(cursor.rest().substr(0, LineSize(cursor.rest())));
  if (detects && declared != 0) {
    cursor.Take(0);
    layout.data_begin = cursor.at;
    if (separator == 0) separator = declared;
    if (skip > 1) --skip;  // the user has counted this line; 1 means the header
  }
  const auto separator_at = [separator](const Cursor& names) {
    const char found = separator != 0 ? separator : SeparatorOfNames(names.rest()).value;
    return found != 0 ? found : ',';
  };
  Cursor first = cursor, last_skipped = cursor;
  first.SkipEmpty();
  const char first_separator = separator_at(first);
  for (; layout.skipped_rows < skip && !cursor.rest().empty(); ++layout.skipped_rows) {
    const Cursor before = cursor;
    if (!IsEmptyRow(cursor.Take(first_separator), first_separator)) last_skipped = before;
    layout.data_begin = cursor.at;
  }
  const std::uint64_t above = layout.skipped_rows + cursor.SkipEmpty();
  if ((layout.flags & MR_JOB_HEAD_ROW) == 0) {
    if (separator == 0 && skip > 0) {
      const Separator found = SeparatorOfNames(last_skipped.rest());
      separator = found.value;
      layout.has_doubtful_separator = found.is_doubtful;
    }
    if (separator == 0) return DetectSeparatorOfData(cursor.rest(), layout);
    layout.separator = separator;
    return;
  }
  const bool is_first =
      first.at < cursor.at && FirstRowHasNames(first.rest(), cursor.rest(), first_separator);
  Cursor& names = is_first ? first : cursor;
  layout.separator = names.at == first.at ? first_separator : separator_at(names);
  layout.head_offset = names.at;
  layout.data_begin = std::max(layout.data_begin, layout.head_offset);
  if (detects) CheckHead(names.rest(), above, layout);
  layout.head = names.Take(layout.separator);
}

}  // namespace detail

// The layout of the file that begins with `text`, or nullopt if more text is needed. `is_all` means
// that `text` is the whole file, and `is_csv` that the job gets rows of CSV. `separator` and `skip`
// are the values of --csv-separator (0 if not given) and --skip-header.
inline std::optional<Layout> FindLayout(View text, bool is_all, std::uint32_t flags, bool is_csv,
                                        char separator, std::uint64_t skip) {
  Layout layout;
  layout.flags = flags;
  detail::Cursor cursor{text, text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0};
  if (is_csv) {
    detail::FindCsvLayout(cursor, separator, skip, layout);
  } else {
    for (; layout.skipped_rows < skip && !cursor.rest().empty(); ++layout.skipped_rows) {
      cursor.Take(0);
      layout.data_begin = cursor.at;
    }
    layout.has_columns = (flags & MR_JOB_PAIR_ROWS) != 0 &&
                         cursor.rest().substr(0, kSampleBytes).find('\t') != View::npos;
  }
  if (!is_all && (cursor.is_open || cursor.rest().size() < kSampleBytes)) return std::nullopt;
  layout.has_no_data = layout.skipped_rows > 0 && layout.data_begin >= text.size();
  const auto is_nul = [text](std::size_t at) { return at < text.size() && text[at] == '\0'; };
  const bool is_utf16 = is_nul(0) != is_nul(1) && is_nul(0) == is_nul(2) && is_nul(1) == is_nul(3);
  if (is_utf16 && text.size() > 3 && (flags & MR_JOB_CSV_ROWS) != 0) {
    layout.problem = std::string("the file looks like UTF-16 text. Convert it: iconv -f UTF-16") +
                     (is_nul(0) ? "BE" : "LE") + " -t UTF-8 OLD >NEW";
  }
  return layout;
}

}  // namespace mr::rows
