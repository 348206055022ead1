// A job's input, and how it is cut into map tasks. A job may have millions of files, so the plan
// refers to them by number and does not repeat their names.
//
// Pure; one thread. A copy costs little, and may belong to another thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/wire/job.h"
#include "coordinator/core/state/input_list.h"

namespace mr::coordinator {

class SplitPlan {
 public:
  struct Piece {  // bytes [begin, end) of an input
    uint32_t input = 0;
    uint64_t begin = 0;
    uint64_t end = 0;
    friend bool operator==(const Piece&, const Piece&) = default;
  };
  struct Cuts {
    std::vector<Piece> pieces;          // in the order of the tasks
    std::vector<size_t> ends;           // by task: how many pieces it and the tasks before it have
    std::vector<Piece> broadcast = {};  // which every task reads too (common/wire/broadcast.h)
    friend bool operator==(const Cuts&, const Cuts&) = default;
  };

  SplitPlan() = default;  // no input and no tasks
  SplitPlan(InputList inputs, Cuts cuts);

  size_t size() const { return cuts_ ? cuts_->ends.size() : 0; }  // map tasks
  bool empty() const { return size() == 0; }
  // What the task gets to read.
  wire::MapWork operator[](size_t map) const;
  uint64_t BytesOf(size_t map) const;  // broadcast pieces count for the first task
  std::span<const Piece> PiecesOf(size_t map) const;
  // The hosts that have the beginning of the task's input. Empty: unknown, or no input.
  std::vector<std::string> HostsOf(size_t map) const;
  std::string Describe(size_t map) const;  // as DescribeSplits

  const InputList& inputs() const { return inputs_; }
  size_t piece_count() const { return cuts_ ? cuts_->pieces.size() : 0; }
  size_t broadcast_count() const { return cuts_ ? cuts_->broadcast.size() : 0; }
  void ForgetTasks() { cuts_.reset(); }  // keeps the inputs

  friend bool operator==(const SplitPlan& a, const SplitPlan& b);

 private:
  wire::Split SplitOf(const Piece& piece) const;

  InputList inputs_;
  std::shared_ptr<const Cuts> cuts_;  // null: no tasks
};

// "a.txt[0,100)", "a.txt[0,100) and 3 more", "hdfs://n:9870/a.txt[0,100) on h1, h2", "no input".
std::string DescribeSplits(const wire::MapWork& work);

// Whether `host` is one of `hosts`, or it is unknown who has the input. One of two equal names may
// lack the domain.
bool IsInputNear(const std::vector<std::string>& hosts, std::string_view host);

}  // namespace mr::coordinator
