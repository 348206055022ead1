// A named reduce: the layout of a group's states, and the rows of terms in which they are shuffled.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "accumulators.hpp"

namespace python {

// In the order of _Aggregation._inputs in millrace/_api/_aggregates.py.
struct Step {
  enum Kind : std::uint8_t {
    kRows,
    kCount,
    kSum,
    kFloats,
    kSquares,
    kErrors,
    kBest,
    kNumbers,
    kKeys
  };

  template <class State>
  State& In(char* states) const {
    return *reinterpret_cast<State*>(states + offset);
  }

  Kind kind;
  std::size_t part, offset;  // of its input in a value, and of its state
  Best::Rule rule;
};

struct Aggregate {
  // millrace/_api/_folds.py has the same numbers, and describes the arguments.
  enum Kind : std::uint8_t {
    kCount,
    kCountValues,
    kSum,
    kMean,
    kBest,
    kSpread,
    kQuantile,
    kDistinct,
    kUnique
  };

  Kind kind;
  std::int64_t arguments[2];
  std::size_t first_step;
};

class Fold {
 public:
  // `plan`: the items of Fold.plan in Python.
  explicit Fold(View plan)
      : has_rows(TakeValue(plan).integer != 0), skips_none(TakeValue(plan).integer != 0) {
    while (!plan.empty()) {
      const auto next = [&plan] { return static_cast<std::int64_t>(TakeValue(plan).integer); };
      aggregates.push_back({static_cast<Aggregate::Kind>(next()), {next(), next()}, steps.size()});
      AddSteps(aggregates.back());
    }
  }

  // Adds a value or a term to a Sum or a Best. Returns false if it needs Add().
  bool TryAdd(const Step& step, char* states, const Value& value) const {
    if (value.tag == kNone) return skips_none;
    if (step.kind != Step::kBest) return step.In<Sum>(states).TryAdd(value);
    return step.In<Best>(states).TryAdd(value, step.rule) != Best::Outcome::kUnordered;
  }
  // Follows TryAdd(). What only Python can handle is appended to `rest`. A reference to `value`
  // would keep it out of the registers in the caller's loop.
  [[gnu::noinline]] void Add(const Step& step, char* states, Value value, Buffer& rest) {
    if (step.kind != Step::kBest) {
      if (step.In<Sum>(states).Add(value, heap, refused_)) return;
    } else {
      if (step.In<Best>(states).Add(value, step.rule, heap) != Best::Outcome::kUnordered) return;
      refused_.Put(value);
    }
    PutRefused(step.offset, rest);
  }

  // Moves one term of each state to `out`. Returns whether more follow.
  [[gnu::flatten]] bool TakeTerms(char* states, Buffer& out) const {
    bool has_more = false;
    if (has_rows) out.Put(kList);
    for (const Step& step : steps) {
      if (step.kind <= Step::kCount) {
        out.Put(Value::Integer(std::exchange(step.In<std::uint64_t>(states), 0)));
      } else if (step.kind >= Step::kNumbers) {
        has_more |= step.In<AllValues>(states).TakeTerm(step.kind == Step::kKeys, out);
      } else {
        has_more |= step.kind == Step::kBest ? step.In<Best>(states).TakeTerm(out)
                                             : step.In<Sum>(states).TakeTerm(out);
      }
    }
    if (has_rows) out.Put(kEnd);
    return has_more;
  }

  bool IsEmpty(const char* states) const {
    return View(states, state_bytes).find_first_not_of('\0') == View::npos;
  }

  const bool has_rows;  // a shuffled value is a list with a term of each step, not just one term
  const bool skips_none;
  std::vector<Aggregate> aggregates;
  std::vector<Step> steps;
  std::size_t part_count = 0, state_bytes = 0;
  StateHeap heap;

 private:
  void AddSteps(const Aggregate& aggregate) {
    using enum Aggregate::Kind;
    const auto add = [&](Step::Kind kind, std::size_t bytes) {
      const auto [limit, is_max] = aggregate.arguments;
      const Best::Rule rule{static_cast<std::size_t>(limit), is_max != 0, skips_none};
      steps.push_back({kind, part_count, std::exchange(state_bytes, state_bytes + bytes), rule});
    };
    const Aggregate::Kind kind = aggregate.kind;
    if (kind == kCount || kind == kUnique) return add(Step::kRows, sizeof(std::uint64_t));
    if (has_rows && (kind <= kMean || kind == kSpread)) add(Step::kCount, sizeof(std::uint64_t));
    if (kind == kSum || kind == kMean) add(Step::kSum, sizeof(Sum));
    if (kind == kBest) add(Step::kBest, sizeof(Best));
    if (kind >= kQuantile) add(kind == kQuantile ? Step::kNumbers : Step::kKeys, sizeof(AllValues));
    if (kind == kSpread) {
      for (const auto each : {Step::kFloats, Step::kSquares, Step::kErrors}) add(each, sizeof(Sum));
    }
    ++part_count;
  }

  [[gnu::noinline]] void PutRefused(std::size_t refusing, Buffer& out) {
    if (has_rows) out.Put(kList);
    for (const Step& step : steps) {
      const Value neutral = step.kind < Step::kBest ? Value::Integer(0) : Value();
      step.offset == refusing ? out.Append(refused_.bytes()) : out.Put(neutral);
    }
    if (has_rows) out.Put(kEnd);
    refused_.Truncate();
  }

  Buffer refused_;
};

}  // namespace python
