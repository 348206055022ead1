#include <gtest/gtest.h>

#include <mr/test.hpp>

namespace {

using mr::View;

// Emits each line as text, with its number as a V.
template <class V>
struct Converted : mr::Job<View, V> {
  void map(View line, mr::Emit<View, V>& emit) { emit(line, mr::to<int>(line)); }
  using Reduce = mr::Identity;
};

template <class V>
std::string Emitted(const std::string& line) {
  return mr::test::Run<Converted<V>>().input("in", line).run().text();
}

std::string Refusal(const std::string& number, const std::string& range) {
  return "FAILED: mr::BadRecord: emit(): " + number + " does not fit the job's type, which holds " +
         range + ": change it in mr::Job<Key, Value>";
}

TEST(Emit, Integer_KeepsItsValue) {
  EXPECT_EQ(Emitted<uint64_t>("7"), "7\t7\n");
  EXPECT_EQ(Emitted<int64_t>("-7"), "-7\t-7\n");
  EXPECT_EQ(Emitted<uint8_t>("255"), "255\t255\n");
  EXPECT_EQ(Emitted<int8_t>("-128"), "-128\t-128\n");
  EXPECT_EQ(Emitted<double>("-7"), "-7\t-7\n");
}

TEST(Emit, IntegerThatDoesNotFit_IsABadRecord) {
  EXPECT_EQ(Emitted<uint64_t>("-1"), Refusal("-1", "0 to 18446744073709551615"));
  EXPECT_EQ(Emitted<uint8_t>("256"), Refusal("256", "0 to 255"));
  EXPECT_EQ(Emitted<int8_t>("-129"), Refusal("-129", "-128 to 127"));
  const auto run = mr::test::Run<Converted<uint16_t>>().input("in", "1\n-2\n3").run();
  ASSERT_TRUE(run.failure);
  EXPECT_EQ(run.failure->kind, MR_FAIL_BAD_RECORD);
  EXPECT_EQ(run.failure->record, "-2");
}

// Emits the number of each line as an A.
template <class V, class A>
struct ConvertedFrom : mr::Job<View, V> {
  void map(View line, mr::Emit<View, V>& emit) {
    emit("n", static_cast<A>(std::stold(std::string(line))));
  }
  using Reduce = mr::Identity;
};

template <class V, class A>
std::string EmittedFrom(const std::string& line) {
  return mr::test::Run<ConvertedFrom<V, A>>().input("in", line).run().text();
}

TEST(Emit, WideSignedInteger_IsCheckedWhenItIsEmitted) {
  EXPECT_EQ((EmittedFrom<uint64_t, std::ptrdiff_t>("3")), "n\t3\n");
  EXPECT_EQ((EmittedFrom<uint64_t, std::ptrdiff_t>("-3")),
            Refusal("-3", "0 to 18446744073709551615"));
}

TEST(Emit, FloatingPointNumber_MustBeWholeAndInRange) {
  const auto emitted = EmittedFrom<int64_t, double>;
  EXPECT_EQ(emitted("-7"), "n\t-7\n");
  EXPECT_EQ(emitted("-0.0"), "n\t0\n");
  EXPECT_EQ(emitted("-9223372036854775808"), "n\t-9223372036854775808\n");
  for (const std::string number : {"1.5", "-0.25", "9223372036854775808", "-1e+19", "inf", "nan"}) {
    EXPECT_EQ(emitted(number),
              "FAILED: mr::BadRecord: emit(): " + number +
                  " does not fit the job's type, which holds whole numbers from "
                  "-9223372036854775808 to 9223372036854775807: round the number, or change the "
                  "type in mr::Job<Key, Value>");
  }
}

TEST(Emit, Number_KeepsItsValueAtTheLimits) {
  using mr::detail::Number;
  EXPECT_EQ(uint8_t{Number<uint8_t>(255.0F)}, 255);
  EXPECT_THROW(Number<uint8_t>(256.0F), mr::BadRecord);
  EXPECT_THROW(Number<uint64_t>(-1.0), mr::BadRecord);
  EXPECT_EQ(uint64_t{Number<uint64_t>(0x1p63)}, uint64_t{1} << 63);
  EXPECT_THROW(Number<uint64_t>(0x1p64), mr::BadRecord);
  EXPECT_THROW(Number<int32_t>(0x1p31F), mr::BadRecord);
  EXPECT_EQ(uint64_t{Number<uint64_t>(__int128_t{UINT64_MAX})}, UINT64_MAX);
  EXPECT_THROW(Number<uint64_t>(__int128_t{UINT64_MAX} + 1), mr::BadRecord);
}

// The line's length as a signed and an unsigned part of the key, and as a value.
struct Lengths
    : mr::Job<std::tuple<std::string, int8_t, mr::Desc<uint8_t>>, std::optional<int8_t>> {
  void map(View line, Emit& emit) {
    const int left = 128 - static_cast<int>(line.size());
    if (task().record_no == 0) return emit({line, left, {left}}, left);
    emit({line, 0, {left}}, std::nullopt);
  }
  using Reduce = mr::Identity;
};

TEST(Emit, Parts_AreCheckedToo) {
  const auto emitted = [](std::size_t first, std::size_t second) {
    const std::string lines = std::string(first, 'a') + "\n" + std::string(second, 'b');
    return mr::test::Run<Lengths>().input("in", lines).partitions(1).run().text();
  };
  EXPECT_EQ(emitted(1, 1), "a\t127\t127\t127\nb\t0\t127\t\n");
  EXPECT_EQ(emitted(0, 1), Refusal("128", "-128 to 127"));
  EXPECT_EQ(emitted(1, 129), Refusal("-1", "0 to 255"));
}

}  // namespace
