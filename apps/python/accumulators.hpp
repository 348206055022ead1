// The states of a group in a named reduce. Each reduces values to a few terms that give the same
// result, as in millrace/_api/_accumulators.py. An empty state consists of zero bytes.
//
// Add() returns false if only Python can handle the value, or a part of it, and then appends that
// to `rest` as a term. TakeTerm() removes a term, and returns whether more follow.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <unordered_set>
#include <vector>

#include "sort_keys.hpp"

namespace python {

class Sum;

// Holds what does not fit the states, which have a fixed size and no destructor.
struct StateHeap {
  struct Block {
    Buffer values;
    Block* previous = nullptr;
  };

  template <class T>
  [[gnu::noinline]] T* Create(std::deque<T>& pool) {
    bytes += sizeof(T) + 32;
    return &pool.emplace_back();
  }
  void Clear() {
    if (std::exchange(bytes, 0) == 0) return;
    reals.clear();
    vectors.clear();
    rankings.clear();
    lists.clear();
  }

  std::deque<RealSum> reals;
  std::deque<std::vector<Sum>> vectors;
  std::deque<std::vector<std::string>> rankings;
  std::deque<Block> lists;
  std::size_t bytes = 0;  // an estimate
  Buffer scratch;
  std::string candidate;
};

// The exact sum of numbers, or of nested vectors of numbers.
class Sum {
 public:
  // Adds a number of the sum's own type, or the first number. Returns false if it needs Add().
  bool TryAdd(const Value& value) {
    // GCC would merge two comparisons into one, for which it moves the value to memory.
    if (((value.tag ^ tag_) | (value.scale ^ scale_)) == 0) [[likely]] {
      return value.tag == kReal ? mr::detail::AddToPair(pair_[0], pair_[1], value.real())
                                : value.is_number() && AddDigits(digits_, value.integer);
    }
    if (tag_ != kEmpty) return false;
    if (value.tag == kReal && std::isfinite(value.real())) {
      pair_ = {value.real(), -0.0};  // only a single -0.0 keeps its sign
    } else if (value.tag == kInteger || value.tag == kDecimal) {
      digits_ = value.integer;
    } else {
      return false;
    }
    tag_ = value.tag;
    scale_ = value.scale;
    return true;
  }
  bool Add(const Value& value, StateHeap& heap, Buffer& rest) {
    return TryAdd(value) || AddSlowly(value, heap, rest, 0);
  }

  bool TakeTerm(Buffer& out) {
    if (tag_ == kInteger || tag_ == kDecimal) {
      out.PutInline(Value::Integer(digits_, tag_, scale_));
    } else if (tag_ == kReal && pair_[1] == 0) {
      out.PutInline(Value::Real(pair_[0] + pair_[1]));
    } else {
      return TakeTermSlowly(out);
    }
    *this = Sum();
    return false;
  }

  // Appends convert(total), or a list of them for a vector.
  void PutResult(Buffer& out, const auto& convert) {
    if (tag_ != kList) return out.Put(convert(Total()));
    out.Put(kList);
    for (Sum& each : *parts_) each.PutResult(out, convert);
    out.Put(kEnd);
  }

 private:
  static constexpr Tag kEmpty{}, kWide{1};  // kWide: a real sum that two doubles cannot hold
  static constexpr int kDepthMax = 64;

  double Lost() const { return mr::detail::LostInSum(pair_[0], pair_[1]); }
  Value Total() {
    if (tag_ == kWide) return Value::Real(wide_->value());
    if (tag_ == kReal) return Value::Real(pair_[0] + pair_[1]);
    return Value::Integer(digits_, std::max(tag_, kInteger), scale_);
  }
  bool AddDigits(Int128 a, Int128 b) {
    if (__builtin_add_overflow(a, b, &a)) return false;
    digits_ = a;
    return true;
  }

  [[gnu::noinline]] bool TakeTermSlowly(Buffer& out) {
    if (tag_ == kList) {
      bool has_more = false;
      out.Put(kList);
      for (Sum& each : *parts_) has_more |= each.TakeTerm(out);
      out.Put(kEnd);
      return has_more;
    }
    Value term = Total();
    if (tag_ == kWide && std::isinf(term.real()) && !is_special_)
      term = Value::Real(std::copysign(std::numeric_limits<double>::max(), term.real()));
    if (tag_ == kReal && std::isinf(term.real())) term = Value::Real(pair_[0]);
    out.Put(term);
    if (term.tag == kReal && !is_special_) {
      if (tag_ == kWide) wide_->add(-term.real());
      if (tag_ == kReal) pair_ = {pair_[0] == term.real() ? pair_[1] : Lost(), 0};
      if (Total().real() != 0) return true;
    }
    *this = Sum();
    return false;
  }

  [[gnu::noinline]] bool AddSlowly(const Value& value, StateHeap& heap, Buffer& rest, int depth) {
    if (value.is_number() && AddNumber(value, heap)) return true;
    if (value.is_sequence() && depth < kDepthMax) {
      std::size_t count = 0;
      for (Reader items(value.bytes()); !items.done(); ++count) items.Next();
      if (tag_ == kEmpty || (tag_ == kInteger && digits_ == 0)) {
        tag_ = kList;
        (parts_ = heap.Create(heap.vectors))->resize(count);
        heap.bytes += count * sizeof(Sum);
      }
      if (tag_ == kList && parts_->size() == count) return AddParts(value, heap, rest, depth);
    }
    rest.Put(value);
    return false;
  }

  bool AddParts(const Value& vector, StateHeap& heap, Buffer& rest, int depth) {
    const std::size_t begin = rest.size();
    bool is_complete = true;
    rest.Put(kList);
    for (Reader items(vector.bytes()); Sum & each : *parts_) {
      const Value item = items.Next();
      const bool is_added = item.is_number() ? each.Add(item, heap, rest)
                                             : each.AddSlowly(item, heap, rest, depth + 1);
      if (is_added) rest.Put(Value::Integer(0));
      is_complete &= is_added;
    }
    is_complete ? rest.Truncate(begin) : rest.Put(kEnd);
    return is_complete;
  }

  bool AddNumber(const Value& value, StateHeap& heap) {
    if (tag_ == kList) return value.tag == kInteger && value.integer == 0;  // it pads the terms
    const bool is_real = tag_ == kReal || tag_ == kWide;
    if (!is_real && value.tag != kReal) {
      const std::uint8_t scale = std::max(scale_, value.scale);
      Int128 a = digits_, b = value.integer;
      if (!ScaleUp(a, scale - scale_) || !ScaleUp(b, scale - value.scale) || !AddDigits(a, b))
        return false;
      tag_ = tag_ == kDecimal || value.tag == kDecimal ? kDecimal : kInteger;
      scale_ = scale;
      return true;
    }
    if (tag_ == kDecimal || value.tag == kDecimal) return false;
    if (value.tag != kReal ? !IsExactInDouble(value.integer)
                           : !is_real && !IsExactInDouble(digits_))
      return false;
    AddReal(NearestDouble(value), heap);
    return true;
  }

  void AddReal(double number, StateHeap& heap) {
    is_special_ |= !std::isfinite(number);
    if (tag_ == kWide) return wide_->add(number);
    const Tag before = std::exchange(tag_, kReal);
    if (before != kReal) pair_ = {static_cast<double>(digits_), 0};
    if (mr::detail::AddToPair(pair_[0], pair_[1], number)) return;
    RealSum* const wide = heap.Create(heap.reals);
    for (const double term : {pair_[0], pair_[1], number}) wide->add(term);
    wide_ = wide;
    tag_ = kWide;
  }

  union {
    [[gnu::packed]] Int128 digits_ = 0;
    std::array<double, 2> pair_;
    RealSum* wide_;
    std::vector<Sum>* parts_;
  };
  Tag tag_ = kEmpty;
  std::uint8_t scale_ = 0;
  bool is_special_ = false;  // a value was infinite or NaN
};

// The greatest or least values.
class Best {
 public:
  struct Rule {
    std::size_t limit = 1;
    bool is_max = true;
    // -0.0 becomes 0.0, and the encoding orders equal values. Otherwise the first of them stays.
    bool is_strict = true;
  };
  enum class Outcome : std::uint8_t { kKept, kDropped, kUnordered };

  Outcome Add(const Value& value, const Rule& rule, StateHeap& heap) {
    const Outcome outcome = TryAdd(value, rule);
    return outcome != Outcome::kUnordered ? outcome : AddSlowly(value, rule, heap);
  }
  // Handles most numbers and times. Returns kUnordered if the value needs Add().
  Outcome TryAdd(const Value& value, const Rule& rule) {
    if (value.tag == tag_ &&
        (value.tag == kTime ? value.bytes() == formats_[scale_] : value.scale == scale_)) {
      const auto loses = [&](auto a, auto b) { return rule.is_max ? a <= b : a >= b; };
      if (value.tag == kReal ? loses(value.real(), real_) : loses(value.integer, integer_))
        return Outcome::kDropped;
      if (values_ == nullptr && SetBound(value, rule)) return Outcome::kKept;
    } else if (rule.limit == 1 && is_empty() && SetBound(value, rule)) {
      return Outcome::kKept;
    }
    return Outcome::kUnordered;
  }

  // Makes TakeTerm() begin with the best value.
  void Sort(const Rule& rule) {
    if (values_ != nullptr) std::sort(values_->rbegin(), values_->rend(), IsBetter{rule});
  }
  bool TakeTerm(Buffer& out) {
    if (values_ != nullptr) {
      out.Append(values_->back());
      values_->pop_back();
      if (!values_->empty()) return true;
    } else {
      is_empty() ? out.Put(kNone) : out.PutInline(Bound());
    }
    *this = Best();
    return false;
  }
  bool is_empty() const { return tag_ == Tag{} && values_ == nullptr; }

 private:
  struct IsBetter {
    bool operator()(View a, View b) const {
      const auto is_none = [](View value) { return static_cast<Tag>(value[0]) == kNone; };
      if (!rule.is_max && is_none(a) != is_none(b) && mr::detail::current_task != nullptr)
        mr::detail::current_task->WarnOften(mr::detail::codes::kMinOfNull);
      std::partial_ordering order = CompareValues(a, b);
      if (std::is_eq(order) && rule.is_strict) order = a <=> b;
      return rule.is_max ? std::is_gt(order) : std::is_lt(order);
    }
    const Rule& rule;
  };

  Value Bound() const {
    if (tag_ == kTime) return Value::String(kTime, formats_[scale_], integer_);
    return tag_ == kReal ? Value::Real(real_) : Value::Integer(integer_, tag_, scale_);
  }
  bool SetBound(const Value& value, const Rule& rule) {
    const std::size_t scale = value.tag == kTime ? IndexOfFormat(value.bytes()) : value.scale;
    if (scale > UINT8_MAX || !(value.is_number() || value.tag == kTime)) return false;
    if (value.tag == kReal) {
      if (std::isnan(value.real())) return false;
      real_ = rule.is_strict ? value.real() + 0.0 : value.real();
    } else {
      if (value.integer != static_cast<std::int64_t>(value.integer)) return false;
      integer_ = static_cast<std::int64_t>(value.integer);
    }
    tag_ = value.tag;
    scale_ = scale;
    return true;
  }
  [[gnu::noinline]] static std::size_t IndexOfFormat(View format) {
    const std::size_t index = std::ranges::find(formats_, format) - formats_.begin();
    if (index == formats_.size() && index <= UINT8_MAX) formats_.emplace_back(format);
    return index;
  }

  [[gnu::noinline]] Outcome AddSlowly(const Value& value, const Rule& rule, StateHeap& heap) {
    Buffer& encoded = heap.scratch;
    encoded.Truncate();
    encoded.Put(value);
    std::string& candidate = heap.candidate.assign(encoded.bytes());
    for (Reader tokens(candidate); !tokens.done();) {
      const Value token = tokens.Token();
      if (LacksOrder(token)) return Outcome::kUnordered;
      if (rule.is_strict && token.tag == kReal && token.real() == 0)
        candidate[candidate.size() - tokens.rest().size() - 1] = '\0';  // clears the sign
    }
    if (values_ == nullptr) {
      encoded.Truncate();
      if (!is_empty()) encoded.Put(Bound());
      (values_ = heap.Create(heap.rankings))->reserve(std::min<std::size_t>(rule.limit, 4));
      if (encoded.size() > 0) values_->emplace_back(encoded.bytes());
    }
    const IsBetter is_better{rule};
    if (values_->size() < rule.limit) {
      heap.bytes += 2 * sizeof(std::string);
    } else {
      if (!is_better(candidate, values_->front())) return Outcome::kDropped;
      std::pop_heap(values_->begin(), values_->end(), is_better);
      heap.bytes -= values_->back().size();
      values_->pop_back();
    }
    heap.bytes += candidate.size();
    values_->push_back(candidate);
    std::push_heap(values_->begin(), values_->end(), is_better);
    if (values_->size() < rule.limit || !SetBound(FirstValue(values_->front()), rule)) tag_ = {};
    return Outcome::kKept;
  }

  static inline std::vector<std::string> formats_;  // of times, whose scale_ is an index here

  // Unless tag_ is 0, a value must beat this number. Without values_, it is also the best value.
  union {
    std::int64_t integer_ = 0;
    double real_;
  };
  std::vector<std::string>* values_ = nullptr;  // a heap with the worst on top
  Tag tag_{};
  std::uint8_t scale_ = 0;
};

// All values of a map task. A term is a list of floats, or of different sort keys.
class AllValues {
 public:
  void AddNumber(double number, StateHeap& heap) {
    if (last_ == nullptr || last_->values.size() >= kTermBytes) [[unlikely]]
      AddBlock(heap);
    last_->values.AppendBytesOf(kReal, number);
    heap.bytes += 12;  // with the unused capacity
  }
  [[gnu::noinline]] void AddKey(Value value, StateHeap& heap) {
    if (last_ == nullptr) AddBlock(heap);
    last_->values.PutInline(value);
    heap.bytes += 64 + 3 * value.size;  // with the memory that TakeTerm() needs
  }

  [[gnu::noinline]] bool TakeTerm(bool are_keys, Buffer& out) {
    if (are_keys && last_ != nullptr && taken_ == 0) ConvertToKeys();
    const View all = last_ == nullptr ? View() : last_->values.bytes().substr(taken_);
    Reader rest(are_keys ? all : all.substr(all.size()));
    while (!rest.done() && all.size() - rest.rest().size() < kTermBytes) rest.Token();
    out.Put(Value::String(kList, {all.data(), rest.rest().data()}));
    taken_ = rest.done() ? 0 : taken_ + all.size() - rest.rest().size();
    if (rest.done() && last_ != nullptr) last_ = std::exchange(*last_, {}).previous;
    return last_ != nullptr;
  }

 private:
  static constexpr std::size_t kTermBytes = 4096;

  // Numbers have a block for each term, so that a long list is never copied to grow.
  [[gnu::noinline]] void AddBlock(StateHeap& heap) {
    StateHeap::Block* const block = heap.Create(heap.lists);
    block->previous = std::exchange(last_, block);
    if (block->previous != nullptr) block->values.Reserve(kTermBytes + 16);
  }
  void ConvertToKeys() {
    const Buffer values = std::exchange(last_->values, {});
    std::unordered_set<View> seen;
    Buffer key;
    for (Reader reader(values.bytes()); !reader.done(); key.Truncate()) {
      const View value = reader.NextEncoded();
      if (!seen.insert(value).second) continue;
      AppendSortKey(value, key);
      last_->values.Put(Value::String(kBytes, key.bytes()));
    }
  }

  StateHeap::Block* last_ = nullptr;
  std::size_t taken_ = 0;
};

}  // namespace python
