// Mistakes that show only at run time, and correct jobs that resemble them. See also compile_fail.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mr/test.hpp>
#include <string>

namespace slips_test {

using ::testing::HasSubstr;

// Each line is a letter and a digit.
struct Digits : mr::Job<mr::View, int> {
  void map(View line, Emit& emit) { emit(line.substr(0, 1), line[1] - '0'); }
};

template <class J>
std::string OutputOf(const char* text) {
  return mr::test::Run<J>().input("in", text).partitions(1).seed(0).run().text();
}

// The job must succeed.
template <class J>
bool WarnsOfLoop(const char* text) {
  const auto result = mr::test::Run<J>().input("in", text).partitions(1).seed(0).run();
  EXPECT_FALSE(result.failure) << result.text();
  return std::ranges::any_of(result.counters, [](const auto& counter) {
    return counter.first.starts_with("warning.tasks in which a second") && counter.second > 0;
  });
}

struct SharesOfSum : Digits {
  void reduce(View key, Values& values, Out& out) {
    double sum = 0;
    for (const int value : values) sum += value;
    for (const int value : values) out.kv(key, value / sum);
  }
};

struct CombinesTwice : Digits {
  void combine(View key, Values& values, Emit& emit) {
    int most = 0;
    for (const int value : values) most = std::max(most, value);
    for (const int value : values) emit(key, std::min(value, most));
  }
  using Reduce = mr::Max;
};

TEST(Slips, SecondPassOverValues_Warns) {
  EXPECT_TRUE(WarnsOfLoop<SharesOfSum>("a1\na3\n"));
  EXPECT_TRUE(WarnsOfLoop<CombinesTwice>("a1\na3\n"));
}

// Counts the zeros at the front, and then writes the other values.
struct Continues : Digits {
  void reduce(View key, Values& values, Out& out) {
    int zeros = 0;
    for (const int value : values) {
      if (value != 0) break;
      ++zeros;
    }
    for (const int value : values) out.line(key, zeros, value);
  }
};

TEST(Slips, SecondLoopThatContinues_MayFindSomeGroupsUsedUp) {
  EXPECT_EQ(OutputOf<Continues>("a0\nb0\nb7\nc0\n"), "b17\n");
  EXPECT_FALSE(WarnsOfLoop<Continues>("a0\nb0\nb7\nc0\n"));
  EXPECT_EQ(OutputOf<Continues>("a0\nc0\n"), "");
}

struct Pairs : Digits {
  void reduce(View, Values& values, Out& out) {
    for (const int first : values) {
      for (const int second : values) out.line(first, second);
    }
  }
};

struct KeyAfterLoop : Digits {
  void reduce(View, Values& values, Out& out) {
    int sum = 0;
    for (const int value : values) sum += value;
    out.kv(values.key(), sum);
  }
};

struct ValueAfterLoop : Digits {
  void reduce(View key, Values& values, Out& out) {
    while (!values.done()) values.advance();
    out.kv(key, values.value());
  }
};

TEST(Slips, NestedLoops_ShareOnePassAndWarn) {
  EXPECT_EQ(OutputOf<Pairs>("a1\na2\nb3\n"), "11\n12\n33\n");
  EXPECT_TRUE(WarnsOfLoop<Pairs>("a1\na2\n"));
}

TEST(Slips, AfterTheLastValue_OnlyTheKeyIsLeft) {
  EXPECT_EQ(OutputOf<KeyAfterLoop>("a1\na2\nb4\n"), "a\t3\nb\t4\n");
  EXPECT_THAT(OutputOf<ValueAfterLoop>("a1\n"), HasSubstr("uses its values after the last one"));
}

struct WithHelpers : Digits {
  struct Reducer {
    int sum = 0;
  };
  Reducer combiner;
  void init() { combiner = {}; }
  void cleanup(Out& out) { out.line("end"); }
  void finish(Out& out) { cleanup(out); }
  bool reduce(View key, Values& values, Out& out) {
    init();
    for (const int value : values) combiner.sum += value;
    out.kv(key, combiner.sum);
    return true;
  }
};

TEST(Slips, HelpersWithSuchNames_AreAllowed) {
  EXPECT_EQ(OutputOf<WithHelpers>("a1\na2\n"), "a\t3\nend\n");
}

}  // namespace slips_test
