// The names that fields had in release 41193ea. Programs print them next to the current names, so
// that scripts keep working. One table in deprecated.cc has them all; docs/reference/json.md is
// generated from it. Millrace itself never reads these fields.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "common/json/json.h"
#include "common/wire/views.h"

namespace mr {

// The kinds of objects that have deprecated fields, or that contain such objects.
enum class JsonKind : uint8_t {
  kJob,
  kFile,
  kFailure,
  kTask,
  kAttempt,
  kWorker,
  kCluster,
  kLists,  // {"jobs":[…]}, {"tasks":[…]}
  kSpec,
  kInput,
  kPlan,
  kProgressLine,
  kWarningLine,
  kTaskFailedLine,
  kResultLine,
  kSet,
  kGc,
  kLeftover,
  kSettings,
  kReceipt,
  kFailedTask,
  kBadRecord,
  kApiJob,
  kApiTask,
  kApiWorker,
};

struct DeprecatedField {
  // Makes the old value from the source. nullopt: the object does not get the field.
  using Convert = std::optional<Json> (*)(const Json& source);

  JsonKind kind;
  // Both are paths with dots, such as "input.files". A name that ends in "*" stands for all members
  // of the value. An empty source is the object itself.
  std::string_view name;
  std::string_view source;
  Convert convert = nullptr;     // null: the value is a copy of the source
  std::string_view advice = {};  // Markdown: what to use instead, if that is not just `source`
};

std::span<const DeprecatedField> DeprecatedFields();

// Adds the fields to `object` and to the objects in it. Never replaces a field, and skips one whose
// source is missing. `extra` has the sources that the current format does not print.
void AddDeprecatedFields(JsonKind kind, Json& object, const Json& extra = {});
// The reverse, for documents that show only the current format.
void RemoveDeprecatedFields(JsonKind kind, Json& object);

// The `extra` of a worker, for kWorker and kApiWorker.
Json DeprecatedSourcesOf(const wire::WorkerView& worker);

}  // namespace mr
