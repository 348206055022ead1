#!/usr/bin/env bash
# The SDK with the oldest compilers that the guide allows. scripts/setup --full installs them.
full=${MR_FULL:-}  # lib.sh unsets it
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

gcc_11=(g++-11)
clang_with_libcxx=(clang++ -stdlib=libc++)
flags=(-std=c++20 -Wall -Werror -I"$source_dir/apps/sdk/include" -I"$build_dir/sdk")

needs_compiler() {
  echo '#include <string>' | "$@" -x c++ -shared -fPIC -o /dev/null - 2>/dev/null ||
    skip "there is no $*; on Debian 12, scripts/setup --full installs it"
}

# builds_a_plugin LIBRARY COMPILER…: the plugin uses what standard libraries implement differently.
builds_a_plugin() {
  local library=$1
  shift
  needs_compiler "$@"
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  cat >prices.cpp <<'END'
#include <mr/mr.hpp>
struct PriceRow {
  mr::View product;
  double price;
  MR_COLUMNS(product, price)
};
struct Lowest : mr::Job<mr::View, double> {
  using Input = mr::Rows<PriceRow>;
  mr::Param<mr::Size> limit{"limit", "ignore higher prices"};
  void map(const PriceRow& row, Emit& emit) {
    if (mr::Desc<mr::View>{row.product} < mr::Desc<mr::View>{"z"}) throw mr::BadRecord("after z");
    if (row.price <= static_cast<double>(limit->bytes)) emit(row.product, row.price);
  }
  using Reduce = mr::Min;
};
MR_JOB(Lowest);
END
  expect 0 "$@" "${flags[@]}" -O1 -shared -fPIC prices.cpp -o prices.so
  expect 0 mr describe prices.so --json
  says "\"stdlib\": *\"$library" out.txt
  printf '%s\n' 'Product,price' tea,2.5 tea,+225e-2 dust,5e-324 gold,1501 silver,1500.0 >a.csv
  echo '{"product": "milk", "price": 0.1}' >b.jsonl
  expect 0 mr run --local prices.so a.csv b.jsonl -P limit=1.5k -o out
  same <(sorted_parts out) <(printf '%s\t%s\n' dust 5e-324 milk 0.1 silver 1500 tea 2.25)
  # Exceptions must work with the plugin's library inside a task that uses another one.
  printf '%s\n' product,price zinc,1 >c.csv
  expect 1 mr run --local prices.so c.csv -P limit=1k --max-attempts 1 -o failed
  says 'after z' <(cat out.txt err.txt)
}
case_gcc_11() { builds_a_plugin 'libstdc\+\+' "${gcc_11[@]}"; }
case_clang_with_libcxx() { builds_a_plugin 'libc\+\+' "${clang_with_libcxx[@]}"; }

# -Og inlines less than any other level but -O0.
case_target_attribute() {
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  printf '%s\n' 'tea 2' 'milk 1' 'tea 3' >in.txt
  for level in g 1; do
    expect 0 g++ "${flags[@]}" "-O$level" -shared -fPIC "$source_dir/test/plugins/target_attribute.cpp" -o totals.so
    expect 0 mr run --local=1 totals.so in.txt -o "out$level"
    same <(sorted_parts "out$level") <(printf '%s\n' milk=1 tea=5)
  done
}

# ignores_fast_math COMPILER: the aggregates have the same results as without the option.
ignores_fast_math() {
  local level job input
  needs_compiler "$1"
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  awk 'BEGIN { for (i = 0; i < 3000; ++i) printf "k%d %.3f\n", rand() ^ 3 * 300, i % 2 * 1.8e9 + rand() }' >prices.txt
  {
    awk 'BEGIN { for (i = 0; i < 3000; ++i) print "w" i % 90, (rand() - 0.5) * 10 ^ int(rand() * 40 - 20) }'
    printf 'seconds %s\n' 1783468801 1783468802 1783468803
    printf 'tiny %s\n' 5e-324 1e-320 3e-310
    printf 'huge %s\n' 1.7e308 1.7e308 -1.7e308
    printf 'nan %s\n' 1 -nan 2 nan
    printf 'inf %s\n' 1 inf 2
    cat prices.txt
  } >reals.txt
  for level in 0 fast; do
    expect 0 "$1" "${flags[@]}" "-O$level" -shared -fPIC "$source_dir/test/plugins/all_aggregates.cpp" -o all.so
    for job in Sums Means Spreads Ranks Prices; do
      [[ $job == Prices ]] && input=prices.txt || input=reals.txt
      expect 0 mr run --local=1 "all.so:$job" "$input" -o "$job$level" -r 1 --split-size 20k
      cat "$job$level"/part-* >>"O$level.jsonl"
    done
  done
  says '"seconds","value":\[5350406406,1783468802,1783468801,1783468803,1\]' Ofast.jsonl
  same Ofast.jsonl O0.jsonl
}
case_fast_math_with_gcc() { ignores_fast_math g++; }
case_fast_math_with_clang() { ignores_fast_math clang++; }

# Most of the SDK is templates, which a compiler checks only where they are used.
compiles_the_templates() {
  local source
  [[ -n $full ]] || skip 'runs with scripts/test --full'
  needs_compiler "$@"
  (cd "$source_dir/apps/sdk/include" && printf '#include <%s>\n' mr/*.hpp) >headers.cpp
  for source in headers.cpp "$source_dir"/apps/templates/*/my_job_test.cpp "$source_dir"/apps/examples/*.cpp \
    "$source_dir"/test/unit/apps/aggregates_test.cc; do
    expect 0 "$@" "${flags[@]}" -I"$source_dir" -fsyntax-only "$source"
  done
}
case_templates_with_gcc_11() { compiles_the_templates "${gcc_11[@]}"; }
case_templates_with_clang_and_libcxx() { compiles_the_templates "${clang_with_libcxx[@]}"; }

run_cases
