// Which jobs let the engine divide their reduces. A system test covers the calls of task().
#include <gtest/gtest.h>

#include <cstdint>
#include <mr/rows.hpp>
#include <mr/test.hpp>
#include <type_traits>

namespace any_plan_test {

// Released plugins may name the types of these members, and take pointers to them.
static_assert(std::is_same_v<decltype(&mr::Task::task_index), const std::uint32_t mr::Task::*>);
static_assert(
    std::is_same_v<decltype(&mr::Task::partition_count), const std::uint32_t mr::Task::*>);
static_assert(std::is_same_v<decltype(&mr::Task::seed), const std::uint64_t mr::Task::*>);

template <class J>
bool AllowsAnyPlan() {
  return (mr::test::DefOf<J>().flags & MR_JOB_ANY_PLAN) != 0;
}

template <class R>
struct Counts : mr::Job<mr::View, int> {
  void map(View line, Emit& emit) { emit(line, 1); }
  using Reduce = R;
};

TEST(AnyPlan, JobWithoutATask_AllowsIt) {
  EXPECT_TRUE(AllowsAnyPlan<Counts<mr::Sum>>());
  EXPECT_TRUE(AllowsAnyPlan<Counts<mr::Head>>());
  EXPECT_TRUE(AllowsAnyPlan<Counts<mr::Top<3>>>());
}

struct WithSetup : Counts<mr::Sum> {
  void setup(Task&) {}
};
template <class J, bool kAllows>
struct Declares : J {
  static constexpr bool kAnyPlan = kAllows;
};

TEST(AnyPlan, JobWithSetup_MustDeclareIt) {
  EXPECT_FALSE(AllowsAnyPlan<WithSetup>());
  EXPECT_TRUE((AllowsAnyPlan<Declares<WithSetup, true>>()));
  EXPECT_FALSE((AllowsAnyPlan<Declares<Counts<mr::Sum>, false>>()));
}

struct WritesIndex {
  template <class J>
  static void reduce(const auto& group, auto&, mr::Out& out, mr::Task& task) {
    out.line(group, task.task_index);
  }
};
struct EmitsIndex {
  template <class J>
  static void combine(auto& values, auto& emit, const auto& task) {
    emit(values.key(), static_cast<int>(task.task_index));
  }
};
struct WithOwnCombiner : Counts<mr::Sum> {
  using Combine = EmitsIndex;
};

TEST(AnyPlan, OwnReducerWithATask_FixesThePlan) {
  EXPECT_FALSE(AllowsAnyPlan<Counts<WritesIndex>>());
  EXPECT_FALSE(AllowsAnyPlan<WithOwnCombiner>());
}

struct Item {
  std::int64_t id;
  MR_COLUMNS(id)
};
struct Pairs : mr::Join<&Item::id, &Item::id> {
  void join(const Item& left, const Item&, Out& out) { out.line(left.id); }
};
struct PairsWithSetup : Pairs {
  void setup(Task&) {}
};
struct Marks : mr::Filter<Item, Item> {
  bool keep(const Item&) {
    set(&Item::id, 1);
    return true;
  }
};

TEST(AnyPlan, UseOfTheTaskByTheSdk_DoesNotCount) {
  EXPECT_FALSE(AllowsAnyPlan<Marks>());  // it has no reduces, and must not affect the others
  EXPECT_TRUE(AllowsAnyPlan<Pairs>());
  EXPECT_FALSE(AllowsAnyPlan<PairsWithSetup>());
}

}  // namespace any_plan_test
