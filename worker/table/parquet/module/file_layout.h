// Decides the Parquet schema and the metadata of a file that is written.
#pragma once

#include <arrow/type_fwd.h>
#include <parquet/metadata.h>
#include <parquet/schema.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/abi/mr_abi.h"
#include "worker/table/parquet/module/pages.h"

namespace mr::parquet_module {

// A RangeIndex of pandas. It exists only in the metadata, and gives row i the id start + i * step.
struct RangeIndex {
  std::string column;
  int64_t start = 0;
  int64_t step = 1;
};

struct FileLayout {
  // For the batches of a job.
  static FileLayout Of(std::shared_ptr<arrow::Schema> batches);
  // For a copy of some rows of `source`, whose columns are read as `fields`. The batches must end
  // with an extra column for each of the layout's `indexes`.
  static FileLayout OfCopy(const parquet::FileMetaData& source, arrow::FieldVector fields);
  // Adds a last column.
  void Append(const std::shared_ptr<arrow::Field>& field);

  // A reader passes a layout to a writer inside an ArrowSchema. The result borrows both arguments.
  // A copy of it may have further children, which the writer appends.
  static ArrowSchema Attach(const FileLayout& layout, const ArrowSchema& schema);
  static const FileLayout* AttachedTo(const ArrowSchema& schema);  // null if there is none

  std::shared_ptr<arrow::Schema> batches;
  std::shared_ptr<parquet::schema::GroupNode> root;
  std::shared_ptr<const arrow::KeyValueMetadata> metadata;
  std::vector<RangeIndex> indexes = {};
  // The leaves whose dictionary defines the order of their values, as for an ordered categorical of
  // pandas. Each maps to an empty array whose dictionary seeds every row group, or to null if the
  // batches carry the dictionary.
  std::map<int, std::shared_ptr<arrow::Array>> ordered_leaves = {};
};

// Reads a text chunk's dictionary for FileLayout::ordered_leaves. Null if the chunk has none.
std::shared_ptr<arrow::Array> ReadDictionary(PageSource& pages);

}  // namespace mr::parquet_module
