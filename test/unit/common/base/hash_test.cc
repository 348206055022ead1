#include "common/base/hash.h"

#include <gtest/gtest.h>
#include <sodium.h>

#include <random>

#include "common/base/strings.h"

namespace mr {
namespace {

// Partitioning and the checksums on disk depend on these values, so they must never change.
TEST(Hash, Hash64_IsXxh3) {
  EXPECT_EQ(Hash64(""), 0x2d06800538d394c2u);
  EXPECT_EQ(Hash64("a"), 0xe6c632b61e964e1fu);
}

// Long inputs may take other instructions. Short pieces never do.
TEST(Hash, LongInput_HasTheSameHashHoweverItIsRead) {
  std::string text;
  for (size_t i = 0; text.size() < 100'000; ++i) text += std::to_string(i * i);
  const auto in_pieces = [&text](size_t even, size_t odd) {
    StreamHash64 stream;
    for (size_t at = 0, piece = 0; at < text.size(); ++piece) {
      const std::string_view next = std::string_view(text).substr(at, piece % 2 == 0 ? even : odd);
      stream.Update(next);
      at += next.size();
    }
    return stream.Digest();
  };
  EXPECT_EQ(Hash64(text), in_pieces(100, 100));
  EXPECT_EQ(Hash64(text), in_pieces(7, 5001));
  EXPECT_EQ(Hash64(text, 0), Hash64(text));
  EXPECT_NE(Hash64(text, 1), Hash64(text));
}

TEST(Hash, StreamHash64_EqualsTheWholeForAnyPieces) {
  const std::string text(1000, 'x');
  for (const size_t piece : {1u, 7u, 256u, 1000u}) {
    StreamHash64 stream;
    for (size_t at = 0; at < text.size(); at += piece)
      stream.Update(std::string_view(text).substr(at, piece));
    EXPECT_EQ(stream.Digest(), Hash64(text));
  }
}

TEST(Hash, Sha256Hex_MatchesTheStandardsExample) {
  EXPECT_EQ(Sha256Hex("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

// Short and long inputs go to different libraries.
TEST(Hash, Sha256Hex_AgreesWithLibsodiumAtAnyLength) {
  std::mt19937 random(1);
  std::string bytes;
  for (size_t size = 0; size < (2u << 20); size = 2 * size + random() % 64) {
    while (bytes.size() < size) bytes += static_cast<char>(random());
    std::string digest(crypto_hash_sha256_BYTES, '\0');
    crypto_hash_sha256(reinterpret_cast<unsigned char*>(digest.data()),
                       reinterpret_cast<const unsigned char*>(bytes.data()), size);
    EXPECT_EQ(Sha256Hex(bytes), ToHex(digest)) << size;
  }
}

// RFC 4231, test case 2, and RFC 1321.
TEST(Hash, HmacSha256_Md5_MatchTheStandardsExamples) {
  EXPECT_EQ(ToHex(HmacSha256("Jefe", "what do ya want for nothing?")),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  EXPECT_EQ(ToHex(Md5("abc")), "900150983cd24fb0d6963f7d28e17f72");
}

// The authors' test vectors: the key is 00 01 … 0f, the message 00 01 02 ….
TEST(Hash, SipHash_MatchesThePapersVectors) {
  const SipKey key{0x0706050403020100, 0x0f0e0d0c0b0a0908};
  std::string message;
  const auto next = [&] { return SipHash(key, message += static_cast<char>(message.size())); };
  EXPECT_EQ(SipHash(key, ""), 0x726fdb47dd0e0e31u);
  EXPECT_EQ(next(), 0x74f839c593dc67fdu);
  while (message.size() < 7) next();
  EXPECT_EQ(next(), 0x93f5f5799a932462u);
  while (message.size() < 14) next();
  EXPECT_EQ(SipHash(key, message + '\x0e'), 0xa129ca6149be45e5u);
}

}  // namespace
}  // namespace mr
