// Folds the batches of map_batch() by key, for a named reduce, so that no row becomes a Python
// object. apps/sdk/python/millrace/_task/_batch_folder.py is the other side.
#pragma once

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "accumulators.hpp"
#include "key_head.hpp"
#include "key_index.hpp"

namespace python {

// Keys are compared by their bytes. The shuffle merges other equal keys, such as 0.0 and -0.0.
class FoldTable {
 public:
  // The name of `schema` is the plan: the number of key columns, which come first; 1 if a row of
  // terms is a list; and for each accumulator, its name, first column, column count and limit.
  explicit FoldTable(const ArrowSchema& schema) {
    for (std::int64_t i = 0; i < schema.n_children; ++i)
      columns_.emplace_back(schema.children[i]->format);
    states_.Declare(Entry());
    std::istringstream plan(schema.name);
    std::size_t first = 0, count = 0, limit = 0;
    plan >> count >> has_lists_;
    key_columns_ = Columns(columns_).first(count);
    for (std::string name; plan >> name >> first >> count >> limit;) {
      assert(first + count <= columns_.size() && limit > 0);
      accumulators_.push_back(
          MakeAccumulator(name, Columns(columns_).subspan(first, count), states_, limit));
    }
    terms_.resize(accumulators_.size());
  }

  // `batch` has the constructor's schema. Returns false if a key is NaN or a text is not UTF-8,
  // after which the table is unusable.
  bool Add(const ArrowArray& batch) {
    assert(taken_ == 0 && batch.n_children == std::ssize(columns_));
    for (std::size_t i = 0; i < columns_.size(); ++i) columns_[i].Read(*batch.children[i]);
    for (const Column& column : Columns(columns_).subspan(key_columns_.size())) {
      const auto is_valid = [&column](Cell cell) { return column.IsValid(cell); };
      if (column.is_text() && !std::ranges::all_of(column.cells(), is_valid)) return false;
    }
    HashKeys(batch.length);
    if (!FindGroups()) return false;
    for (const auto& each : accumulators_) each->Add(groups_);
    return true;
  }

  // The memory in use. The table may have reserved twice as much.
  std::size_t Bytes() const {
    std::size_t bytes = keys_.size() + states_.bytes() + states_.count() * KeyIndex::BytesPerKey();
    for (const auto& each : accumulators_) bytes += each->heap_bytes();
    return bytes;
  }

  // Returns the next records in the order of arrival, or nothing after the last one. The first line
  // is a JSON list of their keys, and each further line has the values of one record.
  std::string TakePiece() {
    std::string keys, values;
    while (keys.size() + values.size() < kPieceBytes && (HasTerms() || TakeGroup())) {
      keys += keys.empty() ? '[' : ',';
      AppendJsonRow(key_columns_, View(keys_).substr(EntryOf(taken_ - 1).begin), keys);
      const std::size_t limit = values.size() + kRecordBytes;
      AppendTerms(values += '\n');
      while (HasTerms() && values.size() < limit) AppendTerms(values += ',');
    }
    return keys.empty() ? keys : keys + ']' + values;
  }

 private:
  static constexpr std::size_t kPieceBytes = 128 << 10, kRecordBytes = 64 << 10;
  static constexpr std::uint32_t kNullSize = ~std::uint32_t{0};

  // A key's name is the bytes that identify it: the cell of a single column, or the packed row.
  struct Name {
    Head head;
    const char* data;
    std::uint32_t size, hash;
  };
  struct Entry {
    Head head;
    std::size_t begin;  // of the packed row in keys_, which ends with the name
    std::uint32_t name_size, packed_size;
  };
  struct Terms {
    std::string lines;
    std::size_t used = 0;
  };

  [[gnu::always_inline]] static Name NameOf(Cell cell, const char* readable_end) {
    if (IsNull(cell)) return {{}, nullptr, kNullSize, 0};
    const Head head = HeadOf(cell, readable_end - cell.data());
    return {head, cell.data(), static_cast<std::uint32_t>(cell.size()), HashOf(head, RestOf(cell))};
  }

  Entry& EntryOf(std::size_t group) const { return states_.At<Entry>(group, 0); }

  void HashKeys(std::size_t rows) {
    names_.resize(rows);
    if (key_columns_.size() == 1) {
      const Column& column = key_columns_[0];
      for (std::size_t row = 0; row < rows; ++row)
        names_[row] = NameOf(column.cells()[row], column.end());
      return;
    }
    packed_.clear();
    for (std::size_t row = 0; row < rows; ++row) {
      const std::size_t begin = packed_.size();
      PackRow(key_columns_, row, packed_);
      names_[row].size = packed_.size() - begin;
    }
    const char* data = packed_.data();
    for (Name& name : names_) {
      name = NameOf({data, name.size}, packed_.data() + packed_.size());
      data += name.size;
    }
  }

  // Returns whether all new keys are valid.
  bool FindGroups() {
    index_.Prepare(names_, [this](std::uint32_t group) {
      if (group == KeyIndex::kFree) return states_.AddressOf(0);
      __builtin_prefetch(states_.AddressOf(group + 1) - 1);
      return states_.AddressOf(group);
    });
    groups_.resize(names_.size());
    bool is_valid = true;
    for (std::size_t row = 0; row < names_.size(); ++row) {
      const Name& name = names_[row];
      const auto is_key = [&](std::uint32_t group) { return HasName(EntryOf(group), name); };
      groups_[row] = index_.FindOrAdd(name.hash, is_key, [&] { is_valid &= AddKey(row); });
    }
    return is_valid;
  }

  [[gnu::always_inline]] bool HasName(const Entry& entry, const Name& name) const {
    if (entry.head[0] != name.head[0] || entry.head[1] != name.head[1]) return false;
    if (entry.name_size != name.size) return false;
    return name.size <= sizeof(Head) || name.size == kNullSize ||
           View(keys_).substr(entry.begin, entry.packed_size).ends_with({name.data, name.size});
  }

  bool AddKey(std::size_t row) {
    const std::size_t begin = keys_.size();
    PackRow(key_columns_, row, keys_);
    const auto packed_size = static_cast<std::uint32_t>(keys_.size() - begin);
    states_.AddGroup();
    EntryOf(states_.count() - 1) = {names_[row].head, begin, names_[row].size, packed_size};
    return std::ranges::all_of(
        key_columns_, [row](const Column& each) { return each.IsValidKey(each.cells()[row]); });
  }

  // Loads the terms of the next group into terms_. Returns false after the last group.
  bool TakeGroup() {
    if (taken_ == states_.count()) return false;
    for (std::size_t i = 0; i < terms_.size(); ++i) {
      terms_[i].lines.clear();
      terms_[i].used = 0;
      accumulators_[i]->TakeTerms(taken_, terms_[i].lines);
    }
    ++taken_;
    return true;
  }

  bool HasTerms() const {
    return std::ranges::any_of(terms_,
                               [](const Terms& each) { return each.used < each.lines.size(); });
  }

  // Appends one row, with the next term of each accumulator.
  void AppendTerms(std::string& out) {
    for (std::size_t i = 0; i < terms_.size(); ++i) {
      if (has_lists_) out += i == 0 ? '[' : ',';
      const View rest = View(terms_[i].lines).substr(terms_[i].used);
      const View term = rest.substr(0, rest.find('\n'));
      out += term.empty() ? accumulators_[i]->Neutral() : term;
      terms_[i].used += term.empty() ? 0 : term.size() + 1;
    }
    if (has_lists_) out += ']';
  }

  std::vector<Column> columns_;
  Columns key_columns_;
  std::vector<std::unique_ptr<Accumulator>> accumulators_;
  bool has_lists_ = false;

  KeyIndex index_;      // of states_
  GroupStates states_;  // each group begins with its Entry
  std::string keys_;

  // For the rows of the current batch.
  std::vector<Name> names_;
  std::string packed_;
  std::vector<std::uint32_t> groups_;

  std::uint32_t taken_ = 0;   // the number of groups taken
  std::vector<Terms> terms_;  // of the last group taken, for each accumulator
};

}  // namespace python
