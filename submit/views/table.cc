#include "submit/views/table.h"

#include <algorithm>

#include "common/base/strings.h"
#include "submit/views/console.h"

namespace mr::submit {
namespace {

constexpr size_t kMaxCellBytes = 4096;  // enough for a path

}  // namespace

std::string Padded(std::string text, size_t columns) {
  text.append(columns - std::min(DisplayWidth(text), columns), ' ');
  return text;
}

std::string CsvField(std::string text) {
  // Spreadsheets evaluate a formula even in quotes, and some do so after blanks.
  const size_t first = text.find_first_not_of(" \t\r\n");
  if (first != std::string::npos && std::string_view("=+-@").find(text[first]) != std::string::npos)
    text.insert(0, 1, '\'');
  // In many locales, they also begin a cell at ';' or TAB.
  if (text.find_first_of(",;\t\"\r\n") == std::string::npos) return text;
  return StrCat("\"", ReplaceAll(text, "\"", "\"\""), "\"");
}

void Table::Add(std::vector<std::string> cells) {
  cells.resize(columns_.size());
  for (std::string& cell : cells) {
    cell = cell.empty() ? "-" : Printable(cell, kMaxCellBytes);
  }
  rows_.push_back(std::move(cells));
}

std::string Table::Line(const std::vector<std::string>& cells,
                        const std::vector<size_t>& widths) const {
  std::string line;
  for (size_t i = 0; i < cells.size(); ++i) {
    const std::string padding(widths[i] - DisplayWidth(cells[i]), ' ');
    if (i > 0) line += "  ";
    line += columns_[i].right ? padding + cells[i] : cells[i] + padding;
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

std::string Table::Render() const {
  std::vector<std::string> titles;
  std::vector<size_t> widths;
  for (const Column& column : columns_) {
    titles.push_back(column.title);
    widths.push_back(DisplayWidth(column.title));
  }
  for (const std::vector<std::string>& row : rows_) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], DisplayWidth(row[i]));
  }
  std::string text = Line(titles, widths);
  for (const std::vector<std::string>& row : rows_) text += Line(row, widths);
  return text;
}

}  // namespace mr::submit
