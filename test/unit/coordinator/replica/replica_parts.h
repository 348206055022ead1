// What the tests of Replica give to it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "coordinator/replica/replica.h"

namespace mr::coordinator::test {

class Lines final : public StateMachine {
 public:
  Status Apply(const raft::Entry& command) override {
    lines.push_back(command.payload);
    return {};
  }
  std::function<std::string()> Save() override {
    return [copy = lines] { return Join(copy, "\n"); };
  }
  Status Load(std::string_view bytes) override {
    lines.clear();
    for (const std::string_view line : Split(bytes, '\n'))
      if (!line.empty()) lines.emplace_back(line);
    return {};
  }
  std::vector<std::string> lines;
};

inline raft::RandomBelow Seeded(uint64_t seed) {
  return [random = Random(seed)](uint64_t bound) mutable { return random.Below(bound); };
}

}  // namespace mr::coordinator::test
