// Decides at submission how a condition of --where compares values that are stored as text, and
// passes the decision to the tasks. docs/design/datasets.md explains what happens if later rows
// contradict the sample.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/options/conditions.h"
#include "common/wire/diagnostic.h"

namespace mr::wire {
struct JobConfig;
}

namespace mr::where {

// Values of a column in CSV, JSON lines or directory names, without nulls.
struct ValueSample {
  struct Value {
    Source source;
    std::string text;
    std::string standard;  // see Holds()
  };
  std::vector<Value> values = {};
  bool is_of_directories = false;
  bool may_be_codes = false;  // its numbers may be text, like the versions 3.1 and 3.10
  std::optional<Reading::Form> recorded = {};  // by the job that wrote the table
  bool has_null_words = false;                 // --csv-null has said which words mean null
};

// Puts the condition before the text.
wire::Diagnostic InCondition(const Condition& condition, wire::Diagnostic diagnostic);

// `condition` has no type yet. Errors: kInvalidArgument if a literal does not fit the column.
Result<ComparedType> DecideType(const Condition& condition, const ValueSample& sample,
                                wire::Diagnostics& warnings);

// PlanResults::condition_types: for each input tag, the LetterOf() each condition's type.
using TypesByTag = std::map<std::string, std::string>;
char LetterOf(ComparedType type);
// Adds the types for further files of the same tags. A binding type overrides any other.
void MergeTypes(const TypesByTag& from, TypesByTag& to);

// The job's conditions, with their types for the inputs of `tag` if that is given.
// Errors: kInvalidArgument.
Result<std::vector<Condition>> ConditionsOf(const wire::JobConfig& config,
                                            const std::optional<std::string>& tag = {});
// Whether a program of protocol 1.2 would refuse the job's conditions, or select other rows.
bool DiffersInOlderReleases(const wire::JobConfig& config);

}  // namespace mr::where
