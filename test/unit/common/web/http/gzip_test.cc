#include "common/web/http/gzip.h"

#include <gtest/gtest.h>
#include <zlib.h>

namespace mr::http {
namespace {

TEST(AcceptsGzip, ReadsTheHeader) {
  for (const char* yes : {"gzip", "gzip, deflate, br", "br;q=1.0, gzip;q=0.5"})
    EXPECT_TRUE(AcceptsGzip(yes)) << yes;
  for (const char* no : {"", "br", "gzip;q=0", "gzip; q=0.000", "xgzip"})
    EXPECT_FALSE(AcceptsGzip(no)) << no;
}

std::string Unpack(std::string packed, size_t bytes) {
  std::string text(bytes, '\0');
  z_stream stream{};
  EXPECT_EQ(::inflateInit2(&stream, MAX_WBITS + 16), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(text.data());
  stream.avail_out = static_cast<uInt>(text.size());
  EXPECT_EQ(::inflate(&stream, Z_FINISH), Z_STREAM_END);
  ::inflateEnd(&stream);
  return text;
}

TEST(Compress, LargeBodies_KeepTheirContent) {
  std::string text;
  for (int i = 0; i < 1000; ++i) text += std::to_string(i);
  Response response{200, kPlainText, text};
  Compress(response);
  EXPECT_LT(response.body.size(), text.size());
  EXPECT_EQ(Unpack(response.body, text.size()), text);

  Response small{200, kPlainText, "small"};
  Compress(small);
  EXPECT_EQ(small.body, "small");
  EXPECT_TRUE(small.fields.empty());
}

}  // namespace
}  // namespace mr::http
