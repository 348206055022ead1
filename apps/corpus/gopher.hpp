// The quality and repetition rules of Rae et al., "Scaling Language Models: Methods, Analysis &
// Insights from Training Gopher" (2021), appendix A.1.1.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gopher_tokens.hpp"

namespace corpus {

struct GopherRule {
  const char* name;  // "min_…" is a lower limit, "max_…" an upper one
  double limit;      // the value in the paper
  bool is_share;     // the measure lies between 0 and 1
  const char* help;
};

// In the order in which they are applied: those that need no memory come first.
inline constexpr GopherRule kGopherRules[] = {
    {"min_words", 50, false, "minimum number of words"},
    {"max_words", 100000, false, "maximum number of words"},
    {"min_word_length", 3, false, "minimum mean length of a word, in characters"},
    {"max_word_length", 10, false, "maximum mean length of a word, in characters"},
    {"max_hashes", 0.1, true, "maximum number of # per token"},
    {"max_ellipses", 0.1, true, "maximum number of ellipses per token"},
    {"max_bullet_lines", 0.9, true, "maximum share of lines that start with a bullet"},
    {"max_ellipsis_lines", 0.3, true, "maximum share of lines that end with an ellipsis"},
    {"min_alphabetic", 0.8, true, "minimum share of tokens with a letter"},
    {"min_stop_words", 2, false, "minimum number of different stop words"},
    {"max_repeated_paragraphs", 0.3, true, "maximum share of paragraphs that are repeats"},
    {"max_repeated_paragraph_chars", 0.2, true,
     "maximum share of characters in repeated paragraphs"},
    {"max_repeated_lines", 0.3, true, "maximum share of lines that are repeats"},
    {"max_repeated_line_chars", 0.2, true, "maximum share of characters in repeated lines"},
    {"max_top_2gram", 0.2, true, "maximum share of characters in the top 2-gram"},
    {"max_top_3gram", 0.18, true, "maximum share of characters in the top 3-gram"},
    {"max_top_4gram", 0.16, true, "maximum share of characters in the top 4-gram"},
    {"max_repeated_5grams", 0.15, true, "maximum share of characters in repeated 5-grams"},
    {"max_repeated_6grams", 0.14, true, "maximum share of characters in repeated 6-grams"},
    {"max_repeated_7grams", 0.13, true, "maximum share of characters in repeated 7-grams"},
    {"max_repeated_8grams", 0.12, true, "maximum share of characters in repeated 8-grams"},
    {"max_repeated_9grams", 0.11, true, "maximum share of characters in repeated 9-grams"},
    {"max_repeated_10grams", 0.1, true, "maximum share of characters in repeated 10-grams"},
};
inline constexpr std::size_t kGopherRuleCount = std::size(kGopherRules);
inline constexpr std::size_t kMinWordLength = 2, kMinStopWords = 9;  // positions in kGopherRules
static_assert(std::string_view(kGopherRules[kMinWordLength].name) == "min_word_length" &&
              std::string_view(kGopherRules[kMinStopWords].name) == "min_stop_words");

struct GopherOptions {
  GopherOptions() {
    for (std::size_t i = 0; i < kGopherRuleCount; ++i) limits[i] = kGopherRules[i].limit;
  }
  std::array<double, kGopherRuleCount> limits{};
  std::vector<std::string> stop_words = {"the", "be", "to", "of", "and", "that", "have", "with"};
};

// Counts 64-bit hashes. Equal hashes stand for equal texts.
class HashCounter {
 public:
  void Clear(std::size_t expected) {
    slots_.assign(std::bit_ceil(2 * expected + 16), {});
    used_ = 0;
  }

  // Returns how often the hash has now been added.
  std::size_t Add(std::uint64_t hash) {
    if (2 * used_ >= slots_.size()) Grow();
    Slot& slot = Find(hash);
    used_ += slot.count == 0;
    slot.hash = hash;
    return ++slot.count;
  }

  std::size_t Count(std::uint64_t hash) { return Find(hash).count; }

 private:
  struct Slot {
    std::uint64_t hash = 0;
    std::size_t count = 0;
  };

  Slot& Find(std::uint64_t hash) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = hash >> std::countl_zero(mask);
    while (slots_[at].count != 0 && slots_[at].hash != hash) at = (at + 1) & mask;
    return slots_[at];
  }

  void Grow() {
    for (const Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
      if (slot.count != 0) Find(slot.hash) = slot;
    }
  }

  std::vector<Slot> slots_;
  std::size_t used_ = 0;
};

class GopherFilter {
 public:
  explicit GopherFilter(GopherOptions options) : options_(std::move(options)) {
    for (const std::string& word : options_.stop_words) {
      if (Token first; Tokenizer(word).Next(first) && first.is_unspaced) {
        unspaced_stop_words_.insert(word);
      } else {
        stop_lengths_ |= LengthBit(word);
      }
    }
    std::erase_if(options_.stop_words,
                  [this](const std::string& word) { return unspaced_stop_words_.contains(word); });
    admits_unspaced_ = !unspaced_stop_words_.empty() || options_.limits[kMinStopWords] == 0;
  }

  // Whether the last text may have broken `rule` only because it is not in the language of the stop
  // words.
  bool MayBeOtherLanguage(std::size_t rule) const {
    return rule == kMinStopWords || (rule == kMinWordLength && is_unspaced_);
  }

  // Returns the position in kGopherRules of the first rule that the text breaks, if any.
  std::optional<std::size_t> FirstBrokenRule(std::string_view text) {
    std::size_t rule = 0;
    const bool passed = Measure(text, [&](double value) {
      const double limit = options_.limits[rule];
      const bool is_lower = std::string_view(kGopherRules[rule].name).starts_with("min_");
      if (is_lower ? value < limit : value > limit) return false;
      ++rule;
      return true;
    });
    if (passed) return std::nullopt;
    return rule;
  }

  // Calls accept(double) with the measure of each rule, in the order of kGopherRules, until it
  // returns false. Returns whether it has accepted all. A measure that does not apply is NaN.
  bool Measure(std::string_view text, const std::function<bool(double)>& accept) {
    const TokenCounts tokens = CountTokens(text);
    const auto words = static_cast<double>(tokens.words);
    is_unspaced_ = 2 * tokens.unspaced > tokens.words;
    double word_length = words == 0 ? 0 : static_cast<double>(tokens.word_characters) / words;
    if (is_unspaced_ && admits_unspaced_) word_length = NAN;  // word boundaries are unknown
    if (!accept(words) || !accept(words) || !accept(word_length) || !accept(word_length) ||
        !accept(Share(Occurrences(text, "#"), tokens.all)) ||
        !accept(Share(Occurrences(text, "...") + Occurrences(text, "…"), tokens.all))) {
      return false;
    }
    const LineCounts lines = CountLines(text);
    if (!accept(Share(lines.with_bullet, lines.all)) ||
        !accept(Share(lines.with_ellipsis, lines.all)) ||
        !accept(Share(tokens.with_letter, tokens.all)) ||
        !accept(static_cast<double>(tokens.stop_words))) {
      return false;
    }
    const std::size_t characters = CountCharacters(text);
    for (const bool paragraphs : {true, false}) {
      const Repeats repeats = CountRepeats(text, paragraphs);
      if (!accept(Share(repeats.repeated, repeats.all))) return false;
      if (!accept(Share(repeats.characters, characters))) return false;
    }
    IndexTokens(text, tokens.all);
    bool has_repeats = true;  // an n-gram can only repeat if a shorter one does
    for (std::size_t n = 2; n <= 10; ++n) {
      std::size_t covered = 0;
      if (has_repeats) covered = n <= 4 ? TopGramCharacters(n) : RepeatedGramCharacters(n);
      has_repeats = covered > 0;
      if (!accept(Share(covered, characters))) return false;
    }
    return true;
  }

 private:
  struct TokenCounts {
    std::size_t all = 0, words = 0, word_characters = 0, with_letter = 0, stop_words = 0;
    std::size_t unspaced = 0;
  };
  struct LineCounts {
    std::size_t all = 0, with_bullet = 0, with_ellipsis = 0;
  };
  struct Repeats {
    std::size_t all = 0, repeated = 0, characters = 0;
  };
  // The polynomial hash (in kBase) and the total length of a prefix of the tokens.
  struct Prefix {
    std::uint64_t hash = 0;
    std::size_t characters = 0;
  };
  static constexpr std::uint64_t kBase = 0xd1342543de82ef95;

  // Overlapping n-grams can cover a character twice. With the cap, a limit of 1 turns a rule off.
  static double Share(std::size_t part, std::size_t whole) {
    return whole == 0 ? 0 : static_cast<double>(std::min(part, whole)) / static_cast<double>(whole);
  }

  static std::uint64_t Hash(std::string_view text) { return std::hash<std::string_view>()(text); }

  static std::uint64_t LengthBit(std::string_view word) {
    return std::uint64_t{1} << word.size() % 64;
  }

  static std::size_t CountCharacters(std::string_view text) {
    std::size_t count = 0;
    for (const char byte : text) count += (byte & 0xc0) != 0x80;
    return count;
  }

  static std::size_t Occurrences(std::string_view text, std::string_view part) {
    std::size_t count = 0;
    for (auto at = text.find(part); at != text.npos; at = text.find(part, at + part.size()))
      ++count;
    return count;
  }

  // Removes the first line from `text`, and returns it without its LF or CRLF.
  static std::string_view TakeLine(std::string_view& text) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }

  TokenCounts CountTokens(std::string_view text) {
    TokenCounts counts;
    unseen_stop_words_.assign(options_.stop_words.begin(), options_.stop_words.end());
    Tokenizer tokenizer(text);
    for (Token token; tokenizer.Next(token);) {
      ++counts.all;
      counts.with_letter += token.has_letter;
      if (!token.is_word) continue;
      ++counts.words;
      counts.unspaced += token.is_unspaced;
      counts.word_characters += token.characters;
      if ((stop_lengths_ & LengthBit(token.text)) != 0) {
        counts.stop_words += std::erase(unseen_stop_words_, token.text) != 0;
      }
    }
    // A stop word in a script without spaces may consist of several tokens.
    for (const std::string& word : unspaced_stop_words_) {
      counts.stop_words += text.find(word) != text.npos;
    }
    return counts;
  }

  static LineCounts CountLines(std::string_view text) {
    LineCounts counts;
    while (!text.empty()) {
      std::string_view line = TakeLine(text);
      ++counts.all;
      line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
      line = line.substr(0, line.find_last_not_of(" \t") + 1);
      for (const std::string_view bullet : {"-", "*", "•", "‣", "◦", "▪", "●"}) {
        counts.with_bullet += line.starts_with(bullet);
      }
      counts.with_ellipsis += line.ends_with("...") || line.ends_with("…");
    }
    return counts;
  }

  // Counts the lines that are not empty, or the paragraphs, which empty lines separate.
  Repeats CountRepeats(std::string_view text, bool paragraphs) {
    Repeats repeats;
    counter_.Clear(0);
    while (!text.empty()) {
      std::string_view part = TakeLine(text);
      if (part.empty()) continue;
      while (paragraphs) {
        const std::string_view line = TakeLine(text);
        if (line.empty()) break;
        part = {part.data(), line.data() + line.size()};
      }
      ++repeats.all;
      if (counter_.Add(Hash(part)) > 1) {
        ++repeats.repeated;
        repeats.characters += CountCharacters(part);
      }
    }
    return repeats;
  }

  void IndexTokens(std::string_view text, std::size_t count) {
    prefixes_.assign(1, {});
    prefixes_.reserve(count + 1);
    Tokenizer tokenizer(text);
    for (Token token; tokenizer.Next(token);) {
      const Prefix before = prefixes_.back();
      prefixes_.push_back(
          {before.hash * kBase + Hash(token.text), before.characters + token.characters});
    }
  }

  std::uint64_t GramHash(std::size_t first, std::size_t n) const {
    static constexpr auto kPowers = [] {
      std::array<std::uint64_t, 11> powers = {1};
      for (std::size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * kBase;
      return powers;
    }();
    return prefixes_[first + n].hash - prefixes_[first].hash * kPowers[n];
  }

  std::size_t GramCharacters(std::size_t first, std::size_t n) const {
    return prefixes_[first + n].characters - prefixes_[first].characters;
  }

  // The characters in all occurrences of the most frequent n-gram, with one space between tokens;
  // 0 if none repeats. Among equally frequent n-grams, the first wins.
  std::size_t TopGramCharacters(std::size_t n) {
    counter_.Clear(prefixes_.size());
    std::size_t most = 0, first = 0;
    for (std::size_t i = 0; i + n < prefixes_.size(); ++i) {
      most = std::max(most, counter_.Add(GramHash(i, n)));
    }
    if (most < 2) return 0;
    while (counter_.Count(GramHash(first, n)) != most) ++first;
    return most * (GramCharacters(first, n) + n - 1);
  }

  // The characters in n-grams that have occurred before, without spaces and without overlaps.
  std::size_t RepeatedGramCharacters(std::size_t n) {
    counter_.Clear(prefixes_.size());
    std::size_t characters = 0;
    for (std::size_t i = 0; i + n < prefixes_.size();) {
      const bool repeated = counter_.Add(GramHash(i, n)) > 1;
      if (repeated) characters += GramCharacters(i, n);
      i += repeated ? n : 1;
    }
    return characters;
  }

  GopherOptions options_;  // without the unspaced stop words
  std::set<std::string> unspaced_stop_words_;
  bool admits_unspaced_ = false;    // the options select an unspaced language, or any language
  bool is_unspaced_ = false;        // most words of the last text are in scripts without spaces
  std::uint64_t stop_lengths_ = 0;  // a bitmap of stop word lengths, to skip most comparisons
  std::vector<std::string_view> unseen_stop_words_;
  std::vector<Prefix> prefixes_;
  HashCounter counter_;
};

}  // namespace corpus
