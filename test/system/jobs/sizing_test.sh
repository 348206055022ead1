#!/usr/bin/env bash
# The numbers of tasks that jobs get without --split-size and -r, and the order of their tasks.
# shellcheck disable=SC2119  # the coordinator needs no options
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# text FILE SIZE: a file that begins with text. The rest is a hole, so only plan jobs with it.
text() {
  head -c 100000 "$data/kjv/01-pentateuch.txt" >"$1"
  truncate --size "$2" "$1"
}
# plan MAPS REDUCES ARGUMENT…: mrsubmit must plan these numbers of tasks.
plan() {
  expect 0 mr "${@:3}" --dry-run
  says "^plan for .*: $1 map tasks?, $2 reduce tasks?," out.txt
}
copy=(stream --map cat --reduce cat)
nothing_was_assumed() { ! grep 'planned for' err.txt || fail 'the number of slots is known'; }
workers_are() { [[ $(mr workers | grep -c alive) == "$1" ]]; }

case_cluster() {
  text small 60M
  text large 1T
  start_coordinator
  plan 16384 1071 "${copy[@]}" large -o out
  says 'no worker is available yet, so the job is planned for 64 slots; --expect-slots N'
  plan 16384 1024 "${copy[@]}" large -o out --expect-slots 32
  says '^  maps     64 MiB each, the largest default$' out.txt
  says '^  reduces  1.0 TiB of map output expected \(1.0 times the input, assumed\), 1 GiB each, 32 waves of 32$' out.txt
  nothing_was_assumed
  plan 16384 128 "${copy[@]}" large -o out --expect-slots 32 --combine cat
  plan 4096 128 run wordcount large -o out --expect-slots 32
  plan 16384 256 run wordcount large -o out --expect-slots 32 --combiner off --part-size 4Gi

  start_worker w1 --slots 4
  start_worker w2 --slots 4
  wait_for 20 'both workers have registered' workers_are 2
  plan 24 3 "${copy[@]}" small -o out
  nothing_was_assumed
  plan 2 5 "${copy[@]}" small -o out --split-size 30Mi -r 5
  plan 2 1 stream -input small -output out -mapper cat -reducer cat
  expect 0 mr --json "${copy[@]}" small -o out --dry-run
  says '"maps_reason": ?"2.5 MiB each, 3 per slot for 8 slots"' out.txt
  expect 0 mr drain w2
  plan 12 3 "${copy[@]}" small -o out
}

case_sizes_that_the_plan_does_not_keep() {
  maps() {
    expect 0 mr "${copy[@]}" --local=1 -o out --dry-run "${@:2}"
    says "^  maps     $1\$" out.txt
  }
  seq 30000 >in
  gzip -k in
  maps '3 lines each, as given' in --split-lines 3
  maps '1 line each was asked for, but tasks get up to 4, to limit their number' in --split-lines 1
  maps '1 line each was asked for, but tasks get up to 3, to limit their number' range://0:30000 --split-lines 1
  maps '9 lines each was asked for, but 1 file cannot be split' in.gz --split-lines 9
  maps '1 line each was asked for, but the plan has 1 task for 2 files, to stay within --max-splits' \
    in range://0:9 --split-lines 1 --max-splits 1
  maps '1 KiB each was asked for, but the average task gets .* KiB' in.gz --split-size 1Ki
  sed 's/.*/{"n":"&"}/' in >in.jsonl
  expect 0 mr --json "${copy[@]}" --local=1 in.jsonl --columns n -o out --dry-run --split-lines 1
  says '"maps_reason": ?"1 [a-z]* each was asked for, but tasks get up to [34],' out.txt
}

case_refusals() {
  echo word >in
  expect 2 mr run --local wordcount in -o out --part-size 1023Ki
  says "part-size: '1023Ki' is too small; the minimum is 1Mi"
  expect 2 mr run --local wordcount in -o out --expect-slots 0
  says "expect-slots: '0' is not a number from 1 to 10000000"
}

case_compression_is_found_by_content() {
  seq 1 600000 | gzip -1 >in
  plan 1 6 "${copy[@]}" --local=2 in -o out --part-size 1Mi
  says '\(4.0 times the input, assumed\)' out.txt
}

# The map output is ten times as large as the input.
case_factor_of_an_earlier_run() {
  # shellcheck disable=SC2016  # awk expands
  local job=(--local=2 --part-size 1Mi in) grow=(stream --reduce 'wc -l' --map 'awk "{ for (i = 0; i < 10; ++i) print i \$0 }"')
  seq -f '%0999g' 1 550 >in
  expect 0 mr "${grow[@]}" "${job[@]}" -o out
  says '2 map, 2 reduce tasks'
  plan 2 6 "${grow[@]}" "${job[@]}" -o out --overwrite
  says '\(10.[0-9] times the input, as in L1\)' out.txt
  plan 2 2 "${copy[@]}" "${job[@]}" -o out --overwrite
  says 'assumed' out.txt

  plan 2 2 run --local=2 --like L1 -o other
  plan 2 6 run --local=2 --like L1 -o other -r auto
  says 'as in L1\), 1 MiB each' out.txt

  sed -i 's/"map_input_bytes": 550000/"map_input_bytes": 55000/' out/_SUCCESS
  plan 2 2 "${grow[@]}" "${job[@]}" -o out --overwrite
  says 'assumed' out.txt
}

# The first stage shrinks its input, and the second stage is sized with the same factor.
case_factor_of_the_previous_stage() {
  awk 'BEGIN { for (i = 0; i < 2500; ++i) { w = i; gsub(/./, "&&", w); print w } }' | tr 0-9 a-j |
    sed "s/\$/$(printf '%01000d' 0 | tr 0 z)/" >words
  cat words words words words >in
  expect 0 mr run --local=1 wordcount in -o out --split-size 1Gi --part-size 1Mi -r 1 --then wordcount
  says '"reduce_tasks": 2,' out/_SUCCESS
}

case_like_copies_the_numbers() {
  seq -f '%0999g' 1 3500 >in
  start_coordinator
  start_worker w1
  expect 0 mr "${copy[@]}" in -o out --expect-slots 8 --part-size 1Mi
  says '4 map, 4 reduce tasks'
  plan 4 4 run --like j1 -o other
  plan 3 4 run --like j1 -o other --split-size auto
}

case_largest_first() {
  seq 1 100 | gzip >a.gz
  seq 1 10000 | gzip >b.gz
  seq 1 1000 | gzip >c.gz
  expect 0 mr stream --local=1 a.gz b.gz c.gz -o out --split-size 1 -r 3 --reduce "echo \$MR_PARTITION \$(wc -l) >>$work/reduces" \
    --map "wc -l | tee -a $work/maps | xargs seq | sed 's/.*/key&/; s/key.*[1-9]\$/heavy/'"
  same maps <(printf '10000\n1000\n100\n')
  same reduces <(sort -k2,2nr reduces)
  [[ $(head -1 reduces) != '0 '* ]] || fail "the largest partition is the first, so its place proves nothing"
}

case_large_partitions_are_found() {
  seq -f '%0999g' 1 5800 >in
  expect 0 mr stream --local=2 in -o out --map cat --reduce 'wc -l' -r 1 --part-size 1Mi
  says 'the partitions have 5.[0-9] MiB on average, and --part-size is 1.0 MiB'
  says '--reducers 6, unless'
  says 'MR2008'
}

run_cases
