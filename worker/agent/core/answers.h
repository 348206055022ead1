// Questions of the coordinator that take this worker some time, and the answers: about shared
// directories, about map outputs that differ, and orders to copy them. An answer is repeated until
// the coordinator no longer asks. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/map_copies.h"
#include "common/wire/map_difference.h"
#include "common/wire/path_probe.h"

namespace mr::worker {

// What links an answer to its question.
inline uint64_t KeyOf(const wire::PathProbe& probe) { return probe.id; }
inline uint64_t KeyOf(const wire::SeenFile& seen) { return seen.probe; }
inline AttemptId KeyOf(const wire::MapComparison& comparison) { return comparison.now.attempt; }
inline AttemptId KeyOf(const wire::ComparedMaps& compared) { return compared.now; }
inline std::string KeyOf(const wire::CopyOrder& order) { return order.name; }
inline std::string KeyOf(const wire::CopyOutcome& outcome) { return outcome.name; }

template <class Question, class Answer>
class Answers {
 public:
  // `asked`: all open questions. Returns the new ones, to be answered with Add.
  std::vector<Question> Update(const std::vector<Question>& asked) {
    std::erase_if(answers_, [&](const auto& entry) {
      return std::none_of(asked.begin(), asked.end(),
                          [&](const Question& question) { return KeyOf(question) == entry.first; });
    });
    std::vector<Question> fresh;
    for (const Question& question : asked) {
      if (answers_.emplace(KeyOf(question), std::nullopt).second) fresh.push_back(question);
    }
    return fresh;
  }

  // Returns whether the question is still open.
  bool Add(Answer answer) {
    const auto open = answers_.find(KeyOf(answer));
    if (open != answers_.end()) open->second = std::move(answer);
    return open != answers_.end();
  }

  bool empty() const { return answers_.empty(); }  // no question is open

  std::vector<Answer> ready() const {
    std::vector<Answer> ready;
    for (const auto& [key, answer] : answers_) {
      if (answer) ready.push_back(*answer);
    }
    return ready;
  }

 private:
  using Key = decltype(KeyOf(std::declval<const Question&>()));
  std::map<Key, std::optional<Answer>> answers_;  // none: still looking
};

}  // namespace mr::worker
