// The columns of a file that is being read, and the arrays that hold them in a batch.
#pragma once

#include <parquet/arrow/schema.h>

#include <memory>
#include <string>
#include <vector>

#include "worker/table/parquet/module/file_layout.h"
#include "worker/table/parquet/module/leaf_reader.h"

namespace mr::parquet_module {

// A column of the table.
struct TopField {
  parquet::arrow::SchemaField field;
  int first_leaf = 0;
  std::string unsupported;        // why Arrow has no type for it
  parquet::schema::NodePtr root;  // a schema root with only this column
};

struct Leaf {
  Leaf(int index, std::string path, Conversion conversion, parquet::internal::LevelInfo levels,
       CountingPool& pool)
      : index(index), path(std::move(path)), reader(conversion, levels, pool) {}

  int index = 0;  // in the file
  std::string path;
  LeafReader reader;
};

// A selected column, or a part of one.
struct Node {
  explicit Node(CountingPool& pool) : validity(pool), offsets(pool) {
    array.buffers = buffers;
    array.release = [](ArrowArray*) {};
  }

  std::shared_ptr<arrow::Field> field;
  parquet::internal::LevelInfo levels;
  Leaf* leaf = nullptr;  // this node's leaf, or the first leaf below it
  std::vector<Node*> children;
  std::vector<ArrowArray*> child_arrays;
  PoolArray<uint8_t> validity;
  PoolArray<int32_t> offsets;
  const void* buffers[3] = {};
  ArrowArray array{};
};

// The values of a RangeIndex in the current batch.
struct IndexColumn {
  void Fill(const RangeIndex& index, uint64_t first_row, int64_t rows) {
    ids.resize(rows);
    for (int64_t i = 0; i < rows; ++i) ids[i] = index.start + (first_row + i) * index.step;
    buffers[1] = ids.data();
    array.length = rows;
    array.n_buffers = 2;
    array.buffers = buffers;
    array.release = [](ArrowArray*) {};
  }

  std::vector<uint64_t> ids;
  const void* buffers[2] = {};
  ArrowArray array{};
};

}  // namespace mr::parquet_module
