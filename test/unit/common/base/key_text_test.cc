#include "common/base/key_text.h"

#include <gtest/gtest.h>

#include <string>

namespace mr {
namespace {

using std::string_literals::operator""s;

TEST(DecodeKey, Numbers) {
  EXPECT_EQ(DecodeKey("int64", "\x7f\xff\xff\xff\xff\xff\xff\xf9"), "-7");
  EXPECT_EQ(DecodeKey("int64", std::string(8, '\0')), "-9223372036854775808");
  EXPECT_EQ(DecodeKey("int16", "\x81\x00"s), "256");
  EXPECT_EQ(DecodeKey("uint64", std::string(8, '\xff')), "18446744073709551615");
  EXPECT_EQ(DecodeKey("uint32", "abcd"), "1633837924");
  EXPECT_EQ(DecodeKey("double", "\xbf\xf8\0\0\0\0\0\0"s), "1.5");
  EXPECT_EQ(DecodeKey("float", "\x40\x3f\xff\xff"), "-1.5");
  EXPECT_EQ(DecodeKey("desc<uint8>", "\xfa"), "5");
  EXPECT_EQ(DecodeKey("bool", "\x01"), "true");
}

TEST(DecodeKey, DatesAndDecimals) {
  EXPECT_EQ(DecodeKey("date", "\x80\0\x28\xe7"s), "1998-09-02");
  EXPECT_EQ(DecodeKey("desc<date>", "\x80\0\0\0"s), "1969-12-31");
  EXPECT_EQ(DecodeKey("timestamp", "\x80\0\0\0\0\x0f\x42\x40"s), "1970-01-01T00:00:01Z");
  EXPECT_EQ(DecodeKey("timestamp", "\x7f" + std::string(7, '\xff')), "1969-12-31T23:59:59.999999Z");
  EXPECT_EQ(DecodeKey("decimal<15,2>", "\x80\0\0\0\0\0\x04\xe2"s), "12.50");
  EXPECT_EQ(DecodeKey("tuple<decimal<38,3>,binary>", "\x7f" + std::string(15, '\xff') + "a"),
            R"((-0.001, "a"))");
  EXPECT_EQ(DecodeKey("decimal<5,9>", std::string(8, 'a')), std::nullopt);
}

TEST(DecodeKey, Containers) {
  EXPECT_EQ(DecodeKey("tuple<string,uint8,string>", "ada\0\1\7"s), R"(("ada", 7, ""))");
  EXPECT_EQ(DecodeKey("tuple<string,bytes2>", "a\0\xff\0\1xy"s), R"(("a\x00", "xy"))");
  EXPECT_EQ(DecodeKey("desc<string>", "\x9e\xff\xfe"), "a");
  EXPECT_EQ(DecodeKey("list<optional<uint8>>", "\1\1\7\1\0\0"s), "[7, null]");
  EXPECT_EQ(DecodeKey("ordered", "\2\x80tea\0\0\0\2"s), "tea");
}

TEST(DecodeKey, Group_HasOnlyTheFirstParts) {
  EXPECT_EQ(DecodeKey("first 1 of tuple<string,string>", "ada\0\1"s), "ada");
  EXPECT_EQ(DecodeKey("first 2 of tuple<uint8,string,int64>", "\7x\0\1"s), R"((7, "x"))");
  EXPECT_EQ(DecodeKey("first 2 of tuple<uint8,string>", "\7x"), R"((7, "x"))");
}

TEST(DecodeKey, PythonKeys) {
  EXPECT_EQ(DecodeKey("python", "nc04500000000000042"s), "42");
  EXPECT_EQ(DecodeKey("python", "n4007ffffffffffff-1.5"s), "-1.5");
  EXPECT_EQ(DecodeKey("python", "nc3e0000000000000!fffffffefe"s), "9223372036854775807");
  EXPECT_EQ(DecodeKey("python", "n3c4fffffffffffff!fffffffefe"s), "-1152921504606846977");
  EXPECT_EQ(DecodeKey("python", "nc3b0000000000000~0000000101"s), "1152921504606846977");
  EXPECT_EQ(
      DecodeKey("python",
                "nc033fd70a3d70a3d~00000000000000000000001563194018672220408916473388671875"s),
      "about 19.99");
  EXPECT_EQ(DecodeKey("python", "stea"s), "tea");
  EXPECT_EQ(DecodeKey("python", "tsa\000ta\001\001sb\001\001\000xff\000"s),
            "(\"a\", (None, \"b\"), 0xff)");
  EXPECT_EQ(DecodeKey("python", "y0739647"s), "2026-01-31");
  EXPECT_EQ(DecodeKey("python", "z0nc36c61352f24cc00~0000000101"s), "2026-01-31T08:00:00.000001");
  EXPECT_EQ(DecodeKey("first 1 of tuple<python,uint32>", "tsa\0\xff\0\1"s), R"(("a"))");
  EXPECT_EQ(DecodeKey("python", "nc045"), "nc045");
}

TEST(DecodeKey, CutKey_ShowsItsBeginning) {
  EXPECT_EQ(DecodeKey("tuple<uint8,string,int64>", "\7long", true), R"((7, "long…)");
  EXPECT_EQ(DecodeKey("string", "long", true), "long…");
}

TEST(DecodeKey, WhatDoesNotFit_IsNotGuessed) {
  for (const char* type : {"custom", "", "int64", "uint8", "int12", "tuple<", "list<>", "ordered",
                           "first 3 of tuple<string,string>", "tuple<string,string>"})
    EXPECT_EQ(DecodeKey(type, "tea"), std::nullopt) << type;
  EXPECT_EQ(DecodeKey(std::string(100'000, '<'), "tea"), std::nullopt);
  EXPECT_EQ(DecodeKey("string", "\xff"), std::nullopt);
  EXPECT_EQ(KeyText("custom", "a\xff"), "a\\xff");
}

}  // namespace
}  // namespace mr
