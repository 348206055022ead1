// How the fields of CSV input spell their values: --csv-null, --decimal-comma and --date-format.
#pragma once

#include <string>

namespace mr::table {

// The default is the standard spelling, which JSON always has.
struct CsvSpelling {
  // `Config` is test::Input, or wire::ReadingConfig, whose header cannot be included with the SDK.
  template <class Config>
  static CsvSpelling Of(const Config& config) {
    return {config.csv_null, config.decimal_comma, config.date_format};
  }
  template <class Config>
  void CopyTo(Config& config) const {
    config.csv_null = null_words;
    config.decimal_comma = decimal_comma;
    config.date_format = date_format;
  }

  std::string null_words = {};  // with commas between them
  bool decimal_comma = false;
  std::string date_format = {};  // empty: ISO 8601
};

}  // namespace mr::table
