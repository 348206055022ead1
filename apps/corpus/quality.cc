// quality: keeps the documents that pass the Gopher rules. Each rule has a parameter with its
// limit, and a counter of the same name with the documents that it has removed.
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <memory>
#include <mr/mr.hpp>

#include "gopher.hpp"

struct QualityRow {
  mr::View text;
  MR_COLUMNS(text)
};

class Quality : public mr::Filter<QualityRow> {
 public:
  static constexpr const char* kHelp =
      "keeps the documents that pass the Gopher rules for quality and repetition";

  Quality() {
    for (const corpus::GopherRule& rule : corpus::kGopherRules) {
      limits_.emplace_back(rule.name, rule.help, rule.limit);
    }
  }

  void setup(Task&) {
    corpus::GopherOptions options;
    options.stop_words = *stop_words_;
    for (std::size_t i = 0; i < corpus::kGopherRuleCount; ++i) {
      const corpus::GopherRule& rule = corpus::kGopherRules[i];
      const double limit = options.limits[i] = *limits_[i];
      if (limit >= 0 && (limit <= 1 || !rule.is_share)) continue;
      throw mr::Fatal(std::string("parameter '") + rule.name + "' must be " +
                      (rule.is_share ? "a share from 0 to 1" : "0 or more") +
                      "; pass another with -P " + rule.name + "=VALUE");
    }
    filter_ = std::make_unique<corpus::GopherFilter>(std::move(options));
  }

  bool keep(const QualityRow& row) {
    const std::optional<std::size_t> broken = filter_->FirstBrokenRule(row.text);
    if (broken) {
      // Not an mr::Counter, so that the summary lists only the rules that have removed something.
      task().count("removed", corpus::kGopherRules[*broken].name);
    } else {
      ++kept_;
    }
    return !broken;
  }

 private:
  mr::ColumnParam text_{"text", "the column with the document"};
  mr::Param<std::vector<std::string>> stop_words_{
      "stop_words", "common words of the language, for min_stop_words",
      corpus::GopherOptions().stop_words};
  std::deque<mr::Param<double>> limits_;  // parameters register their addresses, and cannot move
  mr::Counter kept_{"quality", "kept"};
  std::unique_ptr<corpus::GopherFilter> filter_;
};
MR_JOB(Quality);
