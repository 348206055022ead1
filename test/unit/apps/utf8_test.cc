// mr::utf8_words and mr::utf8_lower, also against Python's unicodedata (utf8_cases.py).
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cstdio>
#include <mr/utf8.hpp>
#include <string>
#include <vector>

#include "test/support/paths.h"
#include "test/support/random_seeds.h"

namespace {

// Each word, and a space.
std::string SpacedWords(mr::View text) {
  const std::vector<char> exact(text.begin(), text.end());  // so that a sanitizer sees overreads
  std::string all;
  for (const mr::View word : mr::utf8_words({exact.data(), exact.size()})) (all += word) += ' ';
  return all;
}

bool ReadPythonField(FILE* python, std::string& field) {
  field.clear();
  for (int c = 0; (c = std::fgetc(python)) != ':'; field += static_cast<char>(c)) {
    if (c == EOF) return false;
  }
  field.resize(mr::to<std::size_t>(field));
  return std::fread(field.data(), 1, field.size(), python) == field.size();
}

void CompareWithUnicodedata(const std::string& arguments, int expected_cases) {
  const std::string command =
      "python3 '" MR_SOURCE_DIR "/test/unit/apps/utf8_cases.py' " + arguments;
  FILE* const python = popen(command.c_str(), "r");
  ASSERT_NE(python, nullptr);
  int cases = 0;
  std::string text, words, lower;
  while (!testing::Test::HasFailure() && ReadPythonField(python, text) &&
         ReadPythonField(python, words) && ReadPythonField(python, lower)) {
    EXPECT_EQ(SpacedWords(text), words) << testing::PrintToString(text);
    EXPECT_EQ(mr::utf8_lower(text), lower) << testing::PrintToString(text);
    ++cases;
  }
  const int status = pclose(python);
  if (WEXITSTATUS(status) == 77) GTEST_SKIP() << "utf8_cases.py lacks Python's version of Unicode";
  EXPECT_EQ(status, 0);
  EXPECT_EQ(cases, expected_cases);
}

TEST(Utf8, EveryCodePoint_EqualsPython) { CompareWithUnicodedata("code-points", 0x110000 / 256); }

TEST(Utf8, RandomTextWithInvalidBytes_EqualsPython) {
  for (const std::uint64_t seed : mr::test::FixedAndNewSeed(1))
    CompareWithUnicodedata("random " + std::to_string(seed), 5000);
}

TEST(Utf8, Words_AreLettersWithTheirMarks) {
  EXPECT_EQ(SpacedWords("naïve, “мир” — l’été x2y"), "naïve мир l été x y ");
  EXPECT_EQ(SpacedWords("हिन्दी e\u0301\u0302 \u0301\u0302a 1\u0301"), "हिन्दी e\u0301\u0302 a ");
  EXPECT_EQ(SpacedWords("a\u200cb\u200dc\xffz\xc3"), "a b c z ");
  EXPECT_EQ(SpacedWords("我爱你。好"), "我爱你 好 ");
  EXPECT_EQ(SpacedWords(mr::View()), "");
}

TEST(Utf8, Words_CrossBlocksAtEveryByte) {
  for (std::size_t size = 50; size < 130; ++size) {
    const std::string letters(size, 'x'), spaces(size, ' ');
    EXPECT_EQ(SpacedWords(letters + "𐐀\u0301\x81漢"), letters + "𐐀\u0301 漢 ");
    EXPECT_EQ(SpacedWords(spaces + "😀\u0301漢\u0301"), "漢\u0301 ");
  }
}

TEST(Utf8, Words_AreAStandardRange) {
  static_assert(std::ranges::forward_range<mr::utf8_words>);
  static_assert(!std::is_constructible_v<mr::utf8_words, std::string>, "the words would dangle");
  const std::string text = "да нет да";
  const mr::utf8_words words(text);
  EXPECT_EQ(std::count(words.begin(), words.end(), "да"), 2);
  EXPECT_EQ(std::vector<std::string>(words.begin(), words.end()).size(), 3u);
}

TEST(Utf8, Lower_HandlesContextAndChangesOfLength) {
  EXPECT_EQ(mr::utf8_lower("ΟΔΟΣ Σ ΣΑ ΑΣ'Α Α\xffΣ"), "οδος σ σα ασ'α α\xffσ");
  EXPECT_EQ(mr::utf8_lower("İİȺȺ"), "i\u0307i\u0307ⱥⱥ");
  EXPECT_EQ(mr::utf8_lower("\u212a ẞ ÉTÉ"), "k ß été");
  EXPECT_EQ(mr::utf8_lower(mr::View()), "");
}

}  // namespace
