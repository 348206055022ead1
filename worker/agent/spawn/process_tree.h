// Which process has started which, from /proc.
#pragma once

#include <vector>

namespace mr::worker {

// 0 if the process has gone.
int ParentOf(int pid);
// Those that any of its threads has started, and the orphans that it has adopted.
std::vector<int> ChildrenOf(int pid);
// Appends the descendants of `processes`, and stops at about 10,000 processes.
std::vector<int> WithDescendants(std::vector<int> processes);

}  // namespace mr::worker
