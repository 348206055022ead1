#!/usr/bin/env bash
# What the guide for authors of plugins promises, with real programs.
# shellcheck disable=SC2016  # awk expands
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# The pipeline that repeats a job until a counter is 0.
case_rounds() {
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  guide_block pipelines.md groups.cpp
  guide_block pipelines.md groups.toml
  c++ -std=c++20 -shared -fPIC -I"$source_dir/apps/sdk/include" -I"$build_dir/sdk" groups.cpp -o groups.so
  # A path of three nodes, one of two, and a node alone.
  printf 'a\ta\tb\nb\tb\ta c\nc\tc\tb\nd\td\te\ne\te\td\nf\tf\t\n' >graph.tsv
  expect 0 mr make --local groups.toml graph.tsv -o groups
  says '"changed": *1\b' groups/_work/groups/round-2/_SUCCESS
  same <(find groups/_work/groups -maxdepth 1 -name 'round-*' -printf '%f\n' | sort) <(printf 'round-2\nround-3\n')
  same <(sorted_parts groups | cut -f 1,2) <(printf 'a\ta\nb\ta\nc\ta\nd\td\ne\td\nf\tf\n')
}

# A group spills, and is not skipped as a bad record if the spill fails.
case_spilled_quantiles() {
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  cat >ranks.cpp <<'CPP'
#include <sys/resource.h>
#include <mr/mr.hpp>
#include <mr/statistics.hpp>
struct Ranks : mr::Job<mr::View, int32_t> {
  mr::Param<bool> full{"full", "make large writes fail, as on a full disk"};
  void setup(mr::Task& task) {
    const rlimit limit{500000, 500000};
    if (*full && !task.is_map) setrlimit(RLIMIT_FSIZE, &limit);
  }
  void map(View, Emit& emit) {
    for (int i = 0; i < 200002; ++i) emit("all", i * 7 % 100001);
  }
  using Reduce = mr::Aggregates<mr::Median, mr::Quantile<99, 100>, mr::CountDistinct>;
};
MR_JOB(Ranks);
CPP
  c++ -std=c++20 -shared -fPIC -I"$source_dir/apps/sdk/include" -I"$build_dir/sdk" ranks.cpp -o ranks.so
  expect 0 mr run --local=1 ranks.so range://1 --task-memory 8Mi -P full=false -o out
  same <(sorted_parts out) <(printf 'all\t50000\t99000\t100001\n')
  expect 1 mr run --local=1 ranks.so range://1 --task-memory 8Mi -P full=true --skip-bad-records 9 -o failed
  says 'cannot write a spill file' <(cat out.txt err.txt)
}

# Folding is deferred, so its failure must not be blamed on the map's current record.
case_failing_fold() {
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  cat >fold.cpp <<'CPP'
#include <mr/mr.hpp>
using namespace mr;  // must not hide the plugin's own names
struct Median {};
Median median;
struct utf8_words {};
utf8_words own_words;
struct Picky {
  static void step(int64_t& sum, int64_t value) {
    if (value == -1) throw mr::Fatal("a negative value");
    if (value == -2) std::abort();
    sum += value;
  }
};
struct Sums : mr::Job<mr::View, int64_t> {
  void map(View line, Emit& emit) { emit(line.substr(0, 3), mr::to<int64_t>(line.substr(4))); }
  using Reduce = Picky;
};
MR_JOB(Sums);
CPP
  c++ -std=c++20 -shared -fPIC -I"$source_dir/apps/sdk/include" -I"$build_dir/sdk" fold.cpp -o fold.so
  printf 'tea %s\n' 10 -1 5 >throws.txt
  expect 1 mr run --local fold.so throws.txt -o thrown --split-size 64Mi
  says 'a negative value'
  { printf 'tea %s\n' 10 -2 5 && printf 'rum %s\n' {1..500}; } >crashes.txt
  expect 1 mr run --local fold.so crashes.txt -o crashed --split-size 64Mi --skip-bad-records 5
  says 'SIGABRT.* in combine\(\)'
  says '^  key +"?tea"?$'
}

case_pipeline() {
  guide_block pipelines.md top.toml
  guide_block pipelines.md top.sh
  mkdir books
  echo 'The the the the b b b c c d' >books/one.txt
  PATH=$bin:$PATH expect 0 bash -e top.sh
  same <(cat top/part-*) <(printf '4\tthe\n3\tb\n2\tc\n')

  # A mistake in the last stage stops the first one, too.
  sed 's/{ k =/{ kk =/' top.toml >wrong.toml
  expect 6 mr make --local wrong.toml books -o wrong
  says "wrong.toml:12: stage top: parameter 'kk' is not one of TopK's \(k\)"
  sed 's/"@input"/"@input", "@top"/' top.toml >wrong.toml
  expect 6 mr make --local wrong.toml books -o wrong
  says 'wrong.toml:11: stage top: the references form a cycle: count → top → count'
  sed 's/"topk"/"topk:Top"/' top.toml >wrong.toml
  expect 6 mr make --local wrong.toml books -o wrong
  says "wrong.toml:10: stage top: .* has no job 'Top'"
  [[ ! -e wrong ]] || fail 'a stage has started'
}

case_named_inputs() {
  mkdir -p books logs/2026/01
  echo tea | tee notes.txt books/one.txt logs/unmatched.txt | gzip >logs/2026/01/app.gz
  guide_block reading.md inputs.sh
  PATH=$bin:$PATH expect 0 bash -e inputs.sh
  same <(sorted_parts words) <(printf 'tea\t3\n')
}

case_spreadsheet() {
  ! grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || skip 'the plugin would need the sanitizer too'
  guide_block tables.md prices.cpp
  guide_block tables.md export.sh
  c++ -std=c++20 -shared -fPIC -I"$source_dir/apps/sdk/include" -I"$build_dir/sdk" prices.cpp -o prices.so
  PATH=$bin:$PATH expect 0 bash -e export.sh
  same <(sorted_parts january) <(printf 'tea\t1.5\n')
}

case_declared_side_files() {
  local shops=$plugins/shops.so
  printf 'product,shop,price\ntea,A,2.5\ntea,B,2\nmilk,A,1\ntea,C,3\n' >table.csv
  echo B >closed.txt
  expect 0 mr describe "$shops"
  says '-f closed=PATH +\(required\) +shops to leave out' out.txt
  says '-f more=PATH +\(optional\)' out.txt
  expect 6 mr run --local=2 "$shops" table.csv -o out
  says 'Shops needs the side file closed \(shops to leave out\); give it with -f closed=PATH\. +\[MR0312\]'
  expect 6 mr run --local=2 "$shops" table.csv -o out -f close=closed.txt
  says "side file 'close' is not one of Shops's \(closed, more\)\. Did you mean closed\?"
  [[ ! -e out ]] || fail 'the job has started'

  expect 0 mr run --local=2 "$shops" table.csv -o out -f closed=closed.txt
  printf '%s\n' '{"product":"milk","prices":{"A":1}}' '{"product":"tea","prices":{"A":2.5,"C":3}}' >expected
  same <(sorted_parts out) expected
  # Each split knows the names of the columns.
  expect 0 mr run --local=2 "$shops" table.csv -o cut -f closed=closed.txt --input-format lines --split-size 8
  same <(sorted_parts cut) expected
}

case_commands() {
  export PATH=$bin:$PATH
  mkdir books
  head -500 "$data/kjv/01-pentateuch.txt" >books/one.txt
  head -500 "$data/kjv/11-gospels.txt" >books/two.txt
  guide_block streaming.md words.sh
  expect 0 bash -e words.sh
  same out.txt <(cat books/* | tr -cs A-Za-z '\n' | sort | uniq -c | sort -rn | head -3)
  printf 'a 1\nb 5\na 2\n' >access.log
  guide_block streaming.md sizes.sh
  expect 0 bash -e sizes.sh
  same <(sorted_parts sizes) <(printf 'a\t3\nb\t5\n')
}

case_commands_of_hadoop() {
  export PATH=$bin:$PATH
  mkdir books
  printf 'a b a\n' >books/one.txt
  # shellcheck disable=SC2016  # awk expands
  printf '#!/usr/bin/awk -f\n{ n[$1] += $2 }\nEND { for (w in n) print w "\\t" n[w] }\n' >sum.py
  chmod +x sum.py
  guide_block streaming.md hadoop.sh
  expect 0 bash -e hadoop.sh
  same <(sorted_parts counts) <(printf 'a\t2\nb\t1\n')
}

run_cases
