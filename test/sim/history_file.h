// Histories as text, for mr_check. A line "# NAME" begins a history. Each further line is one
// operation, as ToString prints it: "CALLED..RETURNED KIND KEY ARGUMENT = RESULT", with "?" for a
// return or a result that is unknown. The histories of a file are independent of each other.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "test/sim/linearizability.h"

namespace mr::test {

struct NamedHistory {
  std::string name;
  std::vector<Operation> operations;
};

std::string ToString(const NamedHistory& history);

// Errors: kInvalidArgument, with the number of the first malformed line.
Result<std::vector<NamedHistory>> ParseHistories(std::string_view text);

}  // namespace mr::test
