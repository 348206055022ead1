#include "worker/run/bit_planes.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cfenv>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <span>

#include "common/base/little_endian.h"

namespace mr::worker {
namespace {

// ---- tiles: 8 bytes of each of 128 rows

using ByteLanes = uint8_t __attribute__((vector_size(16)));
using WordLanes = uint64_t __attribute__((vector_size(16)));
// One byte of 128 rows. Row r is in lane r / 8 of vector r % 8, so few rows need few lanes.
using BytePlane = std::array<ByteLanes, 8>;

constexpr size_t kTileRows = 128;
constexpr size_t kTileHeadBytes = 12;
using TileWords = std::array<uint64_t, kTileRows>;

template <int... kLane>
ByteLanes ShuffleLanes(ByteLanes a, ByteLanes b) {
#ifdef __clang__
  return __builtin_shufflevector(a, b, kLane...);
#else
  return __builtin_shuffle(a, b, ByteLanes{kLane...});
#endif
}

// Interleaves the two halves of 128 bytes, which rotates the 7 bits of each byte's index. So four
// rounds transpose 16 rows of 8 bytes, and three more transpose them back.
template <int kRounds>
[[gnu::always_inline]] inline BytePlane InterleaveHalves(const BytePlane& in) {
  BytePlane out;
  for (size_t i = 0; i < 4; ++i) {
    const ByteLanes a = in[i], b = in[i + 4];
    out[2 * i] = ShuffleLanes<0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23>(a, b);
    out[2 * i + 1] =
        ShuffleLanes<8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31>(a, b);
  }
  if constexpr (kRounds > 1) return InterleaveHalves<kRounds - 1>(out);
  return out;
}

// In each lane, swaps bit b of vector v with bit v of vector b (Hacker's Delight, 7-3).
template <size_t kStep = 4>
[[gnu::always_inline]] inline void TransposeBits(BytePlane& plane) {
  constexpr uint64_t kMask = UINT64_MAX / ((1 << kStep) + 1);
  for (size_t i = 0; i < 8; ++i) {
    if ((i & kStep) != 0) continue;
    const WordLanes moved = (WordLanes(plane[i]) >> kStep ^ WordLanes(plane[i + kStep])) & kMask;
    plane[i] ^= ByteLanes(moved << kStep);
    plane[i + kStep] ^= ByteLanes(moved);
  }
  if constexpr (kStep > 1) TransposeBits<kStep / 2>(plane);
}

// Subtracts a base from all bytes, and returns it. Differences wrap around, so that the leading
// bytes of small negative and positive numbers are neighbours.
[[gnu::always_inline]] inline uint8_t SubtractBase(BytePlane& plane) {
  const auto lower = [](ByteLanes a, ByteLanes b) { return a < b ? a : b; };
  const auto origin = static_cast<uint8_t>(plane[0][0] ^ 0x80);
  ByteLanes least = ~ByteLanes{};
  for (const ByteLanes bytes : plane) least = lower(least, bytes - origin);
  least = lower(least, ByteLanes(WordLanes{WordLanes(least)[1], 0}));
  for (const int shift : {32, 16, 8}) least = lower(least, ByteLanes(WordLanes(least) >> shift));
  const auto base = static_cast<uint8_t>(least[0] + origin);
  for (ByteLanes& bytes : plane) bytes -= base;
  return base;
}

[[gnu::always_inline]] inline uint32_t BitWidthOf(const BytePlane& plane) {
  WordLanes all{};
  for (const ByteLanes bytes : plane) all |= WordLanes(bytes);
  uint64_t bits = all[0] | all[1];
  for (const int shift : {32, 16, 8}) bits |= bits >> shift;
  return static_cast<uint32_t>(std::bit_width(bits & 0xff));
}

// Encodes up to 8 bytes of each row, from `offset` on. Returns the end of the tile.
char* EncodeTile(FixedRows rows, size_t offset, char* const head) {
  const auto first = LoadLittle<uint64_t>(rows.data + offset);
  TileWords words;
  uint64_t varying = 0;
#pragma GCC unroll 4
  for (size_t row = 0; row < rows.count; ++row) {
    words[row] = LoadLittle<uint64_t>(rows.At(row) + offset);
    varying |= words[row] ^ first;
  }
  std::fill(words.begin() + rows.count, words.end(), first);
  const uint64_t mask = UINT64_MAX >> 8 * (8 - std::min<size_t>(rows.width - offset, 8));
  varying &= mask;
  std::array<BytePlane, 8> planes;
  for (size_t v = 0; v < 8 && varying != 0; ++v) {
    BytePlane bytes;
    for (size_t i = 0; i < 8; ++i)
      bytes[i] = ByteLanes(WordLanes{words[16 * i + v], words[16 * i + 8 + v]});
    bytes = InterleaveHalves<4>(bytes);
    for (size_t p = 0; p < 8; ++p) planes[p][v] = bytes[p];
  }
  StoreLittle(head, first & mask);
  const size_t lanes = (rows.count + 7) / 8;
  char* to = head + kTileHeadBytes;
  uint32_t widths = 0;
  for (size_t p = 0; p < 8; ++p) {
    if ((varying >> 8 * p & 0xff) == 0) continue;
    BytePlane plane = planes[p];
    head[p] = static_cast<char>(SubtractBase(plane));
    const uint32_t width = BitWidthOf(plane);
    if (width < 8) TransposeBits(plane);
    for (size_t v = 0; v < 8; ++v) StoreLittle(to + v * lanes, plane[v]);
    to += width * lanes;
    widths |= width << 4 * p;
  }
  StoreLittle(head + 8, widths);
  return to;
}

// Takes a tile from the front of `stored`, and writes 8 bytes at `offset` of each row.
bool DecodeTile(std::string_view& stored, FixedRows rows, size_t offset) {
  if (stored.size() < kTileHeadBytes) return false;
  const auto bases = LoadLittle<uint64_t>(stored.data());
  const auto widths = LoadLittle<uint32_t>(stored.data() + 8);
  stored.remove_prefix(kTileHeadBytes);
  const size_t lanes = (rows.count + 7) / 8;
  std::array<BytePlane, 8> planes;
  for (size_t p = 0; p < 8 && widths != 0; ++p) {
    const size_t width = widths >> 4 * p & 15;
    if (width > 8 || stored.size() < width * lanes) return false;
    std::array<char, sizeof(BytePlane)> padded;
    const char* from = stored.data();
    if (stored.size() < padded.size()) {
      padded = {};
      stored.copy(padded.data(), padded.size());
      from = padded.data();
    }
    BytePlane plane;
    for (size_t v = 0; v < 8; ++v) plane[v] = LoadLittle<ByteLanes>(from + v * lanes);
    if (width % 8 != 0) TransposeBits(plane);
    const auto mask = static_cast<uint8_t>((1 << width) - 1);
    for (size_t v = 0; v < 8; ++v) planes[p][v] = plane[v] & mask;
    stored.remove_prefix(width * lanes);
  }
  TileWords words;
  if (widths == 0) words.fill(bases);
  for (size_t v = 0; v < 8 && widths != 0; ++v) {
    BytePlane bytes;
    for (size_t p = 0; p < 8; ++p) bytes[p] = planes[p][v];
    bytes = InterleaveHalves<3>(bytes);
    for (size_t i = 0; i < 8; ++i) {
      const auto pair = WordLanes(bytes[i] + ByteLanes(WordLanes{bases, bases}));
      words[16 * i + v] = pair[0];
      words[16 * i + 8 + v] = pair[1];
    }
  }
#pragma GCC unroll 4
  for (size_t row = 0; row < rows.count; ++row) StoreLittle(rows.At(row) + offset, words[row]);
  return true;
}

// A tile that overruns its rows comes before the one that holds those bytes.
template <class Visit>
bool ForEachTile(FixedRows rows, Visit visit) {
  for (size_t first = 0; first < rows.count; first += kTileRows) {
    const FixedRows some = rows.From(first, kTileRows);
    for (size_t word = (rows.width + 7) / 8; word-- > 0;) {
      if (!visit(some, 8 * word)) return false;
    }
  }
  return true;
}

// ---- doubles that were decimal numbers, as integers (Afroozeh, Kuffo and Boncz: ALP, 2023)

constexpr std::array<double, 7> kDecimalScales = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6};
constexpr uint64_t kDoubleSign = uint64_t{1} << 63;

// A plugin may have changed the rounding mode, or enabled traps.
class DefaultFloatingPoint {
 public:
  DefaultFloatingPoint() {
    std::feholdexcept(&saved_);
    std::fesetround(FE_TONEAREST);
  }
  ~DefaultFloatingPoint() { std::fesetenv(&saved_); }
  DefaultFloatingPoint(const DefaultFloatingPoint&) = delete;
  DefaultFloatingPoint& operator=(const DefaultFloatingPoint&) = delete;

 private:
  std::fenv_t saved_{};
};

// The bits that the SDK flips in a double, so that its bytes sort as the numbers do.
uint64_t OrderFlipOf(uint64_t bits) { return -(bits >> 63) | kDoubleSign; }

// A sum with this number is rounded to an integer, which is in its lowest bits.
constexpr double kRounder = 0x1.8p52;
constexpr auto kRounderBits = std::bit_cast<uint64_t>(kRounder);

uint64_t LoadDoubleBits(const char* at) {
  const uint64_t encoded = __builtin_bswap64(LoadLittle<uint64_t>(at));
  return encoded ^ OrderFlipOf(~encoded);
}

uint64_t DoubleBitsOf(uint64_t integer, double scale) {
  return std::bit_cast<uint64_t>((std::bit_cast<double>(integer + kRounderBits) - kRounder) /
                                 scale);
}

// Each step is a loop of its own, so that the arithmetic is vectorised.
[[gnu::noinline]] void IntegersToDoubles(FixedRows rows, double scale) {
  for (size_t first = 0; first < rows.count; first += kTileRows) {
    const FixedRows some = rows.From(first, kTileRows);
    TileWords words;
    for (size_t i = 0; i < some.count; ++i) words[i] = LoadLittle<uint64_t>(some.At(i));
    for (uint64_t& word : std::span(words).first(some.count)) {
      const uint64_t bits = DoubleBitsOf(word, scale);
      word = bits ^ OrderFlipOf(bits);
    }
    for (size_t i = 0; i < some.count; ++i) StoreLittle(some.At(i), __builtin_bswap64(words[i]));
  }
}

// Converts the first 8 bytes of each row, or changes nothing if that would lose a bit.
[[gnu::noinline]] bool DoublesToIntegers(FixedRows rows, double scale) {
  for (size_t first = 0; first < rows.count;) {
    const FixedRows some = rows.From(first, first == 0 ? 2 : kTileRows);
    TileWords doubles, integers;
    for (size_t i = 0; i < some.count; ++i) doubles[i] = LoadDoubleBits(some.At(i));
    for (size_t i = 0; i < some.count; ++i) {
      const double rounded = std::bit_cast<double>(doubles[i]) * scale + kRounder;
      integers[i] = std::bit_cast<uint64_t>(rounded) - kRounderBits;
    }
    uint64_t lost = 0;
    for (size_t i = 0; i < some.count; ++i)
      lost |= (DoubleBitsOf(integers[i], scale) ^ doubles[i]) | (integers[i] + (1ull << 50)) >> 51;
    if (lost != 0) {
      IntegersToDoubles(rows.From(0, first), scale);
      return false;
    }
    for (size_t i = 0; i < some.count; ++i) StoreLittle(some.At(i), integers[i]);
    first += some.count;
  }
  return true;
}

// Whether the first number other than 0 has a plausible size. Integers look like subnormal numbers.
bool MayHoldDecimals(FixedRows rows) {
  for (size_t i = 0; i < std::min(rows.count, kTileRows); ++i) {
    const double size = std::abs(std::bit_cast<double>(LoadDoubleBits(rows.At(i))));
    if (size != 0) return size > 1e-7 && size < 1e15;
  }
  return false;
}

// Writes the number of converted fields, and the offset and the decimals of each.
char* ConvertDecimalFields(FixedRows rows, char* const begin) {
  const DefaultFloatingPoint mode;
  char* to = begin + 1;
  for (size_t offset = 0; offset + 8 <= rows.width; ++offset) {
    const FixedRows field{rows.data + offset, rows.count, rows.width};
    if (!MayHoldDecimals(field)) continue;
    const auto* const scale = std::ranges::find_if(
        kDecimalScales, [&](double each) { return DoublesToIntegers(field, each); });
    if (scale == kDecimalScales.end()) continue;
    *to++ = static_cast<char>(offset);
    *to++ = static_cast<char>(scale - kDecimalScales.begin());
    offset += 7;
  }
  *begin = static_cast<char>((to - begin) / 2);
  return to;
}

}  // namespace

size_t EncodeBitPlanes(FixedRows rows, char* const to, size_t room) {
  constexpr std::ptrdiff_t kTileBytesMax = kTileHeadBytes + sizeof(TileWords);
  if (room < kTileBytesMax) return 0;
  char* end = ConvertDecimalFields(rows, to);
  const bool fits = ForEachTile(rows, [&](FixedRows some, size_t offset) {
    if (to + room - end < kTileBytesMax) return false;
    end = EncodeTile(some, offset, end);
    return true;
  });
  return fits ? static_cast<size_t>(end - to) : 0;
}

bool DecodeBitPlanes(std::string_view stored, FixedRows rows) {
  if (stored.empty()) return false;
  const size_t field_bytes = size_t{2} * static_cast<uint8_t>(stored[0]);
  if (stored.size() <= field_bytes) return false;
  std::string_view tiles = stored.substr(1 + field_bytes);
  const auto decode = [&](FixedRows some, size_t at) { return DecodeTile(tiles, some, at); };
  if (!ForEachTile(rows, decode)) return false;
  for (size_t at = 1; at < field_bytes; at += 2) {
    const size_t offset = static_cast<uint8_t>(stored[at]);
    const size_t decimals = static_cast<uint8_t>(stored[at + 1]);
    if (offset + 8 > rows.width || decimals >= kDecimalScales.size()) return false;
    const DefaultFloatingPoint mode;
    IntegersToDoubles({rows.data + offset, rows.count, rows.width}, kDecimalScales[decimals]);
  }
  return tiles.empty();
}

}  // namespace mr::worker
