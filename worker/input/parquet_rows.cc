// Reads the row groups of a Parquet file that begin in a split, or the split's share of the rows.
#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/location.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/codec/file_head.h"
#include "common/output/lake_inputs.h"
#include "common/store/listed_input.h"
#include "common/wire/python_jobs.h"
#include "worker/input/deletes/deleted_rows.h"
#include "worker/input/formats.h"
#include "worker/input/forwarding_file.h"
#include "worker/input/lake_file.h"
#include "worker/input/row_division.h"
#include "worker/input/same_input.h"
#include "worker/table/convert.h"
#include "worker/table/input_warnings.h"

namespace mr::worker {
namespace {

// The bytes that were read to open the last file in a store. A task process runs many attempts, and
// each of them needs the footer, even if it only learns that no row group begins in its split.
struct LastFooter {
  std::string path;
  std::string version;                                       // identifies the content
  std::map<std::pair<uint64_t, size_t>, std::string> reads;  // by offset and size
  uint64_t bytes = 0;
};

thread_local LastFooter last_footer;
thread_local uint64_t started_row_groups = 0;  // of all files
thread_local bool saw_legacy_value = false;    // since the last batch

// Until EndOpening(), reads through last_footer.
class FooterCachingFile final : public ForwardingFile {
 public:
  FooterCachingFile(std::unique_ptr<ReadableFile> file, const std::string& name,
                    const FileStat& stat, uint64_t bytes_max)
      : ForwardingFile(std::move(file), name), bytes_max_(bytes_max) {
    if (IsLocalPath(name)) return;  // the kernel caches it
    std::string version = StrCat(stat.size_bytes, " ", stat.mtime_ns, " ", stat.etag);
    if (last_footer.path != name || last_footer.version != version)
      last_footer = {name, std::move(version), {}, 0};
    footer_ = &last_footer;
  }

  void EndOpening() { footer_ = nullptr; }

  Result<size_t> ReadAt(uint64_t offset, std::span<char> buffer) const override {
    if (footer_ == nullptr) return ForwardingFile::ReadAt(offset, buffer);
    const std::pair key(offset, buffer.size());
    if (const auto found = footer_->reads.find(key); found != footer_->reads.end())
      return found->second.copy(buffer.data(), buffer.size());
    MR_ASSIGN_OR_RETURN(const size_t got, ForwardingFile::ReadAt(offset, buffer));
    if (footer_->bytes + got > bytes_max_) return got;
    footer_->reads.emplace(key, std::string(buffer.data(), got));
    footer_->bytes += got;
    return got;
  }

 private:
  const uint64_t bytes_max_;
  LastFooter* footer_ = nullptr;
};

bool HasListColumn(const table::Column& column) {
  return column.kind == table::Kind::kList || column.kind == table::Kind::kMap ||
         std::ranges::any_of(column.children, HasListColumn);
}

// Whether an array, or one inside it, has a date or a timestamp before 1900.
bool HasEarlyTime(const table::Column& column, const ArrowArray& array) {
  for (int64_t i = 0; i < array.n_children; ++i) {
    if (HasEarlyTime(column.children[i], *array.children[i])) return true;
  }
  const bool is_date = column.kind == table::Kind::kDate;
  if (!is_date && column.kind != table::Kind::kTimestamp) return false;
  constexpr int64_t kFirstDayOf1900 = -25'567;
  const int64_t bound = kFirstDayOf1900 * (is_date ? 1 : 86'400 * table::TicksPerSecond(column));
  for (int64_t at = array.offset; at < array.offset + array.length; ++at) {
    const int64_t value = is_date ? table::LoadValue<int32_t>(array.buffers[1], at)
                                  : table::LoadValue<int64_t>(array.buffers[1], at);
    if (value < bound && !table::IsNullAt(array, at)) return true;
  }
  return false;
}

// Depends only on the footer and the job, so all splits of a file get the same answer.
bool IsDividedByRows(const table::ParquetReader& reader, uint64_t size_bytes,
                     const wire::PlanResults& plan) {
  if (plan.divided_group_bytes == 0 || reader.is_placeholder()) return false;
  // Each split would decode the lists of all earlier rows, which pays only if map() is slow.
  if (plan.row_step == 0 && HasListColumn(reader.columns())) return false;
  using Wide = unsigned __int128;
  const uint64_t most_rows = std::ranges::max(reader.row_groups(), {}, &table::RowGroup::rows).rows;
  return plan.divided_group_bytes == 1 ||
         Wide{most_rows} * size_bytes >= Wide{plan.divided_group_bytes} * reader.row_count();
}

class ParquetRows final : public TableReader {
 public:
  ParquetRows(std::unique_ptr<ReadableFile> file, std::unique_ptr<table::ParquetReader> reader,
              const TableInput& input, std::unique_ptr<RowSet> deleted = nullptr)
      : TableReader(input),
        memory_(input.memory),
        file_(std::move(file)),
        deleted_(std::move(deleted)),
        reader_(std::move(reader)) {
    const std::span<const table::RowGroup> all = reader_->row_groups();
    const bool is_divided = IsDividedByRows(*reader_, split_.file.size_bytes, input.config.plan);
    if (is_divided) {
      const RowDivision division(split_.file.size_bytes, reader_->row_count(),
                                 input.config.plan.row_step);
      begin_row_ = division.RowAt(split_.begin);
      end_row_ = division.RowAt(split_.end);
    }
    for (size_t i = 0; i < all.size(); ++i) {
      const bool has_first_byte =
          all[i].first_byte >= split_.begin && all[i].first_byte < split_.end;
      if (is_divided ? OwnRowsOf(all[i]) > 0 : has_first_byte) groups_.push_back(i);
    }
  }

  table::ParquetReader* parquet() override { return reader_.get(); }
  Result<table::Column> FindColumns() override { return reader_->columns(); }

  Result<std::vector<table::RowGroup>> SelectedRowGroups() override {
    if (!reader_->is_placeholder()) MR_RETURN_IF_ERROR(BindConditions(reader_->columns()));
    std::vector<table::RowGroup> selected;
    for (size_t i = 0; i < reader_->row_groups().size(); ++i) {
      MR_ASSIGN_OR_RETURN(const bool is_selected, IsSelected(i));
      if (is_selected) selected.push_back(reader_->row_groups()[i]);
    }
    return selected;
  }

  Status Narrow(const table::TextRange& range) override {
    const table::Column& found = reader_->columns();
    MR_ASSIGN_OR_RETURN(const auto paths, table::LocateColumns(found, {&range.column, 1}, path_));
    if (paths[0].empty() || !table::IsTextOrBinary(table::ColumnAtPath(found, paths[0]).kind))
      return {};
    std::vector<table::ColumnCondition> bounds;
    for (const auto& [comparison, bound] :
         {std::pair(where::Comparison::kGreaterOrEqual, range.lowest),
          std::pair(where::Comparison::kLessOrEqual, range.highest)}) {
      const where::Condition condition{"", range.column, comparison, {{std::string(bound)}}};
      MR_ASSIGN_OR_RETURN(bounds.emplace_back(),
                          table::ColumnCondition::Create(condition, found, paths[0], path_));
    }
    for (const size_t group : std::exchange(groups_, {})) {
      MR_ASSIGN_OR_RETURN(const bool is_needed, MayHave(group, bounds));
      if (is_needed) groups_.push_back(group);
    }
    return {};
  }

  Status CheckUnchanged(const wire::InputFile& file) const override {
    return CheckStillUnchanged(*file_, file);
  }

 private:
  uint64_t OwnRowsOf(const table::RowGroup& group) const {
    const uint64_t end = std::min(end_row_, group.first_row + group.rows);
    return end - std::min(end, std::max(begin_row_, group.first_row));
  }

  Status Prepare(const table::Column& required, bool stores_all) override {
    const bool has_rows = !reader_->is_placeholder();
    // Compares with all columns, so that the error lists them.
    if (has_rows) MR_RETURN_IF_ERROR(table::MatchColumns(required, reader_->columns(), path_));
    if (has_rows) MR_RETURN_IF_ERROR(BindConditions(reader_->columns()));
    table::Column wanted = has_rows ? columns() : table::Column::Of("", "+s", false);
    if (selection_) wanted = selection_->WithTestedColumns(std::move(wanted));
    MR_RETURN_IF_ERROR(stores_all ? reader_->SelectForFilter(wanted) : reader_->Select(&wanted));
    source_file_.schema = &reader_->selected_schema();
    if (!has_rows) return {};
    MR_RETURN_IF_ERROR(BeginConversion(reader_->selected()));
    stored_columns_ = table::AsReadBy(columns(), reader_->selected());
    MR_RETURN_IF_ERROR(SkipUnselectedGroups());
    // A read-ahead hint would also fetch the pages after the last row of the split.
    if (groups_.size() == 1 && rows_total_ < reader_->row_groups()[groups_[0]].rows) return {};
    for (size_t first = 0; first < groups_.size();) {
      const size_t group = groups_[first];
      first = EnterRun(first);
      reader_->AnnounceFrom(group);
    }
    return {};
  }

  Result<bool> MayHave(size_t group, std::span<const table::ColumnCondition> conditions) {
    for (const table::ColumnCondition& condition : conditions) {
      MR_ASSIGN_OR_RETURN(const auto statistics, reader_->Statistics(group, condition.path()));
      if (!condition.MayHold(statistics)) return false;
    }
    return true;
  }

  Result<bool> IsSelected(size_t group) {
    if (selection_ == nullptr) return true;
    if (selection_->excludes_file()) return false;
    return MayHave(group, selection_->conditions());
  }

  Status SkipUnselectedGroups() {
    for (const size_t index : std::exchange(groups_, {})) {
      const table::RowGroup& group = reader_->row_groups()[index];
      MR_ASSIGN_OR_RETURN(const bool is_selected, IsSelected(index));
      if (is_selected) {
        groups_.push_back(index);
        rows_total_ += OwnRowsOf(group);
      } else {
        unselected_.rows += OwnRowsOf(group);
        if (group.first_row < begin_row_) continue;  // an earlier split has counted it
        unselected_.bytes += group.stored_bytes;
        ++unselected_.row_groups;
      }
    }
    return {};
  }

  // One request to a store may cover adjacent row groups, but none that is left out. Returns the
  // end in groups_ of the run that begins at `first`.
  size_t EnterRun(size_t first) {
    DCHECK_LT(first, groups_.size());
    size_t end = first + 1;
    while (end < groups_.size() && groups_[end] == groups_[end - 1] + 1) ++end;
    reader_->WillReadUpTo(groups_[end - 1] + 1);
    return end;
  }

  Result<bool> ReadRows(Batch& batch, std::vector<table::BadRow>& bad) override {
    const Result<const ArrowArray*> stored = NextStored();
    if (!stored) return ExplainReadError(stored.error());
    const auto count = static_cast<size_t>(*stored == nullptr ? 0 : (*stored)->length);
    batch = {PlacesOfRows(count), next_row_, split_bytes_};
    if (*stored == nullptr) return false;
    batch.first_row = next_row_ + 1;
    batch.stored = **stored;
    batch.dictionary_epoch = dictionary_epoch_;
    batch.stored_columns = &stored_columns_;
    Convert(batch, bad, bad,
            deleted_ ? deleted_->Within(next_row_, count) : std::vector<uint32_t>());
    if (std::exchange(saw_legacy_value, false) && HasEarlyTime(reader_->selected(), batch.stored))
      table::legacy_value.is_found = true;
    next_row_ += count;
    rows_done_ += count;
    if (rows_done_ < rows_total_)
      batch.input_bytes = static_cast<unsigned __int128>(split_bytes_) * rows_done_ / rows_total_;
    return true;
  }

  // Null at the end of the split.
  Result<const ArrowArray*> NextStored() {
    for (;;) {
      if (started_ > 0) {
        MR_ASSIGN_OR_RETURN(const ArrowArray* const stored, reader_->Next());
        if (stored != nullptr) return stored;
      }
      if (started_ == groups_.size()) return nullptr;
      if (started_ == 0 && deleted_) {
        MR_RETURN_IF_ERROR(
            ReadDeletedRows(env_, split_.file, reader_->row_count(), memory_, *deleted_));
      }
      if (started_ == run_end_) run_end_ = EnterRun(started_);
      const size_t group = groups_[started_++];
      dictionary_epoch_ = ++started_row_groups;
      const uint64_t first_row = reader_->row_groups()[group].first_row;
      next_row_ = std::max(begin_row_, first_row);
      MR_RETURN_IF_ERROR(reader_->StartPart(group, next_row_ - first_row, end_row_ - first_row));
    }
  }

  const uint64_t split_bytes_ = split_.end - split_.begin;
  const table::MemoryShare memory_;
  const std::unique_ptr<ReadableFile> file_;
  const std::unique_ptr<RowSet> deleted_;  // null without deletes; filled before the first batch
  const std::unique_ptr<table::ParquetReader> reader_;
  table::Column stored_columns_;
  // The split's range of rows, from 0, if the file is divided by rows. Otherwise, all rows.
  uint64_t begin_row_ = 0;
  uint64_t end_row_ = UINT64_MAX;
  std::vector<size_t> groups_;  // the row groups of the split
  size_t started_ = 0;          // how many of groups_ have been started
  size_t run_end_ = 0;          // see EnterRun()
  uint64_t dictionary_epoch_ = 0;
  uint64_t rows_total_ = 0;
  uint64_t rows_done_ = 0;
  uint64_t next_row_ = 0;  // in the file, from 0
};

// A crash report cannot trace the rows of a long batch if some are left out.
int64_t BatchRowsMaxFor(const wire::InputFile& file, const wire::JobConfig& config) {
  const bool has_all_rows = config.reading.where.empty() && file.deletes.empty() &&
                            config.faults.skip_bad_records == 0 &&
                            config.faults.skip_bad_permille == 0;
  const bool is_long = has_all_rows && config.labels.contains(wire::kPythonSlicesLabel);
  return is_long ? table::kLongBatchRowsMax : table::kBatchRowsMax;
}

}  // namespace

bool HasCachedFooter(const std::string& path) {
  return last_footer.path == path && last_footer.reads.size() > 1;  // the first read is the head
}

// Returns null if the file does not begin like Parquet.
OpenedTable OpenReader(FormatTag<wire::FileFormat::kParquet>, const TableInput& input) {
  const auto& [env, split, config, request, format, memory] = input;
  MR_ASSIGN_OR_RETURN(auto opened, OpenAsListed(env, split.file));
  if (IsLakeStandIn(split.file)) {
    MR_ASSIGN_OR_RETURN(auto empty, ReadInTableSchema(nullptr, split.file, config.plan));
    return std::make_unique<ParquetRows>(std::move(opened), std::move(empty), input);
  }
  MR_ASSIGN_OR_RETURN(const FileStat stat, opened->Stat());
  auto file = std::make_unique<FooterCachingFile>(std::move(opened), split.file.path, stat,
                                                  memory.bytes() / 16);
  MR_ASSIGN_OR_RETURN(const std::string magic, ReadStoredHead(*file, 4));
  // PARE begins an encrypted file, or perhaps a title above JSON lines.
  if (magic != "PAR1" && (magic != "PARE" || config.reading.skip_header > 0)) return nullptr;
  MR_ASSIGN_OR_RETURN(const uint64_t size, CheckSameInput(split.file, *file, stat, false));
  // Conditions may exclude the rows with such values, and then the result is right.
  const auto warn = +[] { saw_legacy_value = true; };
  MR_ASSIGN_OR_RETURN(
      auto reader,
      table::ParquetReader::Open(*file, size, memory, config.reading.where.empty() ? nullptr : warn,
                                 BatchRowsMaxFor(split.file, config)));
  file->EndOpening();
  if (!split.file.deletes.empty()) MR_RETURN_IF_ERROR(RowSet::LoadLibrary());
  auto deleted = split.file.deletes.empty() ? nullptr : std::make_unique<RowSet>();
  MR_ASSIGN_OR_RETURN(reader,
                      ReadInTableSchema(std::move(reader), split.file, config.plan, deleted.get()));
  return std::make_unique<ParquetRows>(std::move(file), std::move(reader), input,
                                       std::move(deleted));
}

}  // namespace mr::worker
