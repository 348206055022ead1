// mr::utf8_words and mr::utf8_lower. The words must not depend on where the splitter's blocks
// begin, and a text in lower case must stay as it is.
#include <mr/utf8.hpp>
#include <string>
#include <vector>

#include "test/fuzz/fuzz.h"

namespace mr::fuzz {

void OneInput(std::string_view bytes) {
  const std::string shifted = std::string(1 + bytes.size() % 63, ' ') + std::string(bytes);
  if (!std::ranges::equal(utf8_words(bytes), utf8_words(shifted))) __builtin_trap();
  const std::string lower = utf8_lower(bytes);
  if (utf8_lower(lower) != lower) __builtin_trap();
}

std::vector<std::string> Seeds() {
  return {"Naïve e\u0301te\u0301, МИР; ΟΔΟΣ ΑΣ'Α İȺK हिन्दी 漢字 𐐀𐐁 \xff\xe2\x82 “and” ASCII"};
}

}  // namespace mr::fuzz
