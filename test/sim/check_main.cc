// mr_check FILE: judges whether the histories in FILE (history_file.h) are linearizable.
// Exit code 0: all are. 1: one is not, or the search gave up. 2: the file is unreadable, malformed
// or has no operations.
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>

#include "test/sim/history_file.h"

namespace mr::test {
namespace {

int Refuse(const std::string& path, const std::string& why) {
  std::cerr << "mr_check: " << path << ": " << why << "\n";
  return 2;
}

int Check(const std::string& path) {
  std::ifstream file(path);
  if (!file) return Refuse(path, "cannot open the file");
  std::ostringstream text;
  text << file.rdbuf();
  const Result<std::vector<NamedHistory>> histories = ParseHistories(text.str());
  if (!histories) return Refuse(path, histories.error().text);

  size_t operations = 0, open = 0, failed = 0;
  for (const NamedHistory& history : *histories) {
    operations += history.operations.size();
    for (const Operation& op : history.operations) open += op.returned_at == kNever ? 1 : 0;
    const Judgement judgement = Judge(history.operations);
    if (judgement.verdict == Verdict::kLinearizable) continue;
    ++failed;
    std::cout << history.name
              << (judgement.verdict == Verdict::kNot ? " is not linearizable: "
                                                     : " is too hard to judge: ")
              << judgement.reason << "\n";
  }
  if (operations == 0) return Refuse(path, "the file has no operations");

  std::cout << histories->size() - failed << " of " << histories->size()
            << " histories are linearizable (" << operations << " operations, " << open
            << " with an unknown outcome)\n";
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace mr::test

int main(int argc, char** argv) {
  if (argc == 2 && argv[1][0] != '-') return mr::test::Check(argv[1]);
  std::cerr << "usage: mr_check FILE\n";
  return 2;
}
