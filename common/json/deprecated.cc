#include "common/json/deprecated.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/engine_counters.h"

namespace mr {
namespace {

// ---- conversions --------------------------------------------------------------------------------

std::optional<Json> AsMilliseconds(const Json& seconds) {
  return Json(std::llround(seconds.get<double>() * 1000));
}

std::optional<Json> CountedFromZero(const Json& number) {
  return Json(std::max<uint64_t>(number.get<uint64_t>(), 1) - 1);
}

std::optional<Json> AsErrorText(const Json& object) {
  wire::Failure failure;
  failure.type = object.value("type", "");
  failure.message = object.value("message", "");
  return Json(wire::DescribeFailure(failure));
}

// `data` is a result of JsonData.
std::optional<Json> AsPlainString(const Json& data) {
  return data.is_string() ? data : data.at("text");
}

std::optional<Json> AsFlatCounters(const Json& counters) {
  Json flat = counters.at("user");
  for (const auto& [name, value] : counters.at("engine").items())
    flat[StrCat(wire::kEngineCounterPrefix, name)] = value;
  return flat;
}

std::optional<Json> AsReceiptFiles(const Json& files) {
  Json list = Json::array();
  for (const Json& file : files) {
    list.push_back({{"name", file.at("name")},
                    {"bytes", file.at("size_bytes")},
                    {"records", file.at("records")},
                    {"xxh3", file.at("checksum")}});
  }
  return list;
}

std::optional<Json> AsFirstFormat(const Json& /*version*/) { return Json(1); }

// `bytes` is the start of a record or key, and `text` is its JsonData.
bool IsPrintableExcerpt(const Json& excerpt) {
  const auto is_control = [](unsigned char c) { return (c < 0x20 && c != '\t') || c == 0x7f; };
  const auto& bytes = excerpt.at("bytes").get_ref<const std::string&>();
  return excerpt.at("text").is_string() && std::none_of(bytes.begin(), bytes.end(), is_control);
}

std::optional<Json> AsTextIfPrintable(const Json& excerpt) {
  if (!IsPrintableExcerpt(excerpt)) return std::nullopt;
  return excerpt.at("text");
}

std::optional<Json> AsHexUnlessPrintable(const Json& excerpt) {
  if (IsPrintableExcerpt(excerpt)) return std::nullopt;
  return Json(ToHex(excerpt.at("bytes").get_ref<const std::string&>()));
}

// ---- the table ----------------------------------------------------------------------------------

constexpr std::string_view kUseUserAndEngine = "`counters.user`, `counters.engine`";

// Objects are completed from the inside out, so a source may be a deprecated field of a part.
// Nested objects are processed first, so a source may be one of their deprecated fields.
constexpr DeprecatedField kDeprecatedFields[] = {
    {JsonKind::kJob, "job", "id"},
    {JsonKind::kJob, "submitted", "submitted_at"},
    {JsonKind::kJob, "started", "started_at"},
    {JsonKind::kJob, "ended", "ended_at"},
    {JsonKind::kJob, "map", "phases.map"},
    {JsonKind::kJob, "shuffle", "phases.shuffle"},
    {JsonKind::kJob, "reduce", "phases.reduce"},
    {JsonKind::kJob, "cpu_ms", "cpu_s", AsMilliseconds},
    {JsonKind::kFile, "bytes", "size_bytes"},
    {JsonKind::kFailure, "error", "", AsErrorText, "`type`, `message`"},
    {JsonKind::kFailure, "byte", "offset"},
    {JsonKind::kTask, "task", "id"},
    {JsonKind::kAttempt, "attempt", "id"},
    {JsonKind::kAttempt, "started", "started_at"},
    {JsonKind::kAttempt, "ended", "ended_at"},
    {JsonKind::kWorker, "worker", "extra.number", nullptr, "`name`"},
    {JsonKind::kWorker, "alive", "extra.alive", nullptr, "`state`"},
    {JsonKind::kWorker, "draining", "extra.draining", nullptr, "`state`"},
    {JsonKind::kWorker, "quarantined", "extra.quarantined", nullptr, "`state`"},
    {JsonKind::kWorker, "last_seen", "last_seen_at"},
    {JsonKind::kCluster, "started", "started_at"},
    {JsonKind::kSpec, "files", "side_files"},
    {JsonKind::kSpec, "task_timeout_ms", "task_timeout_s", AsMilliseconds},
    {JsonKind::kInput, "bytes", "size_bytes"},
    {JsonKind::kProgressLine, "map", "phases.map"},
    {JsonKind::kProgressLine, "shuffle", "phases.shuffle"},
    {JsonKind::kProgressLine, "reduce", "phases.reduce"},
    {JsonKind::kWarningLine, "text", "message"},
    {JsonKind::kTaskFailedLine, "code", "failure.code"},
    {JsonKind::kTaskFailedLine, "task", "failure.task"},
    {JsonKind::kTaskFailedLine, "attempt", "failure.attempt"},
    {JsonKind::kTaskFailedLine, "worker", "failure.worker"},
    {JsonKind::kTaskFailedLine, "attempts_failed", "failure.attempts_failed"},
    {JsonKind::kTaskFailedLine, "same_record", "failure.same_record"},
    {JsonKind::kTaskFailedLine, "error", "failure.error", nullptr,
     "`failure.type`, `failure.message`"},
    {JsonKind::kTaskFailedLine, "function", "failure.function"},
    {JsonKind::kTaskFailedLine, "input", "failure.input"},
    {JsonKind::kTaskFailedLine, "line", "failure.line"},
    {JsonKind::kTaskFailedLine, "byte", "failure.offset"},
    {JsonKind::kTaskFailedLine, "record", "failure.record", CountedFromZero,
     "`failure.record`, which counts from 1 instead of 0"},
    {JsonKind::kTaskFailedLine, "excerpt", "failure.excerpt", AsPlainString},
    {JsonKind::kTaskFailedLine, "record_bytes", "failure.record_bytes"},
    {JsonKind::kTaskFailedLine, "stack", "failure.stack"},
    {JsonKind::kTaskFailedLine, "log_tail", "failure.log_tail"},
    {JsonKind::kResultLine, "wall_s", "elapsed_s"},
    {JsonKind::kResultLine, "cpu_ms", "cpu_s", AsMilliseconds},
    {JsonKind::kSet, "job", "id"},
    {JsonKind::kLeftover, "bytes", "size_bytes"},
    {JsonKind::kSettings, "*", "settings", nullptr, "`settings.*`"},
    {JsonKind::kReceipt, "format", "v", AsFirstFormat},
    {JsonKind::kReceipt, "input.files", "input_files"},
    {JsonKind::kReceipt, "input.bytes", "input_bytes"},
    {JsonKind::kReceipt, "tasks.map", "map_tasks"},
    {JsonKind::kReceipt, "tasks.reduce", "reduce_tasks"},
    {JsonKind::kReceipt, "output.bytes", "size_bytes"},
    {JsonKind::kReceipt, "output.records", "records"},
    {JsonKind::kReceipt, "output.files", "files", AsReceiptFiles,
     "`files`, with `size_bytes` for `bytes` and `checksum` for `xxh3`"},
    {JsonKind::kReceipt, "counters.*", "counters", AsFlatCounters, kUseUserAndEngine},
    {JsonKind::kFailedTask, "error", "message"},
    {JsonKind::kBadRecord, "partition", "extra.partition", nullptr, "`task`"},
    {JsonKind::kBadRecord, "group", "extra.group", nullptr,
     "`record`, which counts from 1 instead of 0"},
    {JsonKind::kBadRecord, "bytes", "record_bytes"},
    {JsonKind::kBadRecord, "error", "cause"},
    {JsonKind::kBadRecord, "data", "extra.data", AsTextIfPrintable, "`excerpt`"},
    {JsonKind::kBadRecord, "data_hex", "extra.data", AsHexUnlessPrintable, "`excerpt`"},
    {JsonKind::kBadRecord, "key", "extra.key", AsTextIfPrintable, "`excerpt`"},
    {JsonKind::kBadRecord, "key_hex", "extra.key", AsHexUnlessPrintable, "`excerpt`"},
    {JsonKind::kApiJob, "job", "plugin_job"},
    {JsonKind::kApiJob, "counters.*", "counters", AsFlatCounters, kUseUserAndEngine},
    {JsonKind::kApiTask, "counters.*", "counters", AsFlatCounters, kUseUserAndEngine},
    {JsonKind::kApiWorker, "id", "extra.session", nullptr, "`name`"},
};

// A field of `whole` that holds an object of the kind `part`, or a list of them.
struct NestedKind {
  JsonKind whole;
  const char* field;
  JsonKind part;
};

constexpr NestedKind kNestedKinds[] = {
    {JsonKind::kJob, "files", JsonKind::kFile},
    {JsonKind::kJob, "failure", JsonKind::kFailure},
    {JsonKind::kTask, "attempts", JsonKind::kAttempt},
    {JsonKind::kCluster, "jobs", JsonKind::kJob},
    {JsonKind::kCluster, "workers", JsonKind::kWorker},
    {JsonKind::kLists, "jobs", JsonKind::kJob},
    {JsonKind::kLists, "tasks", JsonKind::kTask},
    {JsonKind::kLists, "workers", JsonKind::kWorker},
    {JsonKind::kSpec, "inputs", JsonKind::kInput},
    {JsonKind::kPlan, "spec", JsonKind::kSpec},
    {JsonKind::kTaskFailedLine, "failure", JsonKind::kFailure},
    {JsonKind::kResultLine, "files", JsonKind::kFile},
    {JsonKind::kResultLine, "failure", JsonKind::kFailure},
    {JsonKind::kGc, "directories", JsonKind::kLeftover},
    {JsonKind::kReceipt, "failed_tasks", JsonKind::kFailedTask},
};

// ---- applying the table -------------------------------------------------------------------------

// Calls visit(kind, part) for each object directly in `object` that may have deprecated fields.
template <class Visit>
void ForEachNested(JsonKind kind, Json& object, const Visit& visit) {
  for (const NestedKind& nested : kNestedKinds) {
    if (nested.whole != kind || !object.contains(nested.field)) continue;
    Json& value = object[nested.field];
    if (value.is_object()) visit(nested.part, value);
    if (!value.is_array()) continue;
    for (Json& item : value) visit(nested.part, item);
  }
}

std::optional<Json> OldValueOf(const DeprecatedField& field, const Json& object,
                               const Json& extra) {
  const Json* source = &object;
  for (const std::string_view name : Split(field.source, '.')) {
    if (name.empty()) continue;
    if (name != "extra" && !source->contains(name)) return std::nullopt;
    source = name == "extra" ? &extra : &source->at(std::string(name));
  }
  if (field.convert != nullptr) return field.convert(*source);
  return *source;
}

// "input.files" gives "input" and "files"; "job" gives "" and "job".
std::pair<std::string, std::string> SplitFieldName(std::string_view name) {
  const size_t dot = name.find('.');
  if (dot == std::string_view::npos) return {"", std::string(name)};
  return {std::string(name.substr(0, dot)), std::string(name.substr(dot + 1))};
}

}  // namespace

std::span<const DeprecatedField> DeprecatedFields() { return kDeprecatedFields; }

void AddDeprecatedFields(JsonKind kind, Json& object, const Json& extra) {
  ForEachNested(kind, object, [](JsonKind inner, Json& part) { AddDeprecatedFields(inner, part); });
  for (const DeprecatedField& field : kDeprecatedFields) {
    if (field.kind != kind) continue;
    std::optional<Json> value = OldValueOf(field, object, extra);
    if (!value) continue;
    const auto [outer, name] = SplitFieldName(field.name);
    Json& target = outer.empty() ? object : object[outer];
    if (name != "*") {
      target.emplace(name, std::move(*value));
      continue;
    }
    for (const auto& [member, inner] : value->items()) target.emplace(member, Json(inner));
  }
}

void RemoveDeprecatedFields(JsonKind kind, Json& object) {
  ForEachNested(kind, object, RemoveDeprecatedFields);
  for (const DeprecatedField& field : kDeprecatedFields) {
    if (field.kind != kind) continue;
    const auto [outer, name] = SplitFieldName(field.name);
    if (name != "*") {
      object.erase(outer.empty() ? name : outer);
    } else if (const std::optional<Json> value = OldValueOf(field, object, {})) {
      Json& target = outer.empty() ? object : object[outer];
      for (const auto& [member, inner] : value->items()) target.erase(member);
    }
  }
}

Json DeprecatedSourcesOf(const wire::WorkerView& worker) {
  return {{"number", ToString(worker.ref.worker)},
          {"session", ToString(worker.ref)},
          {"alive", worker.alive},
          {"draining", worker.draining || worker.taken_out},
          {"quarantined", worker.quarantined}};
}

}  // namespace mr
