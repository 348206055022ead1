// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Warns of members that Millrace would silently ignore: members that are named as in Hadoop, Spark,
// Beam or mrjob, and functions that return their results instead of emitting them.
//
// A member is suspected if it is public, takes the arguments of the function that it resembles, and
// the job lacks that function. It may still be a helper, so no check here may fail a valid job.
#pragma once

#include <mr/check.hpp>
#include <mr/detail/signatures.hpp>

// A warning must show despite -isystem, and must not become an error with -Werror. Pragmas cannot
// ensure that in GCC, which forgets pragmas in a precompiled header, so the assembler warns.
#pragma GCC diagnostic push
#if defined(__clang__)
#pragma GCC diagnostic ignored "-Wgcc-compat"
#pragma GCC diagnostic warning "-Wuser-defined-warnings"
#define MR_DETAIL_WARN(TEXT)                                                            \
  struct Slip {                                                                         \
    __attribute__((diagnose_if(true, TEXT, "warning"))) static constexpr void Warn() {} \
  };                                                                                    \
  Slip::Warn()
#else
#define MR_DETAIL_WARN(TEXT)                                               \
  struct Slip {                                                            \
    [[gnu::used]] static void Warn() { __asm__(".warning \"" TEXT "\""); } \
  };                                                                       \
  static_cast<void>(&Slip::Warn)
#endif

namespace mr::detail {

// The argument types of a job's functions. Jobs that have no such types get a placeholder.
template <class T>
struct ArgumentsOf {
  struct Absent {};
  using Key = Absent;
  using Value = Absent;
  using Group = Absent;
  using Values = Absent;
  using Emit = Absent;
};
template <class T>
  requires(!kMapOnly<T> && requires { typename T::Values; })
struct ArgumentsOf<T> {
  using Key = typename T::Key;
  using Value = typename T::Value;
  using Group = typename T::Group;
  using Values = typename T::Values;
  using Emit = typename T::Emit;
};

// Whether a return value of the type R was probably meant as output. A bool or an int may be a
// status.
template <class R, class Value>
concept ReturnedOutput =
    std::is_class_v<R> || std::is_floating_point_v<R> || std::is_same_v<R, Value>;

template <class F>
inline constexpr bool kReturnsOutput = false;
template <class C, class R, class... Parameter>
inline constexpr bool kReturnsOutput<R (C::*)(Parameter...)> = std::is_class_v<R>;
template <class C, class R, class... Parameter>
inline constexpr bool kReturnsOutput<R (C::*)(Parameter...) const> = std::is_class_v<R>;

template <class P>
concept OtherPartition = std::is_same_v<P, TotalOrder> || kByFirst<P> > 0;
template <class O>
concept OtherOutput = kIsRows<O> || std::is_same_v<O, RawBytes> || std::is_same_v<O, JsonLines> ||
                      std::is_same_v<O, KeyValueFile>;

template <class T>
concept UsesReduce = requires { typename T::Reduce; };
template <class T>
concept UsesCombine = requires { typename T::Combine; };
template <class T>
concept UsesPartition = OtherPartition<typename T::Partition>;
template <class T>
concept UsesReducer = Fold<typename T::Reducer, int> ||
                      (!kMapOnly<T> && !kJoin<T> && requires { typename T::Reducer; });
template <class T>
concept UsesCombiner =
    Fold<typename T::Combiner, typename T::Value> || Combines<typename T::Combiner, T>;

// If T has a member with such a name, even a private one, the name is ambiguous in the probe.
struct OptionalMembers {
  using Input = std::true_type;
  using Output = std::true_type;
  using Combine = std::true_type;
  using Partition = std::true_type;
  static constexpr bool kAnyOrder = true, kAnyPlan = true, kExactOffsets = true, kHelp = true;
};
template <class T>
struct OptionalMemberProbe : T, OptionalMembers {};

template <class A>
A& An();  // only for unevaluated calls

template <class T>
concept MapReturnsOutput = kReturnsOutput<decltype(&T::map)>;
template <class T>
concept ReduceReturnsOutput = requires(T& t, typename T::Values& values, Out& out) {
  { t.reduce(An<typename T::Group>(), values, out) } -> ReturnedOutput<typename T::Value>;
};
template <class T>
concept CombineReturnsOutput = requires(T& t, typename T::Values& values, typename T::Emit& emit) {
  { t.combine(An<typename T::Group>(), values, emit) } -> ReturnedOutput<typename T::Value>;
};
template <class T, class V = typename ArgumentsOf<T>::Value>
concept StepReturnsOutput = ReturnedOutput<StepResult<typename T::Reduce, V>, V> ||
                            ReturnedOutput<StepResult<typename T::Combine, V>, V>;
template <class T>
concept FinishOrJoinReturnsOutput =
    kReturnsOutput<decltype(&T::finish)> ||
    (kJoin<T> && (kReturnsOutput<decltype(&T::join)> || kReturnsOutput<decltype(&T::left_only)> ||
                  kReturnsOutput<decltype(&T::right_only)>));

#define MR_DETAIL_WARN_IF(CONDITION, TEXT) \
  if constexpr (CONDITION) {               \
    MR_DETAIL_WARN(TEXT);                  \
  }
// The MR_DETAIL_NO macros warn if T has a member NAME instead of the correctly named member.
#define MR_DETAIL_NO(HAS_RIGHT_ONE, NAME, IS_MEMBER, REMEDY)                        \
  if constexpr (!(HAS_RIGHT_ONE))                                                   \
  MR_DETAIL_WARN_IF(IS_MEMBER, "the job's " NAME " is ignored by Millrace: " REMEDY \
                               ". If it is a helper, make it private")
#define MR_DETAIL_FUNCTION(NAME) \
  (requires { requires std::is_member_function_pointer_v<decltype(&T::NAME)>; })
// Pass the arguments in braces, from which no template can deduce a type. Otherwise, the
// compiler would instantiate a helper that returns `auto`, and report errors in its body.
#define MR_DETAIL_CALL(NAME, ...) (requires(T& t) { t.NAME(__VA_ARGS__); })
// A job without a map or a reduce does not compile anyway, so its first error names the member.
#define MR_DETAIL_NO_MAP(NAME)                                            \
  static_assert(kProblem != Problem::kNoMap || !MR_DETAIL_FUNCTION(NAME), \
                "the job's " #NAME "() would be ignored: call it map()")
#define MR_DETAIL_NO_REDUCE(NAME)                                                  \
  static_assert(kProblem != Problem::kNoReduce || !MR_DETAIL_FUNCTION(NAME),       \
                "the job's " #NAME "() would be ignored: call it reduce()");       \
  MR_DETAIL_NO(kHasReduce<T>, #NAME "()",                                          \
               MR_DETAIL_CALL(NAME, {An<Group>()}, {An<Values>()}, {An<Out>()}) || \
                   MR_DETAIL_FUNCTION(NAME),                                       \
               "call it reduce(), in an mr::Job<Key, Value>")
#define MR_DETAIL_NO_COMBINE(NAME)                                                   \
  MR_DETAIL_NO(kHasCombine<T>, #NAME "()",                                           \
               MR_DETAIL_CALL(NAME, {An<Group>()}, {An<Values>()}, {An<Emit>()}) ||  \
                   MR_DETAIL_CALL(NAME, {An<Group>()}, {An<Values>()}, {An<Out>()}), \
               "write `void combine(Group group, Values& values, Emit& emit)`")
#define MR_DETAIL_NO_PARTITION(NAME)                                       \
  MR_DETAIL_NO(kHasPartition<T>, #NAME "()",                               \
               MR_DETAIL_CALL(NAME, {An<Key>()}, {1u}) ||                  \
                   MR_DETAIL_CALL(NAME, {An<Key>()}, {An<Value>()}, {1u}), \
               "write `uint32_t partition(const Key& key, uint32_t count)`")
// OR_BARE: warn even if NAME takes no arguments, because no helper would have that name.
#define MR_DETAIL_NO_SETUP(NAME, OR_BARE)                                                 \
  MR_DETAIL_NO(kHasSetup<T>, #NAME "()",                                                  \
               MR_DETAIL_CALL(NAME, {An<Task>()}) || ((OR_BARE) && MR_DETAIL_CALL(NAME)), \
               "write `void setup(Task& task)`")
#define MR_DETAIL_NO_FINISH(NAME, OR_BARE)                                                        \
  MR_DETAIL_NO(kHasFinish<T>, #NAME "()",                                                         \
               MR_DETAIL_CALL(NAME, {An<Out>()}) || MR_DETAIL_CALL(NAME, {An<Emit>()}) ||         \
                   MR_DETAIL_CALL(NAME, {An<Task>()}) || ((OR_BARE) && MR_DETAIL_CALL(NAME)),     \
               "write `void finish(Emit& emit)` (after the last map) or `void finish(Out& out)` " \
               "(after the last reduce)")
// NOLINTBEGIN(bugprone-macro-parentheses): these arguments are templates
#define MR_DETAIL_NO_JOIN(NAME, HAS_RIGHT_ONE, RIGHT_NAME)                          \
  MR_DETAIL_NO(!kJoin<T> || HAS_RIGHT_ONE<T>, #NAME "()", MR_DETAIL_FUNCTION(NAME), \
               "call it " RIGHT_NAME)
#define MR_DETAIL_NO_TYPE(NAME, RIGHT_NAME, IS_SUCH_A_TYPE)      \
  MR_DETAIL_NO(                                                  \
      requires { typename T::RIGHT_NAME; }, "`using " #NAME "`", \
      requires { requires IS_SUCH_A_TYPE<typename T::NAME>; }, "call it `using " #RIGHT_NAME "`")
// Before `::`, only types are looked up, so a helper function may have the same name.
#define MR_DETAIL_PUBLIC_TYPE(NAME)                                 \
  MR_DETAIL_WARN_IF(                                                \
      !requires { typename OptionalMemberProbe<T>::NAME::type; } && \
          !requires { typename T::NAME; },                          \
      "the job's `using " #NAME                                     \
      "` is ignored by Millrace: make it public. If it is a helper, rename it")
#define MR_DETAIL_PUBLIC_CONSTANT(NAME)                                      \
  MR_DETAIL_WARN_IF(                                                         \
      !requires { OptionalMemberProbe<T>::NAME; } && !requires { T::NAME; }, \
      "the job's " #NAME " is ignored by Millrace: make it public")
// NOLINTEND(bugprone-macro-parentheses)

// Instantiating this function runs the checks. check.hpp diagnoses types that are not jobs.
template <class T>
constexpr bool WarnOfIgnoredMembers() {
  return true;
}
template <class T>
  requires(std::is_base_of_v<JobBase, T> && !std::is_final_v<T>)
constexpr bool WarnOfIgnoredMembers() {
  constexpr Problem kProblem = CheckJob<T>();
  using Key = typename ArgumentsOf<T>::Key;
  using Value = typename ArgumentsOf<T>::Value;
  using Group = typename ArgumentsOf<T>::Group;
  using Values = typename ArgumentsOf<T>::Values;
  using Emit = typename ArgumentsOf<T>::Emit;

  MR_DETAIL_NO_MAP(Map);
  MR_DETAIL_NO_MAP(mapper);
  MR_DETAIL_NO_MAP(flatMap);
  MR_DETAIL_NO_MAP(flat_map);
  MR_DETAIL_NO_MAP(process);

  MR_DETAIL_NO_REDUCE(Reduce);
  MR_DETAIL_NO_REDUCE(reducer);
  MR_DETAIL_NO_REDUCE(Reducer);
  MR_DETAIL_NO_REDUCE(reduceByKey);
  MR_DETAIL_NO_REDUCE(reduce_by_key);

  MR_DETAIL_NO_COMBINE(Combine);
  MR_DETAIL_NO_COMBINE(combiner);
  MR_DETAIL_NO_COMBINE(Combiner);

  MR_DETAIL_NO_PARTITION(Partition);
  MR_DETAIL_NO_PARTITION(partitioner);
  MR_DETAIL_NO_PARTITION(getPartition);
  MR_DETAIL_NO_PARTITION(get_partition);

  MR_DETAIL_NO_SETUP(Setup, true);
  MR_DETAIL_NO_SETUP(SetUp, true);
  MR_DETAIL_NO_SETUP(setUp, true);
  MR_DETAIL_NO_SETUP(set_up, true);
  MR_DETAIL_NO_SETUP(mapper_init, true);
  MR_DETAIL_NO_SETUP(reducer_init, true);
  MR_DETAIL_NO_SETUP(start_bundle, true);
  MR_DETAIL_NO_SETUP(startBundle, true);
  MR_DETAIL_NO_SETUP(configure, false);
  MR_DETAIL_NO_SETUP(init, false);
  MR_DETAIL_NO_SETUP(initialize, false);

  MR_DETAIL_NO_FINISH(mapper_final, true);
  MR_DETAIL_NO_FINISH(reducer_final, true);
  MR_DETAIL_NO_FINISH(finish_bundle, true);
  MR_DETAIL_NO_FINISH(finishBundle, true);
  MR_DETAIL_NO_FINISH(Finish, false);
  MR_DETAIL_NO_FINISH(cleanup, false);
  MR_DETAIL_NO_FINISH(Cleanup, false);
  MR_DETAIL_NO_FINISH(clean_up, false);
  MR_DETAIL_NO_FINISH(close, false);
  MR_DETAIL_NO_FINISH(teardown, false);
  MR_DETAIL_NO_FINISH(finalize, false);

  MR_DETAIL_NO_JOIN(leftOnly, kHasLeftOnly, "left_only()");
  MR_DETAIL_NO_JOIN(left_outer, kHasLeftOnly, "left_only()");
  MR_DETAIL_NO_JOIN(rightOnly, kHasRightOnly, "right_only()");
  MR_DETAIL_NO_JOIN(right_outer, kHasRightOnly, "right_only()");
  MR_DETAIL_NO_JOIN(keepLeft, kHasKeepLeft, "keep_left()");
  MR_DETAIL_NO_JOIN(filter_left, kHasKeepLeft, "keep_left()");
  MR_DETAIL_NO_JOIN(keepRight, kHasKeepRight, "keep_right()");
  MR_DETAIL_NO_JOIN(filter_right, kHasKeepRight, "keep_right()");

  MR_DETAIL_NO_TYPE(input, Input, kInputKnown);
  MR_DETAIL_NO_TYPE(InputFormat, Input, kInputKnown);
  MR_DETAIL_NO_TYPE(output, Output, OtherOutput);
  MR_DETAIL_NO_TYPE(OutputFormat, Output, OtherOutput);
  MR_DETAIL_NO_TYPE(Partitioner, Partition, OtherPartition);
  MR_DETAIL_NO(kHasReduce<T> || UsesReduce<T>, "`using Reducer`", UsesReducer<T>,
               "call it `using Reduce`, in an mr::Job<Key, Value>");
  MR_DETAIL_NO(kHasCombine<T> || UsesCombine<T>, "`using Combiner`", UsesCombiner<T>,
               "call it `using Combine`");

  MR_DETAIL_PUBLIC_TYPE(Input);
  MR_DETAIL_PUBLIC_TYPE(Output);
  MR_DETAIL_PUBLIC_TYPE(Combine);
  MR_DETAIL_PUBLIC_TYPE(Partition);
  MR_DETAIL_PUBLIC_CONSTANT(kAnyOrder);
  MR_DETAIL_PUBLIC_CONSTANT(kAnyPlan);
  MR_DETAIL_PUBLIC_CONSTANT(kExactOffsets);
  MR_DETAIL_PUBLIC_CONSTANT(kHelp);

  using Sink = std::conditional_t<kMapOnly<T>, Out, Emit>;
  MR_DETAIL_WARN_IF(
      !kHasRow<T> && MR_DETAIL_CALL(map, {An<const char*>(), 1u}, {An<Sink>()}) &&
          MR_DETAIL_CALL(map, {An<Record>()}, {An<Sink>()}),
      "the job has a map() for mr::View, so its map() for mr::Record is ignored: rename one");
  MR_DETAIL_WARN_IF(
      kMapOnly<T> && (UsesCombine<T> || UsesPartition<T>),
      "an mr::MapOnly job neither combines nor sorts, so its `using Combine` or `using "
      "Partition` is ignored: derive from mr::Job<Key, Value>");
  MR_DETAIL_WARN_IF(kHasPartition<T> && UsesPartition<T>,
                    "the job has both partition() and `using Partition`: keep one");

  MR_DETAIL_WARN_IF(MapReturnsOutput<T>,
                    "what map() returns is ignored: make it void, and call emit(key, value), or "
                    "write to `out` in an mr::MapOnly job");
  MR_DETAIL_WARN_IF(ReduceReturnsOutput<T>,
                    "what reduce() returns is ignored: make it void, and call out.kv(key, value)");
  MR_DETAIL_WARN_IF(CombineReturnsOutput<T>,
                    "what combine() returns is ignored: make it void, and call emit(key, value)");
  MR_DETAIL_WARN_IF(FinishOrJoinReturnsOutput<T>,
                    "what finish() or a join returns is ignored: make it void, and emit or write");
  MR_DETAIL_WARN_IF(FoldsIntoCopy<T> || StepReturnsOutput<T>,
                    "step() must change its first parameter, and what it returns is ignored: write "
                    "`static void step(Value& sum, const Value& next)`");
  MR_DETAIL_WARN_IF(NarrowsValue<T>,
                    "the second parameter of step() cannot hold every value: use the job's Value");
  MR_DETAIL_WARN_IF(NarrowsGroup<T>,
                    "the first parameter of reduce(), combine() or the function of Then or "
                    "TopGroups cannot hold every key: declare it as `const Group&`");
  return true;
}

#undef MR_DETAIL_WARN
#undef MR_DETAIL_WARN_IF
#undef MR_DETAIL_NO
#undef MR_DETAIL_FUNCTION
#undef MR_DETAIL_CALL
#undef MR_DETAIL_NO_MAP
#undef MR_DETAIL_NO_REDUCE
#undef MR_DETAIL_NO_COMBINE
#undef MR_DETAIL_NO_PARTITION
#undef MR_DETAIL_NO_SETUP
#undef MR_DETAIL_NO_FINISH
#undef MR_DETAIL_NO_JOIN
#undef MR_DETAIL_NO_TYPE
#undef MR_DETAIL_PUBLIC_TYPE
#undef MR_DETAIL_PUBLIC_CONSTANT

}  // namespace mr::detail

#pragma GCC diagnostic pop

// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a type
#define MR_DETAIL_CHECK_SLIPS(T) static_assert(::mr::detail::WarnOfIgnoredMembers<T>())
