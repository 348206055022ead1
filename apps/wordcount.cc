// Counts how often each word occurs. Words are runs of letters, case-sensitive: "The" and "the" are
// two words, and "don't" is "don" and "t". -P words=unicode includes the letters beyond ASCII.
// Output: word TAB count.
#include <mr/mr.hpp>
#include <mr/utf8.hpp>

#include "word_splitter.hpp"

struct WordCount : mr::Job<mr::View, uint64_t> {
  static constexpr const char* kHelp = "counts the words (runs of letters) of text";
  // words do not cross lines, so whole blocks of lines give the same result, and are faster
  using Input = mr::Blocks;
  mr::Param<bool> lower{"lower", "count The and the as one word", false};
  WordSplitter splitter;
  std::string lowered;

  void map(View text, Emit& emit) {
    if (*lower && splitter.is_unicode() && text.find("Σ") != View::npos) {
      // The lower case of this letter depends on its context, which must end with the word.
      for (View word : mr::utf8_words(text)) emit(mr::utf8_lower(word), 1);
      return;
    }
    splitter.ForEach(*lower ? Lower(text) : text, [&emit](View word) { emit(word, 1); });
  }
  using Reduce = mr::Sum;  // a fold, so it is also the combiner

  View Lower(View text) {
    if (splitter.is_unicode()) return lowered = mr::utf8_lower(text);
    lowered.resize(text.size());
    mr::detail::LowerAscii(text.data(), text.data() + text.size(), lowered.data());
    return lowered;
  }
};
MR_JOB(WordCount);
