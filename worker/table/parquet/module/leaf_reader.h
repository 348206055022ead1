// Reads one leaf column of a row group in pieces of whole rows and bounded size.
//
// libparquet decodes the pages. Arrow's own reader takes a number of rows and cannot stop earlier,
// and 4,096 references to a long dictionary entry may be gigabytes. LeafReader checks the lengths
// of values before it copies them.
#pragma once

#include <arrow/type_fwd.h>
#include <parquet/column_reader.h>
#include <parquet/level_conversion.h>

#include <cstdint>
#include <memory>
#include <optional>

#include "common/abi/mr_abi.h"
#include "worker/table/parquet/module/conversion.h"
#include "worker/table/parquet/module/counting_pool.h"
#include "worker/table/parquet/module/dictionary.h"
#include "worker/table/parquet/module/pages.h"

namespace mr::parquet_module {

class LeafReader {
 public:
  LeafReader(Conversion conversion, parquet::internal::LevelInfo levels, CountingPool& pool);

  // An estimate, used to divide a batch's byte budget among the leaves.
  double BytesPerRow(const Chunk& chunk, int64_t rows) const;
  bool has_fixed_size() const { return !is_text() && info_.rep_level == 0; }

  // Each piece will have at most `piece_bytes`, or one row.
  void Start(const Chunk& chunk, FileBytes& file, int64_t read_ahead_bytes, int64_t piece_bytes);
  // After Start(): drops the first rows, but never all. Decodes at most `rows_max` at once.
  // `seeks`: see PageSource::SkipPages().
  void Skip(int64_t rows, int64_t rows_max, bool seeks);
  void Stop();  // frees the pages and the dictionary
  void ReleaseBuffers();

  // Drops the last piece, and returns how many rows the next one can have: from 1 to `rows_max`.
  int64_t Prepare(int64_t rows_max);
  // Makes the next piece from the first `rows` of the prepared rows.
  void Take(int64_t rows);
  bool at_end() const { return levels_left_ == 0 && staged_.levels == taken_.levels; }

  // The levels of the piece, from which lists and structs get their offsets and nulls.
  const int16_t* definitions() const { return definitions_.data(); }
  const int16_t* repetitions() const { return repetitions_.data(); }
  int64_t level_count() const { return taken_.levels; }
  bool repeats_below(const parquet::internal::LevelInfo& parent) const {
    return info_.rep_level > parent.rep_level;
  }
  // Sets the buffers and the null count of `array`, whose length the parent has set.
  void Export(bool nullable, ArrowArray& array);

  // The most memory that reading a chunk takes, beyond the pieces of ordinary size. `row_bytes` is
  // the result of MeasureLargestRow(), or 0.
  int64_t MemoryFor(const PageSurvey& pages, int64_t row_bytes) const;
  int64_t MeasureLargestRow();  // reads the chunk to its end, after Start()

 private:
  struct Extent {
    int64_t rows = 0;  // the rows that begin in this extent
    int64_t levels = 0;
    int64_t values = 0;
  };

  bool is_text() const { return conversion_.form == Conversion::kText; }
  bool has_value(int64_t level) const {
    return info_.def_level == 0 || definitions()[level] == info_.def_level;
  }
  int64_t staged_bytes() const { return staged_.levels * level_bytes_ + text_bytes_; }
  int64_t complete_rows() const;
  int64_t RowsWithinPiece(int64_t rows_max) const;
  void DropTaken();
  bool FollowEncoding();
  void Decode(int64_t levels_max);
  int64_t DecodeValues(int64_t levels_max, int16_t* definitions, int16_t* repetitions, void* to,
                       int64_t& values);
  bool ReadsIndices() const;
  void ConvertDictionary();
  template <class Unscaled>
  void LookUpNumbers(Indices indices, void* to) const;
  void LookUpText(Indices indices);
  void Convert(const void* stored, int64_t count, uint8_t* to) const;
  int64_t TextSize(int64_t value) const;
  uint8_t* ReserveText(int64_t bytes);
  void CopyText(int64_t end);
  const void* SpreadOverNulls(int64_t length);
  const void* PackBits(const uint8_t* bytes, int64_t length);

  Conversion conversion_;
  const parquet::internal::LevelInfo info_;
  const int64_t level_bytes_;  // what one level adds to a piece, apart from text
  CountingPool& pool_;

  std::shared_ptr<parquet::ColumnReader> reader_;
  PageSource* pages_ = nullptr;  // owned by reader_
  int64_t levels_left_ = 0;      // in the chunk, not yet decoded
  int64_t piece_bytes_ = 0;

  Dictionary dictionary_;
  // A small dictionary of decimals or of short texts, with up to 16 bytes for each entry; or the
  // offsets of a dictionary that is exported.
  enum class Entries { kUnseen, kAsStored, kConverted };
  Entries entries_ = Entries::kUnseen;
  PoolArray<uint8_t> converted_;
  int32_t longest_entry_bytes_ = 0;
  bool has_entries_of_one_size_ = false;

  // staged_ is all decoded data, and taken_ the prefix that is the piece. Nulls have no value slot.
  Extent staged_;
  Extent taken_;
  PoolArray<int16_t> definitions_;
  PoolArray<int16_t> repetitions_;
  PoolArray<uint8_t> values_;
  // For text: the first `copied_` values are in values_. Only the others have a view, which
  // points into the page or the dictionary.
  PoolArray<parquet::ByteArray> views_;
  PoolArray<int32_t> offsets_;
  int64_t copied_ = 0;
  int64_t text_bytes_ = 0;  // of all staged values

  PoolArray<uint8_t> validity_;
  PoolArray<uint8_t> spread_;
  PoolArray<uint8_t> bits_;
};

}  // namespace mr::parquet_module
