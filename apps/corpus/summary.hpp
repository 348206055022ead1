// The stage `summary` of dedup, dedup-paragraphs and decontaminate. The kinds of tallies that a
// pipeline writes decide which lines it gets.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mr/mr.hpp>
#include <string>
#include <tuple>
#include <utility>

#include "dedup_rows.hpp"
#include "report_text.hpp"

namespace corpus {

// The key is the file, and the kind, number and text of a tally.
struct Summary : mr::Job<std::tuple<View, View, uint64_t, View>, mr::None, mr::First<1>> {
  static constexpr const char* kHelp = "writes the summary that mrsubmit make prints";
  using Input = mr::Rows<Tally>;

  void map(const Tally& tally, Emit& emit) {
    if (tally.kind == "digest") return;
    emit({tally.file, tally.kind, tally.number, tally.text}, {});
    if (tally.kind != "removed" && tally.kind != "marked") return;
    // The stage that counts removed or marked documents writes their list to the same directory.
    const View path = task().input_name;
    emit({"", "directory", 0, path.substr(0, path.rfind('/'))}, {});
  }

  void reduce(View file, Values& tallies, Out&) {
    Sums sums;
    std::string examples;
    for (uint64_t example_count = 0; !tallies.done(); tallies.advance()) {
      const auto [same_file, kind, number, text] = tallies.key();
      if (kind == "frequent") frequent_[{{number}, std::string(file)}] = text;
      if (kind == "test set") test_sets_[std::string(text)] += number;
      if (kind == "directory") list_ = text;
      if (kind == "example" && example_count++ < kExamples)
        examples.append("\t").append(text) += '\n';
      if (kind == "copies" && number > most_copies_) {
        most_copies_ = number;
        most_copied_ = text;
      }
      sums[std::string(kind)] += number;
    }
    for (const auto& [kind, number] : sums) all_[kind] += number;
    if (sums["removed"] > 0) NoteLoss(file, sums["removed"], sums["documents"], examples);
  }

  void finish(Out& out) {
    out.line(Headline());
    if (most_copies_ > 0) {
      out.line("most copies\t", WithCommas(most_copies_), " of ", most_copied_);
      out.line("most affected\t", most_affected_);
    }
    if (all_.contains("bytes")) {
      out.line("text\t", WithCommas(all_["removed bytes"]), " of ", WithCommas(all_["bytes"]),
               " bytes removed (", Percent(all_["removed bytes"], all_["bytes"]), ')');
    }
    if (all_["removed"] + all_["shortened"] + all_["marked"] > 0)
      out.line("why\tmrsubmit cat ", ShellWord(Escaped(list_)));
    WriteWarnings(out);
    WriteRankings(out);
  }

 private:
  using Sums = std::map<std::string, uint64_t>;  // by kind
  static constexpr uint64_t kWarningsMax = 3;    // about files that lose nearly all documents

  void NoteLoss(View file, uint64_t removed, uint64_t documents, const std::string& examples) {
    const std::string share = std::string(file) + ": " + Percent(removed, documents) + " removed";
    const double ratio = static_cast<double>(removed) / static_cast<double>(documents);
    if (ratio > top_ratio_) {
      top_ratio_ = ratio;
      most_affected_ = share;
    }
    if (10 * removed > 9 * documents && ++emptied_files_ <= kWarningsMax)
      warnings_ += "warning\t" + share + (examples.empty() ? "\n" : ", for example:\n" + examples);
  }

  std::string Headline() {
    const uint64_t documents = all_["documents"], removed = all_["removed"];
    std::string line = WithCommas(documents) + (documents == 1 ? " document: " : " documents: ") +
                       WithCommas(documents - removed) + " kept, " + WithCommas(removed) +
                       " removed (" + Percent(removed, documents) + ")";
    for (const char* const kind : {"shortened", "marked"}) {
      if (all_.contains(kind)) line += ", " + WithCommas(all_[kind]) + " " + kind;
    }
    return line;
  }

  void WriteWarnings(Out& out) {
    out.text(warnings_);
    if (emptied_files_ > kWarningsMax)
      out.line("warning\t", WithCommas(emptied_files_), " files in all have lost more than 90 %");
    if (all_["ignored"] > 0)
      out.line("warning\ttest items with fewer than min_words words, which are ignored: ",
               WithCommas(all_["ignored"]));
  }

  void WriteRankings(Out& out) const {
    uint64_t shown = 0;
    for (const auto& [rank, text] : frequent_) {
      if (shown++ == kFrequentShown) break;
      out.line(shown == 1 ? "most frequent" : "", '\t', WithCommas(rank.first.v), " × ", text);
    }
    // make shows only the first lines, so the test sets with the most matches come first.
    std::multimap<uint64_t, View, std::greater<>> by_count;
    for (const auto& [name, count] : test_sets_) by_count.emplace(count, name);
    const char* label = "test sets";
    for (const auto& [count, name] : by_count)
      out.line(std::exchange(label, ""), '\t', name, ": ", WithCommas(count));
  }

  Sums all_, test_sets_;
  std::map<std::pair<mr::Desc<uint64_t>, std::string>, std::string> frequent_;
  uint64_t most_copies_ = 0, emptied_files_ = 0;
  double top_ratio_ = 0;
  std::string most_copied_, most_affected_, list_, warnings_;
};

}  // namespace corpus
