#include "submit/request/streaming/sort_fields.h"

#include <charconv>
#include <cstdint>
#include <vector>

#include "common/base/strings.h"

namespace mr::submit {
namespace {

struct Field {
  uint32_t first = 1, last = 0;
  std::string_view letters = {};
};

// Takes a number from the front. 0 if there is none.
uint32_t TakeNumberOrZero(std::string_view& text) {
  uint32_t number = 0;
  return TakeNumber(text, number) ? number : 0;
}

// "2,2nr"; false if it is malformed.
bool ReadField(std::string_view word, Field& field) {
  field.first = TakeNumberOrZero(word);
  if (word.starts_with(',')) {
    word.remove_prefix(1);
    field.last = TakeNumberOrZero(word);
    if (field.last < field.first) return false;
  }
  field.letters = word;
  return field.first > 0;
}

}  // namespace

Result<std::string> ReadSortFields(std::string_view text) {
  std::string_view common;  // letters for the fields that have none
  std::vector<Field> fields;
  bool well_formed = true;
  for (std::string_view word : Split(text, ' ')) {
    if (word.empty() || word == "-k") continue;  // "-k 2,2"
    if (word.starts_with("-") && !word.starts_with("-k")) {
      common = word.substr(1);
      continue;
    }
    if (word.starts_with("-k")) word.remove_prefix(2);
    well_formed = ReadField(word, fields.emplace_back()) && well_formed;
  }
  if (fields.empty()) fields.emplace_back();  // "-n" alone sorts whole lines
  std::string read;
  for (const Field& field : fields) {
    const std::string_view letters = field.letters.empty() ? common : field.letters;
    well_formed = well_formed && letters.find_first_not_of("nr") == std::string_view::npos;
    read += StrCat(read.empty() ? "" : " ", field.first, ",", field.last);
    for (const char letter : {'n', 'r'}) {
      if (letters.find(letter) != std::string_view::npos) read += letter;
    }
  }
  if (well_formed) return read;
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--sort-fields: '", Printable(text),
                     "' is not understood; write FIRST[,LAST][n][r] for each field, such as "
                     "-k2,2nr -k1,1"));
}

}  // namespace mr::submit
