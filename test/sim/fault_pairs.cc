#include "test/sim/fault_pairs.h"

#include <iomanip>
#include <sstream>

#include "common/base/strings.h"

namespace mr::sim {
namespace {

constexpr std::array<std::string_view, kTransitionCount> kTransitionNames = {
    "worker restart", "recovery", "drain", "task commit", "job commit"};
constexpr int kFaultWidth = 24;
constexpr int kCountWidth = 15;

}  // namespace

void FaultPairs::Count(std::string_view fault, Transitions during) {
  for (size_t i = 0; i < kTransitionCount; ++i) counts_[fault][i] += during[i] ? 1 : 0;
}

void FaultPairs::Add(const FaultPairs& other) {
  for (const auto& [fault, counts] : other.counts_) {
    for (size_t i = 0; i < kTransitionCount; ++i) counts_[fault][i] += counts[i];
  }
}

std::vector<std::string> FaultPairs::Missing() const {
  std::vector<std::string> missing;
  for (const auto& [fault, counts] : counts_) {
    for (size_t i = 0; i < kTransitionCount; ++i) {
      if (counts[i] == 0) missing.push_back(StrCat(fault, " during a ", kTransitionNames[i]));
    }
  }
  return missing;
}

std::string FaultPairs::Table() const {
  std::ostringstream table;
  const auto add_row = [&table](std::string_view fault, const auto& cells) {
    table << std::left << std::setw(kFaultWidth) << fault << std::right;
    for (const auto& cell : cells) table << std::setw(kCountWidth) << cell;
    table << '\n';
  };
  add_row("faults during a", kTransitionNames);
  for (const auto& [fault, counts] : counts_) add_row(fault, counts);
  return table.str();
}

}  // namespace mr::sim
