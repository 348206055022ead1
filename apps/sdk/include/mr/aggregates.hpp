// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// mr::Aggregates: several aggregates in one named reduce. They skip nulls, as those of SQL do.
//
//   struct Traffic : mr::Job<mr::View, std::optional<int64_t>> {
//     void map(const Visit& visit, Emit& emit) { emit(visit.host, visit.bytes); }
//     using Reduce = mr::Aggregates<mr::Count, mr::Sum, mr::Max>;
//   };
//
// If the Value has parts, each aggregate except mr::Count reads the next part.
#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

#include <mr/detail/partials.hpp>
#include <mr/detail/top_groups.hpp>

namespace mr {

namespace detail {

// The parameters of a member function, after the group.
template <class Result, class J, class G, class... P>
std::tuple<std::remove_cvref_t<P>...>* ParametersOf(Result (J::*)(G, P...));
template <class Result, class J, class G, class... P>
std::tuple<std::remove_cvref_t<P>...>* ParametersOf(Result (J::*)(G, P...) const);

// Whether one of the parameters P is an integer that cannot hold every value of its argument.
template <class... Argument, class... P>
consteval bool Narrows(const std::tuple<P...>*) {
  if constexpr (sizeof...(P) == sizeof...(Argument)) {
    return (
        (std::is_integral_v<WithoutNull<P>> && !kHoldsAll<WithoutNull<P>, WithoutNull<Argument>>) ||
        ...);
  }
  return false;
}

template <std::size_t N>
struct WriteTopGroupsBeforeThen {
  static_assert(std::is_void_v<WriteTopGroupsBeforeThen>,
                "mr::Aggregates<…>: write TopGroups<N>::Then<&Job::f> in this order. To leave out "
                "groups first, return std::nullopt from rank in TopGroups<N, &Job::rank>");
};

template <class A, auto kMember>
struct AggregatesThen : A {
  static constexpr bool kMrCallsJob = true;
  template <class J>
  static void ReduceWith(J& job, const auto& group, auto& values, Out& out) {
    WriteResults(job, group, A::template ResultsOf<J>(group, values), out);
  }
  template <std::size_t N, auto kRank = nullptr>
  using TopGroups = WriteTopGroupsBeforeThen<N>;

 protected:
  template <class J>
  static void WriteResults(J& job, const auto& group, const auto& results, Out& out) {
    const auto call = [&](const auto&... result) {
      static_assert(
          std::is_invocable_v<decltype(kMember), J&, decltype(group), decltype(result)..., Out&>,
          "mr::Aggregates<…>::Then<&Job::f>: f must be a member function that takes the group, one "
          "result for each aggregate, and Out&. The result of an optional is optional");
      static_assert(std::is_void_v<decltype((job.*kMember)(group, result..., out))>,
                    "mr::Aggregates<…>::Then<&Job::f>: f must write to its Out&, and return void");
      static_assert(
          !Narrows<std::remove_cvref_t<decltype(result)>..., Out>(
              decltype(ParametersOf(kMember))()),
          "mr::Aggregates<…>::Then<&Job::f>: an integer parameter of f cannot hold its result. "
          "Counts are uint64_t, sums have 64 bits, and means and quantiles are double");
      (job.*kMember)(group, result..., out);
    };
    std::apply(call, results);
  }
};
template <class A, auto kMember>
inline constexpr bool kHasPartials<AggregatesThen<A, kMember>> = kHasPartials<A>;

// The adapter sends all groups to one reduce task, and keeps a Held<J> for it.
template <class A, std::size_t N, auto kRank>
struct AggregatesTop : A {
  static_assert(N > 0, "mr::Aggregates<…>::TopGroups<N>: N is how many groups to keep, at least 1");
  static constexpr bool kMrHoldsGroups = true;
  template <auto kMember>
  using Then = AggregatesTop<AggregatesThen<A, kMember>, N, kRank>;

  template <class J>
  class Held {
    using Group = typename J::Group;
    using Results = decltype(AggregatesTop::template ResultsOf<J>(
        std::declval<Group>(), std::declval<typename J::Values&>()));

   public:
    void Add([[maybe_unused]] J& job, const Group& group, typename J::Values& values) {
      const Results results = AggregatesTop::template ResultsOf<J>(group, values);
      if constexpr (std::is_null_pointer_v<decltype(kRank)>) {
        best_.Offer(results, group, results);
      } else {
        const auto rank =
            std::apply([&](const auto&... each) { return RankOf(job, group, each...); }, results);
        if constexpr (Optional<std::remove_const_t<decltype(rank)>>) {
          if (!rank) return;
        }
        best_.Offer(rank, group, results);
      }
    }
    void Write(J& job, Out& out) {
      best_.Each([&](const Group& group, const Results& results) {
        AggregatesTop::WriteResults(job, group, results, out);
      });
    }

   private:
    template <class... Result>
    static auto RankOf(J& job, const Group& group, const Result&... result) {
      static_assert(std::is_invocable_v<decltype(kRank), J&, const Group&, const Result&...>,
                    "mr::Aggregates<…>::TopGroups<N, &Job::rank>: rank must be a member function "
                    "that takes the group, and one result for each aggregate");
      static_assert(!Narrows<Result...>(decltype(ParametersOf(kRank))()),
                    "mr::Aggregates<…>::TopGroups<N, &Job::rank>: an integer parameter of rank "
                    "cannot hold its result. Counts are uint64_t, and sums have 64 bits");
      return (job.*kRank)(group, result...);
    }

    BestGroups<N, Group, Results> best_;
  };
};
template <class A, std::size_t N, auto kRank>
inline constexpr bool kHasPartials<AggregatesTop<A, N, kRank>> = kHasPartials<A>;

template <class J>
concept HoldsGroups = requires { J::Reduce::kMrHoldsGroups; } && (!requires { &J::reduce; });
// The groups that the reduce of job J retains for TopGroups, or an empty struct.
template <class J>
struct HeldGroupsOf {};
template <HoldsGroups J>
struct HeldGroupsOf<J> : J::Reduce::template Held<J> {};

}  // namespace detail

// Writes the group, and then the result of each aggregate R.
template <class... R>
struct Aggregates {
  static_assert(sizeof...(R) > 0, "mr::Aggregates needs at least one aggregate, such as mr::Sum");
  template <class V>
  using Partials = detail::Partials<V, std::index_sequence_for<R...>, R...>;
  // A reduce that writes nothing, but calls a member function of the job: f(group, results…, out).
  template <auto kMember>
  using Then = detail::AggregatesThen<Aggregates, kMember>;
  // Writes only the N groups of the whole job with the greatest results, or rank(group, results…).
  template <std::size_t N, auto kRank = nullptr>
  using TopGroups = detail::AggregatesTop<Aggregates, N, kRank>;

  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    WriteRow<J>(group, ResultsOf<J>(group, values), out);
  }
  template <detail::SendsPartials J>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    using P = Partials<typename J::Value>;
    Emit<typename J::Key, detail::Tagged<P>> partials(emit.sink());
    const auto add = [&](auto& total) { total.AddEncoded(values.encoded_value()); };
    constexpr std::size_t kFew = detail::kValuesPerPartial<P, typename J::Value>;
    detail::CombineInTotal<J, typename P::Total, kFew>(
        values, emit, add, [&](View key, auto& total) {
          total.pass(
              [&](const P& partial) { partials.with_encoded_key(key, std::pair(true, partial)); });
        });
  }

 protected:
  template <class J>
  static auto ResultsOf(const auto& group, auto& values) {
    using P = Partials<typename J::Value>;
    typename P::Total total;
    for (; !values.done(); values.advance()) {
      if constexpr (detail::SendsPartials<J>) {
        total.AddEncoded(values.encoded_value());
      } else {
        total.add(P::Of(values.value()));
      }
    }
    return total.results(group);
  }
  template <class J>
  static void WriteResults(J&, const auto& group, const auto& results, Out& out) {
    WriteRow<J>(group, results, out);
  }

 private:
  template <class J>
  static void WriteRow(const auto& group, const auto& results, Out& out) {
    if constexpr (sizeof...(R) == 1) {
      detail::Write<J>(out, group, std::get<0>(results));
    } else {
      detail::Write<J>(out, group, results);
    }
  }
};

}  // namespace mr
