#pragma once

#include <mr/mr.hpp>
#include <mr/utf8.hpp>

// Counts how often each word occurs. A word is a run of letters in any script. Text without spaces,
// such as Chinese, is not segmented.
struct MyJob : mr::Job<mr::View, uint64_t> {  // word, number
  // Called for each line of the input.
  void map(View line, Emit& emit) {
    for (View word : mr::utf8_words(line)) emit(word, 1);
  }
  // Adds up the numbers of each word.
  using Reduce = mr::Sum;
};
