// Inverted index. Output: word TAB number of files TAB file,file,…
// The files are sorted and unique, and appear by their base names (by their whole paths with
// -P full_path=true). Words are the same as in wordcount.
#include <mr/mr.hpp>

#include "word_splitter.hpp"

// The file is part of the key. So files arrive sorted, Dedup drops duplicates early, and no set is
// needed in memory.
struct Indexer : mr::Job<std::tuple<mr::View, mr::View>, mr::None, mr::First<1>> {
  static constexpr const char* kHelp = "lists the files in which each word occurs";
  static constexpr bool kAnyPlan = true;  // of its task, it reads only the name of the input
  using Input = mr::Blocks;
  mr::Param<bool> full_path{"full_path", "show the full paths of files", false};
  WordSplitter splitter;

  void map(View text, Emit& emit) {
    const View file = *full_path ? task().input_name : mr::base_name(task().input_name);
    splitter.ForEach(text, [&](View word) { emit({word, file}); });
  }
  using Combine = mr::Dedup;

  void reduce(View word, Values& values, Out& out) {
    std::string files, last;
    uint64_t count = 0;
    for (; !values.done(); values.advance()) {
      const auto [same_word, file] = values.key();
      if (count > 0 && file == last) continue;
      if (count++ > 0) files += ',';
      files += file;
      last = file;
    }
    out.line(word, '\t', count, '\t', files);
  }
};
MR_JOB(Indexer);
