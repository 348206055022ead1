// The hashes of the engine: XXH3-64 for data, SHA-256 for identity, SipHash for numbers that others
// must not guess. Object stores ask for HMAC and MD5.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace mr {

// XXH3-64 of `bytes` with seed 0. Partitioning and block checksums depend on it, so it must never
// change.
uint64_t Hash64(std::string_view bytes);
uint64_t Hash64(std::string_view bytes, uint64_t seed);

// XXH3-64 of data that arrives in pieces; equal to Hash64 over the whole. One thread.
class StreamHash64 {
 public:
  StreamHash64();
  ~StreamHash64();
  StreamHash64(const StreamHash64&) = delete;
  StreamHash64& operator=(const StreamHash64&) = delete;
  void Update(std::string_view bytes);
  uint64_t Digest() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// SipHash-2-4 with a 128-bit key. Without the key, the result cannot be predicted.
struct SipKey {
  uint64_t low = 0;
  uint64_t high = 0;
};
uint64_t SipHash(const SipKey& key, std::string_view bytes);

// SHA-256 in lower-case hexadecimal; it names plugins.
std::string Sha256Hex(std::string_view bytes);
// Whether `text` has the form of such a name. Check names from outside before they become part of a
// path.
bool IsSha256(std::string_view text);

// HMAC-SHA-256 as 32 bytes.
std::string HmacSha256(std::string_view key, std::string_view bytes);
// MD5 as 16 bytes; finds damage, but proves nothing. Empty if OpenSSL cannot be loaded.
std::string Md5(std::string_view bytes);

}  // namespace mr
