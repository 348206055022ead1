#include "worker/input/side_reader.h"

#include <cstddef>
#include <memory>
#include <mr/detail/csv_escapes.hpp>
#include <new>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/json/spec.h"
#include "common/output/archive_kind.h"
#include "common/output/lake_inputs.h"
#include "common/output/listed_env.h"
#include "common/output/side_table.h"
#include "common/wire/diagnose.h"
#include "worker/input/cached_inputs.h"
#include "worker/input/forwarding_file.h"
#include "worker/input/input_iterator.h"
#include "worker/input/input_prefetch.h"
#include "worker/run/process_budget.h"
#include "worker/table/input_warnings.h"
#include "worker/table/job_schemas.h"
#include "worker/table/rounded_integers.h"
#include "worker/userjob/host_scope.h"

namespace mr::worker {
namespace {

// Opens the worker's copy of a side file under the name that the user knows, for messages.
class SideCopyEnv final : public ReadOnlyEnv {
 public:
  SideCopyEnv(Env& env, std::string copy) : ReadOnlyEnv(env), copy_(std::move(copy)) {}

  Result<std::unique_ptr<ReadableFile>> OpenForRead(const std::string& path) override {
    MR_ASSIGN_OR_RETURN(auto file, base().OpenForRead(copy_));
    return std::make_unique<ForwardingFile>(std::move(file), path);
  }
  Result<std::unique_ptr<ReadableFile>> OpenKnown(const std::string& path,
                                                  const FileStat& /*known*/) override {
    return OpenForRead(path);
  }

 private:
  const std::string copy_;
};

// ListSideParts(), unless the job has the table's snapshot. Then it also sets `table`.
Result<std::vector<SidePart>> ListPartsOrSnapshot(Env& env, const wire::PlanResults& plan,
                                                  const std::string& path, std::string& table) {
  if (!IsLakeSideTable(plan, path)) return ListSideParts(env, path);
  std::vector<SidePart> parts;
  try {
    const Json snapshot = ParseJsonOrThrow(plan.table_schemas.at(SideSnapshotKey(path)));
    table = snapshot.at("table").get<std::string>();
    for (const Json& file : snapshot.at("files"))
      parts.push_back({file.at(0).get<std::string>(),
                       {},
                       file.at(1).get<std::string>(),
                       DeletesFromJson(file.at(2))});
  } catch (const Json::exception&) {
    return Fail(ErrorCode::kInvalidArgument, "the job's list of its files is malformed");
  }
  return parts;
}

class SideTableReader {
 public:
  // `decided`: the table's InputSchema, if the plugin declares no columns for it.
  SideTableReader(AttemptContext& context, const mr_side_callback& callback, std::string decided)
      : context_(context),
        callback_(callback),
        callers_phase_(context.black_box.where.phase),
        host_scope_(context.black_box, MR_PHASE_NONE) {
    config_.reading.input_format = wire::InputFormat::kRows;
    config_.plan.input_schema = std::move(decided);
    config_.plan.table_schemas = context.assignment.config.plan.table_schemas;
    config_.limits.task_memory_bytes =
        BudgetWithinLimit(context.assignment.config.limits.task_memory_bytes);
  }

  // `given`: the table's path. `source`: the same, or that of its copy on this worker.
  Result<int> Read(const std::string& given, const std::string& source, const ArrowSchema* schema,
                   uint32_t part) {
    std::optional<table::Column> declared;
    if (schema != nullptr) {
      MR_ASSIGN_OR_RETURN(declared, table::ImportDeclaredSchema(*schema));
    }
    ListedEnv listed(context_.env);
    std::string lake_table;
    MR_ASSIGN_OR_RETURN(const std::vector<SidePart> parts,
                        ListPartsOrSnapshot(listed, config_.plan, source, lake_table));
    if (part != MR_ALL_PARTS && part >= parts.size()) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("the job reads its part ", part, " (from 0), but ", given, " has ",
                         FormatCounted(parts.size(), "file")));
    }
    const uint32_t first = part == MR_ALL_PARTS ? 0 : part;
    const size_t end = part == MR_ALL_PARTS ? parts.size() : first + 1;
    std::vector<wire::Split> splits;
    Status all_found;  // an error is reported after the earlier parts have been read
    for (size_t i = first; i < end && all_found; ++i) {
      const Result<wire::InputFile> file = FindSidePart(listed, parts[i]);
      if (file) splits.push_back({*file, 0, file->size_bytes});
      if (!file) all_found = Fail(file.error());
    }
    for (wire::Split& split : splits) split.file.table = lake_table;
    CachedInputs cached(context_, splits);
    InputPrefetch inputs(cached, splits, config_, config_.limits.task_memory_bytes);
    SideCopyEnv copy(context_.env, source);
    const bool is_copy = source != given;
    const bool input_has_escapes = table::backslash_escapes.is_found;
    for (uint32_t i = 0; i < splits.size(); ++i) {
      inputs.Enter(i, [&](const wire::Split& later) {
        if (MayBeArchive(config_.reading, later.file)) return;
        const auto reader = TableReader::Open(inputs, later, config_);
        [[maybe_unused]] const bool is_selected = reader && Select(**reader, declared);
      });
      wire::Split split = splits[i];
      if (is_copy) split.file.path = given;
      Env& env = is_copy ? static_cast<Env&>(copy) : inputs;
      MR_RETURN_IF_ERROR(MarkIfArchive(env, config_.reading, split.file));
      const IterationOptions options{.on_read = [this] { context_.black_box.Beat(); },
                                     .warn = std::bind_front(&SideTableReader::Warn, this)};
      for (InputIterator streams(env, {split}, config_, options);;) {
        MR_ASSIGN_OR_RETURN(InputStream* const input, streams.Next());
        if (input == nullptr) break;
        MR_ASSIGN_OR_RETURN(const int answer, ReadFile(*input, declared, schema, first + i));
        if (answer != MR_OK) return answer;
      }
    }
    if (!input_has_escapes && table::backslash_escapes.is_found.exchange(false))
      table::side_escapes.is_found = true;
    MR_RETURN_IF_ERROR(all_found);
    return MR_OK;
  }

 private:
  void Warn(std::string_view /*path*/, std::string_view cause) {
    context_.Warn(DiagnoseMember(cause));
  }

  Status Select(TableReader& reader, const std::optional<table::Column>& declared) const {
    if (callback_.size > offsetof(mr_side_callback, highest) && callback_.column != nullptr) {
      MR_RETURN_IF_ERROR(reader.Narrow({callback_.column,
                                        {callback_.lowest.data, callback_.lowest.size},
                                        {callback_.highest.data, callback_.highest.size}}));
    }
    return reader.Select({.declared = declared ? &*declared : nullptr});
  }

  Result<int> ReadFile(InputStream& input, const std::optional<table::Column>& declared,
                       const ArrowSchema* schema, uint32_t part) {
    MR_ASSIGN_OR_RETURN(TableReader* const reader, input.OpenTable());
    MR_RETURN_IF_ERROR(Select(*reader, declared));
    mr_side_rows rows{};
    rows.size = sizeof rows;
    rows.part = part;
    rows.file_name = {input.file().path.data(), input.file().path.size()};
    rows.schema = schema != nullptr ? schema : &reader->schema();
    for (RecordReader::Batch batch;; rows.first_no += batch.records->size()) {
      MR_ASSIGN_OR_RETURN(const bool more, reader->Next(batch));
      context_.black_box.Beat();
      if (!more) break;
      if (!batch.why_bad.empty()) return BadRowError(input, batch);
      if (batch.records->empty()) continue;
      const ArrowArray columns = SliceOfRows(batch.rows, 0, batch.records->size());
      rows.batch = &columns;
      if (batch.first_row > 0) rows.first_no = batch.first_row - 1;  // row groups may be left out
      const PhaseScope user_code(context_.black_box, callers_phase_);
      if (const int answer = callback_.take(callback_.user, &rows); answer != MR_OK) return answer;
    }
    MR_RETURN_IF_ERROR(reader->CheckUnchanged(input.file()));
    input.CheckData(*reader, context_);
    return MR_OK;
  }

  static tl::unexpected<Error> BadRowError(const InputStream& input,
                                           const RecordReader::Batch& batch) {
    const bool has_rows = batch.first_row > 0;
    const uint64_t number = has_rows ? batch.first_row : input.LineNumberAt(batch.first_offset);
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(input.file().path, has_rows ? " row " : " line ", FormatCount(number), ", ",
                       batch.why_bad));
  }

  AttemptContext& context_;
  const mr_side_callback& callback_;
  const uint32_t callers_phase_;
  const PhaseScope host_scope_;
  wire::JobConfig config_;
};

tl::unexpected<wire::Failure> SideTableFailure(wire::FailureCause cause, std::string_view name,
                                               std::string_view text) {
  return FailWith(cause,
                  StrCat("side table ", Printable(name), ": ", text, rows::SideEscapeHint(text)));
}

// An unusable table is the job's fault, unless the disk or the network failed at that moment.
tl::unexpected<wire::Failure> SideReadFailure(std::string_view name, const Error& error) {
  switch (error.code) {
    case ErrorCode::kNotFound:
    case ErrorCode::kPermission:
      return SideTableFailure(wire::FailureCause::kBadInput, name,
                              error.text + "; every worker must be able to read the side files");
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kDataLoss:
    case ErrorCode::kUnsupported:
      return SideTableFailure(wire::FailureCause::kBadInput, name, error.text);
    case ErrorCode::kNoSpace:  // a page exceeds the reader's memory
      return SideTableFailure(wire::FailureCause::kBadParameter, name, error.text);
    default:
      return tl::unexpected(FailureOf(InContext(StrCat("side table ", Printable(name)), error)));
  }
}

}  // namespace

Attempted<int> ReadSideTable(AttemptContext& context, const mr_job_def& job, std::string_view name,
                             uint32_t part, const mr_side_callback& callback) {
  const ArrowSchema* const schema = table::SideSchemaOf(job, name);
  const std::string decided =
      schema == nullptr
          ? table::SchemaTextOfSide(context.assignment.config.plan.input_schema, std::string(name))
          : "";
  if (schema == nullptr && decided.empty()) {
    return SideTableFailure(wire::FailureCause::kFatal, name,
                            "the job reads it, but its tagged_schemas have no columns for it");
  }
  const auto& side_files = context.assignment.config.code.side_files;
  const auto given = side_files.find(std::string(name));
  if (given == side_files.end()) {
    return SideTableFailure(wire::FailureCause::kFatal, name,
                            StrCat("it was not given; add -f ", Printable(name), "=PATH"));
  }
  const std::string& path = given->second;
  const auto copy = context.side_copies.find(given->first);
  const std::string& source = copy != context.side_copies.end() ? copy->second : path;
  // No exception may pass through the plugin, which may be written in C.
  try {
    const StageScope reading(context.stages, wire::Stage::kRead);
    const Result<int> answer =
        SideTableReader(context, callback, decided).Read(path, source, schema, part);
    if (answer) return *answer;
    return SideReadFailure(name, answer.error());
  } catch (const std::bad_alloc&) {
    return SideTableFailure(wire::FailureCause::kMemory, name, "cannot be read");
  }
}

}  // namespace mr::worker
