// How often open pages ask for news: each of them once a second, but all together not much
// more than 100 times. Pure; one thread.
#pragma once

#include <cstdint>

#include "common/base/clock.h"

namespace mr::coordinator {

class PagePace {
 public:
  static constexpr int64_t kQuestionsPerSecond = 100;

  // Call it for every question. Returns for how long a page may keep the answer. An answer that
  // was costly to make counts as `weight` questions.
  std::chrono::seconds OnQuestion(Time now, int64_t weight = 1) {
    const Duration passed = now - began_;
    if (passed >= std::chrono::seconds(1)) {
      // Each page has asked once in its pause.
      const int64_t pages = questions_ * pause_.count() * std::chrono::seconds(1) / passed;
      pause_ = std::chrono::seconds(pages / kQuestionsPerSecond + 1);
      began_ = now;
      questions_ = 0;
    }
    questions_ += weight;
    return pause_;
  }

 private:
  Time began_;
  int64_t questions_ = 0;  // since then
  std::chrono::seconds pause_{1};
};

}  // namespace mr::coordinator
