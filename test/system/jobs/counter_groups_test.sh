#!/usr/bin/env bash
# Tests counters whose groups or names have dots, and tasks with many counters.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# count.sh counts each line of its input as GROUP,NAME,AMOUNT.
prepare() {
  printf '#!/bin/sh\nsed s/^/reporter:counter:/ >&2\n' >count.sh
  chmod +x count.sh
  mkdir in
  printf '%s\n' org.example.Stats,rows,1 a.b,c,1 user,logins,2 g,x.y,3 >in/first
  printf '%s\n' org.example.Stats,rows,4 a,b.c,10 user,g.n,5 g,n,6 >in/second
}

case_names_stay_unless_two_counters_share_one() {
  prepare
  expect 0 mr stream --local=1 in -o out --split-per-file --ship count.sh --map ./count.sh --reduce none
  expect 0 mr counters L1 --csv
  same <(grep -v '^mr\.[a-z_]*,' out.txt) <(printf '%s\n' counter,value '[a.b].c,1' a.b.c,10 g.n,11 g.x.y,3 \
    logins,2 org.example.Stats.rows,5)
  says '"user":\{"\[a\.b\]\.c":1,"a\.b\.c":10,"g\.n":11,"g\.x\.y":3,"logins":2,"org\.example\.Stats\.rows":5\}' \
    <(tr -d ' \n' <out/_SUCCESS)
  ! grep 'group\.' out/_SUCCESS || fail 'the receipt has marks'
  expect 0 mr counters L1 '[a.b].c' a.b.c --by-task --csv
  same <(cut -d, -f2- out.txt | sort) <(printf '%s\n' '[a.b].c,1' a.b.c,10 counter,value)
}

case_hadoop_prints_the_groups() {
  prepare
  export MR_DFS=$work MR_HADOOP_OPTIONS=--local=1 PATH=$bin:$PATH
  expect 0 "$source_dir/apps/streaming/hadoop/bin/hadoop" jar hadoop-streaming.jar -file count.sh \
    -input /in -output /out -mapper count.sh -reducer cat
  awk -F '\t' 'NF == 2 { group = $2 } NF == 3 && group != "Millrace" { print group " " $3 }' err.txt >counters.txt
  same counters.txt <(printf '%s\n' 'a b.c=10' 'a.b c=1' 'g n=6' 'g x.y=3' 'org.example.Stats rows=5' \
    'user g.n=5' 'user logins=2')
}

case_many_counters_fit_into_little_memory() {
  start_coordinator --active-memory 4Mi
  start_worker w1 --slots 2
  seq 150 >in
  seq -f 'reporter:counter:user,c%g,2' 900 >counters
  expect 0 mr stream in -o out --split-lines 1 --map "cat; cat $work/counters >&2" --reduce cat
  crash_coordinator
  revive_coordinator --active-memory 4Mi
  expect 0 mr counters j1 --csv
  same <(grep '^c[0-9]' out.txt | sort) <(seq -f 'c%g,300' 900 | sort)
  expect 0 mr counters j1 c900 --by-task --csv
  [[ $(grep -c ',c900,2$' out.txt) == 150 ]] || fail 'each map keeps its own counters'
}

run_cases
