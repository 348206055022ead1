// Infers the type of a CSV column from its fields in a sample, and reports any ambiguity.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/wire/diagnostic.h"
#include "worker/table/text/field_kinds.h"
#include "worker/table/text/text_columns.h"

namespace mr::table {

// Where a sampled row is, for messages.
struct SamplePlace {
  size_t file = 0;
  size_t row = 0;
};
using PlaceText = std::function<std::string(SamplePlace)>;  // "a.csv line 12"

struct CsvVerdict {
  enum class Doubt : uint8_t {
    kNone,
    kSlight,     // it is text, but some readers of the file would see another type
    kStrong,     // it is text, but only because of the spelling of some fields
    kAmbiguous,  // it looks like floats, but the spelling or the last digits of a field may matter
    kChanging,   // it looks like floats, but that would change an integer
  };

  std::string format;  // "n" if the fields do not show a type
  ColumnGuess guess = {};
  Doubt doubt = Doubt::kNone;
  std::string why = {};  // with a doubt: the place, the column, the field and the remedy
  const wire::DiagnosticRow* warning = nullptr;  // with kAmbiguous, for a job that takes floats
};

class CsvColumnSample {
 public:
  // `standard`: the StandardText() of `field`, which is not empty.
  void Add(std::string_view field, std::string_view standard, SamplePlace place);
  void AddNull() { has_null_ = true; }
  bool has_values() const { return total_ > 0; }
  bool has_null() const { return has_null_; }

  struct Context {
    std::string_view name;
    const CsvLayout& layout;
    size_t files = 1;
    bool is_everything = false;  // the input has no other fields of this column
    PlaceText place = [](SamplePlace) { return std::string(); };
  };
  CsvVerdict Judge(const Context& context) const;
  // The timestamp format for the fields that are dates or times. It has a zone if any such field
  // has one, or if there are no such fields.
  std::string TimestampFormat() const;

 private:
  struct Example {
    std::string field;
    SamplePlace place;
  };
  struct Fractions {
    Example shortest;
    size_t shortest_decimals = SIZE_MAX;
    Example padded;  // the longest that ends with a zero
    size_t padded_decimals = 0;

    void Add(std::string_view field, std::string_view fraction, SamplePlace place);
    bool has_two_spellings() const { return padded_decimals > shortest_decimals; }
  };
  using Kinds = std::initializer_list<FieldKind>;

  void AddNumber(const NumberText& number, std::string_view field, std::string_view standard,
                 SamplePlace place);
  uint64_t Count(Kinds kinds) const;
  bool HasOnly(Kinds kinds) const { return Count(kinds) == total_; }
  FieldKind FirstOf(Kinds kinds) const;  // the first of `kinds` that occurs in the sample
  const Example& ExampleOf(FieldKind kind) const { return examples_[static_cast<size_t>(kind)]; }
  static std::string Subject(const Context& context, const Example& example);
  CsvVerdict JudgeReals(const Context& context) const;
  CsvVerdict JudgeText(const Context& context) const;

  bool has_null_ = false;
  uint64_t total_ = 0;
  uint64_t fields_before_code_ = 0;  // before the first FieldKind::kCode; 0 if there is none
  std::array<uint64_t, kFieldKinds> counts_{};
  std::array<Example, kFieldKinds> examples_;
  Example inexact_;    // an integer that a double would change
  Example nano_time_;  // a time with nanoseconds
  Example far_time_;   // a time outside the range of nanosecond timestamps
  Example merged_;     // a number that has the value of merged_with_, but another spelling
  std::string merged_with_;
  FractionSpellings spellings_;
  Fractions fractions_;
  std::map<std::string, Fractions, std::less<>> by_whole_part_;  // up to kWholePartsMax
  bool may_be_thousands_ = true;                                 // each number is like 12 or 1.200
};

// Adds the fields of `lines` to the samples of their columns. `columns` has an entry for each
// column of the head, which is null if it is not wanted. Ignores malformed rows. `file`: for
// SamplePlace.
void SampleCsvFields(std::span<const mr_bytes> lines, const CsvLayout& layout, size_t file,
                     std::span<CsvColumnSample* const> columns);

}  // namespace mr::table
