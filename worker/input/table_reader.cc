#include "worker/input/table_reader.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/codec/warc_file.h"
#include "common/wire/tables.h"
#include "worker/input/table_formats.h"
#include "worker/table/convert.h"

namespace mr::worker {
namespace {

bool IsNamedJson(std::string_view path) {
  if (ExpectedContent(path).kind != ContentKind::kPlain) path = path.substr(0, path.rfind('.'));
  const std::string name = Lowercase(path);
  return name.ends_with(".jsonl") || name.ends_with(".json") || name.ends_with(".ndjson");
}

bool MayBeUncompressed(const wire::InputFile& file) {
  return file.compression == wire::Compression::kNone ||
         file.compression == wire::Compression::kAuto;
}

// The first bytes of a file as it is stored.
Result<std::string> ReadStoredHead(Env& env, const std::string& path) {
  MR_ASSIGN_OR_RETURN(const auto file, env.OpenForRead(path));
  std::string head(kContentHeadBytes, '\0');
  MR_ASSIGN_OR_RETURN(const size_t got, file->ReadAt(0, head));
  head.resize(got);
  return head;
}

// Says what a file with the name of Parquet has instead.
tl::unexpected<Error> MisnamedParquetError(Env& env, const std::string& path) {
  const Result<std::string> head = ReadStoredHead(env, path);
  if (!head) return Fail(head.error());
  if (std::string_view("PAR1").starts_with(*head)) {
    return Fail(ErrorCode::kDataLoss,
                StrCat(path, " is a truncated Parquet file: it has only ",
                       FormatCounted(head->size(), "byte"), ". Write or copy it again"));
  }
  const Content content = JudgeContent(*head);
  const bool is_compressed =
      content.kind != ContentKind::kPlain && content.kind != ContentKind::kOther;
  const std::string found =
      content.kind == ContentKind::kPlain
          ? StrCat("it begins with '", Printable(*head, 20), "' instead of 'PAR1'")
          : StrCat("it looks like ", content.name);
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(path, " is not Parquet, though its name says so: ", found,
                     is_compressed ? ". Decompress it" : ". Write it again, or rename it"));
}

// A sample of text cannot show that a column never has nulls.
void AllowNullsBelow(table::Column& parent) {
  for (table::Column& child : parent.children) {
    child.nullable = true;
    AllowNullsBelow(child);
  }
  if (parent.kind == table::Kind::kMap)
    parent.children[0].nullable = parent.children[0].children[0].nullable = false;
}

}  // namespace

tl::unexpected<Error> CompressedParquetError(const std::string& path) {
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(path,
                     " is a Parquet file that was compressed as a whole, so its footer cannot be "
                     "found. Decompress it: Parquet compresses its own pages"));
}

Result<std::unique_ptr<TableReader>> TableReader::Open(Env& env, const wire::Split& split,
                                                       const wire::JobConfig& config,
                                                       std::optional<uint64_t> task_bytes) {
  const std::string& path = split.file.path;
  if (config.all_csv || !wire::CsvSuffixOf(path).empty())
    return OpenTextRows(env, split, config, table::FileFormat::kCsv);
  if (MayBeUncompressed(split.file)) {
    const table::MemoryShare memory =
        ParquetReaderShare(task_bytes.value_or(config.task_memory_bytes));
    MR_ASSIGN_OR_RETURN(auto reader, OpenParquetRows(env, split, config, memory));
    if (reader != nullptr) return reader;
  }
  if (HasParquetSuffix(path)) return MisnamedParquetError(env, path);
  MR_ASSIGN_OR_RETURN(const bool is_warc, IsWarcFile(env, split.file));
  if (is_warc) return MakeWarcRows(env, split, config);
  return OpenTextRows(env, split, config, table::FileFormat::kJsonLines);
}

Status TableReader::Select(const Selection& selection) {
  if (selection.declared != nullptr) {
    columns_ = *selection.declared;
  } else {
    MR_ASSIGN_OR_RETURN(const table::Column found, FindColumns());
    MR_ASSIGN_OR_RETURN(columns_, table::DeclarableFor(found, path_));
    if (table::HasTextRows(format())) AllowNullsBelow(columns_);
  }
  schema_ = std::make_unique<table::ExportedSchema>(columns_);
  table::Column required = columns_;
  for (table::Column& column : required.children) column.nullable &= !selection.needs_all;
  return Prepare(required, selection.stores_all);
}

Result<bool> TableReader::Next(Batch& batch) {
  DCHECK(schema_ != nullptr) << "Select() comes first";
  if (next_ == size_) {
    bad_.clear();
    next_ = next_bad_ = size_ = 0;
    MR_ASSIGN_OR_RETURN(const bool more, ReadRows(whole_, bad_));
    if (!more || bad_.empty()) {
      batch = whole_;
      return more;
    }
    size_ = whole_.records->size();
  }
  const size_t good_end = next_bad_ < bad_.size() ? bad_[next_bad_].index : size_;
  const size_t count = std::max<size_t>(good_end - next_, 1);
  batch = whole_.Slice(next_, count, part_);
  if (good_end == next_) batch.why_bad = bad_[next_bad_++].why;
  next_ += count;
  return true;
}

bool HasParquetInput(Env& env, const std::vector<wire::Split>& splits,
                     const wire::JobConfig& config) {
  if (!wire::ReadsTables(config)) return false;
  return std::ranges::any_of(splits, [&](const wire::Split& split) {
    const std::string& path = split.file.path;
    if (wire::IsCsvTable(config, path) || IsNamedJson(path)) return false;
    if (MayBeUncompressed(split.file) &&
        (HasParquetSuffix(path) || BeginsAsParquet(ReadStoredHead(env, path).value_or(""))))
      return true;
    return IsWarcFile(env, split.file).value_or(false);  // its reader gets the same share
  });
}

}  // namespace mr::worker
