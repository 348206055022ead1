// The Snappy decoder of the Parquet module, compared with libsnappy.
#include <snappy-c.h>

#include <optional>
#include <random>

#include "common/base/logging.h"
#include "test/fuzz/fuzz.h"
#include "worker/table/parquet/module/snappy.h"

namespace mr::fuzz {
namespace {

using parquet_module::Snappy;

// Both buffers have their exact sizes, so that a sanitizer sees any access beyond them.
std::optional<std::string> Decompress(std::string_view bytes) {
  const std::vector<uint8_t> stream(bytes.begin(), bytes.end());
  const std::optional<size_t> size = Snappy::SizeOf(stream);
  std::vector<uint8_t> output(size.value_or(0));
  std::vector<uint8_t> numbers = output;
  const bool is_valid = Snappy::Decompress(stream, output);
  CHECK_EQ(Snappy::Decompress<true>(stream, numbers), is_valid);
  if (!is_valid) return std::nullopt;
  CHECK(numbers == output);
  return std::string(output.begin(), output.end());
}

std::string Compress(std::string_view text) {
  size_t size = snappy_max_compressed_length(text.size());
  std::string stream(size, '\0');
  CHECK_EQ(snappy_compress(text.data(), text.size(), stream.data(), &size), SNAPPY_OK);
  return stream.substr(0, size);
}

}  // namespace

void OneInput(std::string_view bytes) {
  CHECK(Decompress(Compress(bytes)) == bytes);
  std::string expected(32 * bytes.size(), '\0');
  size_t size = expected.size();
  const bool is_valid =
      snappy_uncompress(bytes.data(), bytes.size(), expected.data(), &size) == SNAPPY_OK;
  const std::optional<std::string> found = Decompress(bytes);
  // libsnappy takes a literal of 2^32 bytes for an empty one.
  if (!found && bytes.find("\xfc\xff\xff\xff\xff") != std::string_view::npos) return;
  CHECK_EQ(found.has_value(), is_valid);
  CHECK(!is_valid || found == expected.substr(0, size));
}

std::vector<std::string> Seeds() {
  // A copy with an offset of 32 bits, which libsnappy never writes.
  std::vector<std::string> seeds = {std::string("\x09\x04xy\x1b\x02\0\0\0", 9), Compress("")};
  std::mt19937 random(1);
  for (const unsigned length_max : {8, 20, 70, 300}) {
    for (const unsigned offset_max : {4, 20, 80, 3000}) {
      std::string text = "a";
      while (text.size() < 4000) {
        for (size_t n = random() % length_max; n > 0; --n) text += static_cast<char>(random());
        const size_t offset = 1 + random() % offset_max % text.size();
        for (size_t n = random() % length_max; n > 0; --n) text += text[text.size() - offset];
      }
      seeds.push_back(Compress(text));
    }
  }
  return seeds;
}

}  // namespace mr::fuzz
