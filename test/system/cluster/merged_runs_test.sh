#!/usr/bin/env bash
# Workers merge map outputs with small segments. Results, recovery, --resume and replay are the same
# as without that.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

text=$data/kjv/04-job.txt
per_file=(--split-size 1Mi --task-per-split)

# make_input COUNT: so many files, each with words for every reduce.
make_input() {
  mkdir in
  local i
  for ((i = 0; i < $1; i++)); do head -n 150 "$text" >"in/$((100 + i))"; done
}
merged_outputs() { find "$work/scratch-$1/map" -name '*.run' -links +1; }
has_merged() { (($(merged_outputs "$1" | wc -l) >= $2)) && ! compgen -G "$work/scratch-$1/map/*/*.merging"; }

# Starts a job of 8 maps on one slot. It waits in its first reduce, with all outputs in one file.
start_merged() {
  start_coordinator
  start_worker a
  make_input 8
  mkdir gates
  expect 0 mr run --detach "$plugins/gated.so" in -o out -r 32 "${per_file[@]}" --backup off \
    --job-dir "$work/gates" -P gates=reduce
  job=$(cat out.txt)
  wait_for 60 'a reduce runs' compgen -G 'gates/reduce-*'
  wait_for 30 'the outputs are merged' has_merged a 8
}

# All maps have to run again, but a reduce must not fail once for each lost map.
finish_after_loss() {
  touch gates/open-reduce
  expect 0 mr wait "$job"
  clean_output out
  same <(sorted_parts out) <(wordcount_oracle in/*)
  [[ $(find gates -name 'map-*' | wc -l) == 16 ]] || fail "not every map ran twice: $(ls gates)"
  local retries
  retries=$(find gates -name 'reduce-*' | sed 's/.*\.\([0-9]*\)@.*/\1/' | awk '{ sum += $1 } END { print sum }')
  ((retries < 5)) || fail "reduces were repeated $retries times: $(ls gates)"
  wait_for 20 'the merged runs are removed' bash -c "! find '$work/scratch-a/map' -type f | grep ."
  stop_cluster
}

case_damaged_merged_run() {
  local job file
  start_merged
  file=$(merged_outputs a | sed -n 1p)
  dd if=/dev/zero of="$file" bs=$(($(wc -c <"$file") / 2)) count=1 conv=notrunc status=none
  finish_after_loss
}

case_lost_merged_run() {
  local job
  start_merged
  merged_outputs a | xargs rm
  finish_after_loss
}

# The values of a key arrive in the order of their maps, whichever worker has merged them.
case_order_of_values() {
  start_coordinator
  start_worker a
  start_worker b --map-memory off
  mkdir in
  local i
  for ((i = 100; i < 250; i++)); do seq -f $'k%03g\t'"$i" 100 >"in/$i"; done
  expect 0 mr stream in -o merged -r 40 --task-per-split --map cat --reduce cat
  expect 0 mr stream in -o plain -r 1 --task-per-split --map cat --reduce cat
  same <(sort -s -k1,1 merged/part-*) <(sort -s -k1,1 plain/part-*)
  stop_cluster
}

case_resume_takes_over_merged_outputs() {
  start_coordinator
  start_worker a
  make_input 70
  echo boom >in/last  # the smallest file runs last
  expect 0 mr run --detach "$plugins/mendable.so" in -o out -r 70 "${per_file[@]}" --max-attempts 1 \
    --on-failure pause
  wait_for 60 'the job is paused' bash -c "'$bin/mrsubmit' ls --state paused | grep -q '^j1 '"
  wait_for 30 'outputs are merged' has_merged a 64
  expect 0 mr kill j1
  expect 3 mr wait j1
  expect 0 mr run --like j1 --resume "$plugins/mendable_fixed.so" -o out
  says 'reused +(6[4-9]|70) of them'
  same <(sorted_parts out) <(wordcount_oracle in/*)
  stop_cluster
}

case_replay_of_a_local_reduce() {
  make_input 70
  echo boom >in/last
  expect 1 mr run --local=1 "$plugins/failing.so" in -o out -r 32 "${per_file[@]}" --max-attempts 1 \
    -P how=throw -P where=reduce
  local partition failed=0
  for ((partition = 0; partition < 32; partition++)); do
    mr replay "last-r$partition" >replay.txt 2>&1 && continue
    says boom replay.txt
    failed=$((failed + 1))
  done
  ((failed == 1)) || fail "$failed replays have failed"
}

# If a reduce read the whole index of each output, this job would read 500 MB.
case_reads_do_not_grow_with_the_reduces() {
  [[ -r /proc/$BASHPID/io ]] || skip 'needs /proc/PID/io'
  expect 0 mr gen tera in --size 2000000 --parts 1
  local shell=$BASHPID before after
  before=$(awk '$1 == "rchar:" { print $2 }' "/proc/$shell/io")
  expect 0 mr run --local=2 "$plugins/terasort.so" in -o out -r 400 --split-size 20000
  after=$(awk '$1 == "rchar:" { print $2 }' "/proc/$shell/io")
  ((after - before < 100000000)) || fail "the job has read $((after - before)) bytes"
  expect 0 mr verify out --sorted --against in
}

run_cases
