// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Jobs that move whole rows, whatever their columns. <mr/mr.hpp> does not include this header.
//
//   struct Reverse : mr::Job<mr::Desc<uint64_t>, mr::View> {
//     using Input = mr::AnyRows;
//     using Output = mr::AnyRows;
//     mr::AnyRowWriter writer;
//     void map(const mr::AnyRow& row, Emit& emit) { emit({task().record_offset()}, row.bytes()); }
//     void reduce(Group, Values& rows, Out& out) { for (View row : rows) writer.write(row, out); }
//     void finish(Out& out) { writer.finish(out); }
//   };
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <mr/detail/json_column.hpp>
#include <mr/mr.hpp>
#include <mr/row_bytes.hpp>

namespace mr {

namespace detail {

// mrsubmit decides this for the whole job, from the formats of its input and output.
inline bool PassesJsonLines(const Task& task) { return task.param("mr_json") == "text"; }

// A column of the job's input schema, with the type that RowBytes::Decode() gives it.
class InputColumn {
 public:
  InputColumn(View name, View format, bool is_nullable, const JsonValue& children)
      : name_(name), format_(format) {
    for (const JsonValue child : children) {
      children_.push_back(Of(child));
      child_schemas_.push_back(&children_.back()->schema_);
    }
    schema_.format = format_.c_str();
    schema_.name = name_.c_str();
    schema_.flags = is_nullable ? ARROW_FLAG_NULLABLE : 0;
    schema_.n_children = static_cast<std::int64_t>(children_.size());
    schema_.children = child_schemas_.data();
    schema_.release = [](ArrowSchema* borrowed) { borrowed->release = nullptr; };
  }
  InputColumn(const InputColumn&) = delete;
  InputColumn& operator=(const InputColumn&) = delete;

  const ArrowSchema& schema() const { return schema_; }

 private:
  static std::unique_ptr<InputColumn> Of(const JsonValue& entry) {
    const bool has_dictionary = entry["format"].get<View>().starts_with("dictionary:");
    const JsonValue type = has_dictionary ? entry["children"][0] : entry;
    auto column =
        std::make_unique<InputColumn>(entry["name"].get<View>(), type["format"].get<View>(),
                                      entry["nullable"].get<bool>(), type["children"]);
    if (type["extension"].exists())
      column->SetExtension(type["extension"].get<View>(), type["extension_metadata"].get<View>(""));
    return column;
  }

  // Arrow's metadata is the number of key-value pairs, followed by length-prefixed strings.
  void SetExtension(View extension, View details) {
    const auto append_number = [this](std::size_t size) {
      const auto number = static_cast<std::int32_t>(size);
      metadata_.append(reinterpret_cast<const char*>(&number), sizeof number);
    };
    append_number(2);
    for (const View text :
         {View("ARROW:extension:name"), extension, View("ARROW:extension:metadata"), details}) {
      append_number(text.size());
      metadata_ += text;
    }
    schema_.metadata = metadata_.data();
  }

  std::string name_, format_, metadata_;
  std::vector<std::unique_ptr<InputColumn>> children_;
  std::vector<ArrowSchema*> child_schemas_;
  ArrowSchema schema_{};
};

}  // namespace detail

// The argument of map() for `using Input = mr::AnyRows`.
class AnyRow {
 public:
  // The whole row, including its partition columns. Equal rows of one format have equal bytes,
  // which only an AnyRowWriter of the same job can read. Valid until map() returns.
  View bytes() const {
    if (!encoder_) return partition_.empty() ? line_ : completer_.Complete(line_, partition_);
    bytes_.clear();
    encoder_->Encode(*batch_, index_, bytes_);
    return bytes_;
  }

  // The row is at index() in batch(), a struct of the Arrow C Data Interface. schema() is null for
  // JSON lines that stay text: bytes() is then the line.
  const ArrowSchema* schema() const { return encoder_ ? schema_ : nullptr; }
  const ArrowArray* batch() const { return batch_; }
  std::uint32_t index() const { return index_; }

  // For the SDK: calls visit(*this) for each row of the batch.
  template <class Visit>
  void Each(const mr_records& in, Task& task, bool is_written, Visit visit) {
    if (in.count == 0) return;
    const bool has_columns = in.schema->n_children > 0;
    if (is_written) CheckWritable(task, has_columns);
    encoder_.reset();
    if (has_columns) encoder_.emplace(*in.schema);
    partition_ = detail::ToView(in.head);
    schema_ = in.schema;
    batch_ = in.batch;
    mr_where& where = *task.abi()->where;
    for (index_ = 0; index_ < in.count; ++index_) {
      line_ = detail::ToView(in.records[index_]);
      where.record_data = line_.data();
      where.record_size = line_.size();
      where.record_no = task.record_no = in.first_no + index_;
      visit(*this);
    }
  }

 private:
  static void CheckWritable(const Task& task, bool has_columns) {
    if (task.partition_count == 0)
      throw Fatal("only a reduce can write mr::AnyRows: run the job with -r 1 or more");
    if (has_columns != detail::PassesJsonLines(task)) return;
    throw Fatal(detail::Joined(
        {task.input_name, has_columns
                              ? " has the name of JSON lines, but another format: rename it"
                              : " has rows without columns, which only JSON lines can hold"}));
  }

  std::optional<RowBytes> encoder_;  // none for JSON lines that stay text
  const ArrowSchema* schema_ = nullptr;
  const ArrowArray* batch_ = nullptr;
  std::uint32_t index_ = 0;
  View line_;
  View partition_;  // a JSON object with the file's partition columns
  mutable detail::JsonDefaults completer_;
  mutable std::string bytes_;
};

// Writes the main output of a reduce with `using Output = mr::AnyRows`. Its batches depend only on
// the rows, so the same rows give the same file with the same --task-memory.
class AnyRowWriter {
 public:
  // `row`: the bytes of an AnyRow.
  void write(View row, Out& out) {
    if (!is_open_) Open();
    if (!decoder_) return out.line(row);
    decoder_->Decode(row.data());
    size_bytes_ += row.size();
    if (++count_ == kBatchRowsMax || size_bytes_ >= kBatchBytesMax) Flush(out);
  }

  // Call this from the job's finish(Out&), even if there were no rows.
  void finish(Out& out) {
    if (!is_open_) Open();
    if (decoder_ && table_->schema().n_children > 0) Flush(out);
  }

 private:
  static constexpr std::size_t kBatchRowsMax = 4096;
  static constexpr std::size_t kBatchBytesMax = 256u << 10;  // so that it stays in the cache

  void Open() {
    is_open_ = true;
    if (detail::PassesJsonLines(*detail::current_task)) return;
    const char* const text = std::getenv("MR_INPUT_SCHEMA");
    if (text == nullptr) {
      throw Fatal(
          "an mr::AnyRowWriter works only in a reduce, and for a table whose columns can be "
          "described in 100,000 bytes, which is about 700 columns");
    }
    JsonObject schema;
    schema.parse(text);
    table_ = std::make_unique<detail::InputColumn>("", "+s", false, schema["columns"]);
    decoder_ = std::make_unique<RowBytes>(table_->schema());
  }

  void Flush(Out& out) {
    if (out.sink()->write_batch(out.sink(), &table_->schema(), &decoder_->batch()) != 0)
      throw detail::Stop{};
    decoder_->Clear();
    count_ = size_bytes_ = 0;
  }

  bool is_open_ = false;
  std::unique_ptr<detail::InputColumn> table_;
  std::unique_ptr<RowBytes> decoder_;  // none for JSON lines that stay text
  std::size_t count_ = 0, size_bytes_ = 0;
};

}  // namespace mr
