// The states that FoldTable keeps for each group. An accumulator reduces a group's values to a few
// terms, from which the reduce task gets the same result as from the values themselves.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <unordered_map>
#include <vector>

#include <mr/statistics.hpp>
#include <mr/sums.hpp>

#include "cells.hpp"
#include "group_states.hpp"

namespace python {

using Groups = std::span<const std::uint32_t>;  // the group of each row of a batch

class Accumulator {
 public:
  // Both arguments must outlive this object.
  Accumulator(Columns columns, GroupStates& states) : columns_(columns), states_(states) {}
  virtual ~Accumulator() = default;

  // Adds the current cells of its columns.
  virtual void Add(Groups groups) = 0;
  // Appends each term of a group as a line of JSON. Call it only once for a group.
  virtual void TakeTerms(std::uint32_t group, std::string& out) = 0;
  // A term that changes no result.
  virtual View Neutral() const { return "null"; }
  std::size_t heap_bytes() const { return heap_bytes_; }

 protected:
  const Column& column() const { return columns_.front(); }

  // Calls step(cell, group) for each cell that is not null.
  void ForEachValue(Groups groups, auto step) const {
    const Cell* cell = column().cells().data();
    for (const std::uint32_t group : groups) {
      if (!IsNull(*cell)) step(*cell, group);
      ++cell;
    }
  }

  // Gives `by_group` an item for each group.
  template <class T>
  void Resize(std::vector<T>& by_group) {
    heap_bytes_ += (states_.count() - by_group.size()) * sizeof(T);
    by_group.resize(states_.count());
  }

  const Columns columns_;
  GroupStates& states_;
  std::size_t heap_bytes_ = 0;  // outside of states_
};

// An accumulator whose state has a fixed size.
template <class State>
class AccumulatorOf : public Accumulator {
 public:
  using Accumulator::Accumulator;

 protected:
  State& StateOf(std::uint32_t group) { return states_.At<State>(group, offset_); }

 private:
  const std::size_t offset_ = states_.Declare(State());
};

// Counts the values of a column, or without a column, the rows.
class Counts final : public AccumulatorOf<std::uint64_t> {
 public:
  using AccumulatorOf::AccumulatorOf;
  void Add(Groups groups) override {
    if (!columns_.empty())
      return ForEachValue(groups, [this](Cell, std::uint32_t group) { ++StateOf(group); });
    for (const std::uint32_t group : groups) ++StateOf(group);
  }
  void TakeTerms(std::uint32_t group, std::string& out) override {
    out.append(std::to_string(StateOf(group))) += '\n';
  }
  View Neutral() const override { return "0"; }
};

class IntegerSums final : public AccumulatorOf<std::optional<Int128>> {
 public:
  using AccumulatorOf::AccumulatorOf;
  void Add(Groups groups) override {
    ForEachValue(groups, [this](Cell cell, std::uint32_t group) {
      std::optional<Int128>& sum = StateOf(group);
      const Int128 value = column().IntegerOf(cell);
      Int128 next = 0;
      if (__builtin_add_overflow(sum.value_or(0), value, &next)) {
        excess_.emplace(group, value);
        heap_bytes_ += kNodeBytes;
      } else {
        sum = next;
      }
    });
  }
  void TakeTerms(std::uint32_t group, std::string& out) override {
    const auto put = [&](Int128 term) {
      column().AppendInteger(term, out);
      out += '\n';
    };
    if (const auto& sum = StateOf(group)) put(*sum);
    for (auto [at, end] = excess_.equal_range(group); at != end; ++at) put(at->second);
  }
  View Neutral() const override { return "0"; }

 private:
  static constexpr std::size_t kNodeBytes = 80;
  std::multimap<std::uint32_t, Int128> excess_;  // decimals that would have overflowed a sum
};

struct RealPair {
  double plain = -0.0, lost = 0;  // -0.0 + x is x, also for both zeros
  std::uint64_t count = 0;
};

// The exact sums of kTerm(value).
template <double (*kTerm)(double)>
class RealSums final : public AccumulatorOf<RealPair> {
 public:
  using AccumulatorOf::AccumulatorOf;
  void Add(Groups groups) override {
    ForEachValue(groups, [this](Cell cell, std::uint32_t group) {
      RealPair& sum = StateOf(group);
      const double term = kTerm(column().RealOf(cell));
      ++sum.count;
      if (!mr::detail::AddToPair(sum.plain, sum.lost, term)) excess_[group].add(term);
    });
    heap_bytes_ = excess_.size() * sizeof(mr::detail::RealSum<double>);
  }
  void TakeTerms(std::uint32_t group, std::string& out) override {
    const auto put = [&out](double term) {
      AppendReal(term, out);
      out += '\n';
    };
    const RealPair& sum = StateOf(group);
    // As in _folds.py, only a single -0.0 keeps its sign.
    if (sum.count > 0) put(sum.count == 1 ? sum.plain : sum.plain + 0.0);
    if (sum.lost != 0) put(sum.lost);
    if (const auto found = excess_.find(group); found != excess_.end()) found->second.pass(put);
  }
  View Neutral() const override { return "0"; }

 private:
  std::unordered_map<std::uint32_t, mr::detail::RealSum<double>> excess_;  // inexact in a RealPair
};

inline double Itself(double value) { return value; }
inline double Square(double value) { return mr::detail::ExactProduct(value, value).first; }
inline double SquareError(double value) { return mr::detail::ExactProduct(value, value).second; }

// The least or greatest number. T is double or Int128.
template <class T, bool kIsMax>
class Extremes final : public AccumulatorOf<std::optional<T>> {
 public:
  using AccumulatorOf<std::optional<T>>::AccumulatorOf;
  void Add(Groups groups) override {
    this->ForEachValue(groups, [this](Cell cell, std::uint32_t group) {
      std::optional<T>& best = this->StateOf(group);
      T value;
      if constexpr (std::is_same_v<T, double>) {
        value = this->column().RealOf(cell);
      } else {
        value = this->column().IntegerOf(cell);
      }
      if (!best || (kIsMax ? IsLess(*best, value) : IsLess(value, *best))) best = value;
    });
  }
  void TakeTerms(std::uint32_t group, std::string& out) override {
    const std::optional<T>& best = this->StateOf(group);
    if (!best) return;
    if constexpr (std::is_same_v<T, double>) {
      AppendReal(*best, out);
    } else {
      this->column().AppendInteger(*best, out);
    }
    out += '\n';
  }

 private:
  static bool IsLess(double a, double b) { return mr::detail::Before<double>(a, b); }
  static bool IsLess(Int128 a, Int128 b) { return a < b; }
};

// The least or greatest rows of any columns, as a heap of packed rows with the worst on top.
class BestRows final : public Accumulator {
 public:
  enum class Order : std::uint8_t { kGreatest, kLeast, kLeastButNull };

  BestRows(Columns columns, GroupStates& states, Order order, std::size_t limit)
      : Accumulator(columns, states), order_(order), limit_(limit) {}

  void Add(Groups groups) override {
    Resize(heaps_);
    const auto is_better = [this](View a, View b) {
      return order_ == Order::kGreatest ? IsBefore(b, a) : IsBefore(a, b);
    };
    std::string packed;
    for (std::size_t row = 0; row < groups.size(); ++row) {
      if (order_ == Order::kLeastButNull && IsNull(column().cells()[row])) continue;
      packed.clear();
      PackRow(columns_, row, packed);
      std::vector<std::string>& heap = heaps_[groups[row]];
      if (heap.size() == limit_) {
        if (!is_better(packed, heap.front())) continue;
        std::ranges::pop_heap(heap, is_better);
        heap_bytes_ -= sizeof(std::string) + heap.back().size();
        heap.pop_back();
      }
      heap.push_back(packed);
      heap_bytes_ += sizeof(std::string) + packed.size();
      std::ranges::push_heap(heap, is_better);
    }
  }
  void TakeTerms(std::uint32_t group, std::string& out) override {
    for (const std::string& packed : heaps_[group]) {
      AppendJsonRow(columns_, packed, out);
      out += '\n';
    }
  }

 private:
  bool IsBefore(View a, View b) const {
    for (const Column& each : columns_) {
      const Cell of_a = UnpackCell(a), of_b = UnpackCell(b);
      if (each.IsBefore(of_a, of_b)) return true;
      if (each.IsBefore(of_b, of_a)) return false;
    }
    return false;
  }

  const Order order_;
  const std::size_t limit_;
  std::vector<std::vector<std::string>> heaps_;  // by group
};

// Keeps all values of a group, packed. Each term is a list of up to kTermValues values.
class AllValues final : public Accumulator {
 public:
  AllValues(Columns columns, GroupStates& states, bool drops_repeats)
      : Accumulator(columns, states), drops_repeats_(drops_repeats) {}

  void Add(Groups groups) override {
    Resize(packed_);
    ForEachValue(groups, [this](Cell cell, std::uint32_t group) {
      PackCell(cell, packed_[group]);
      heap_bytes_ += cell.size() + 2 * sizeof(Cell);  // with the memory that TakeTerms() needs
    });
  }
  void TakeTerms(std::uint32_t group, std::string& out) override {
    std::vector<Cell> cells;
    for (View rest = packed_[group]; !rest.empty();) cells.push_back(UnpackCell(rest));
    if (drops_repeats_) {
      std::ranges::sort(cells);
      cells.erase(std::unique(cells.begin(), cells.end()), cells.end());
    }
    for (std::size_t i = 0; i < cells.size(); ++i) {
      column().AppendJson(cells[i], out += i % kTermValues == 0 ? '[' : ',');
      if ((i + 1) % kTermValues == 0 || i + 1 == cells.size()) out += "]\n";
    }
  }

 private:
  static constexpr std::size_t kTermValues = 64;
  const bool drops_repeats_;
  std::vector<std::string> packed_;  // by group
};

template <bool kIsMax>
std::unique_ptr<Accumulator> MakeBest(Columns columns, GroupStates& states, std::size_t limit) {
  using enum BestRows::Order;
  if (limit > 1 || columns.size() > 1 || !columns[0].is_number())
    return std::make_unique<BestRows>(columns, states, kIsMax ? kGreatest : kLeastButNull, limit);
  if (columns[0].is_real()) return std::make_unique<Extremes<double, kIsMax>>(columns, states);
  return std::make_unique<Extremes<Int128, kIsMax>>(columns, states);
}

// docs/design/python.md lists the names.
inline std::unique_ptr<Accumulator> MakeAccumulator(const std::string& name, Columns columns,
                                                    GroupStates& states, std::size_t limit) {
  if (name == "count") return std::make_unique<Counts>(columns, states);
  if (name == "sum" && !columns[0].is_real()) return std::make_unique<IntegerSums>(columns, states);
  if (name == "sum" || name == "floats") return std::make_unique<RealSums<Itself>>(columns, states);
  if (name == "squares") return std::make_unique<RealSums<Square>>(columns, states);
  if (name == "square_errors") return std::make_unique<RealSums<SquareError>>(columns, states);
  if (name == "min") return MakeBest<false>(columns, states, limit);
  if (name == "max") return MakeBest<true>(columns, states, limit);
  if (name == "min_row")
    return std::make_unique<BestRows>(columns, states, BestRows::Order::kLeast, limit);
  if (name == "numbers" || name == "distinct")
    return std::make_unique<AllValues>(columns, states, name == "distinct");
  throw std::runtime_error("the Python process asks for the unknown accumulator " + name);
}

}  // namespace python
