#!/usr/bin/env bash
# Programs of release f1c42fbe and of this build in one cluster. MR_OLDER names the bin directory of
# that release. Without it, the release is built from git with MR_FULL, and otherwise the cases are skipped.
# shellcheck disable=SC2119,SC2154  # start_coordinator needs no options; start_worker sets $worker_NAME
older=${MR_OLDER:-} full_run=${MR_FULL:-}
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

release=f1c42fbe
built=$source_dir/build/tools/release-$release

build_release() {
  [[ ! -e $built/complete ]] || return 0
  mkdir -p "$built"
  # glog's package file needs a libunwind.h. With libc++ installed, Debian has only this one.
  local -x CMAKE_INCLUDE_PATH=/usr/include/libunwind
  git -C "$source_dir" archive "$release" | tar -x -C "$built" &&
    (cd "$built" && cmake --preset release && cmake --build build/release -j "$(nproc)" --target programs) >"$built/log" 2>&1 &&
    touch "$built/complete"
}

# start_job DIR: submits a job with the mrsubmit in DIR. Each run of its six maps adds a line to the file
# "runs". Its three reduces wait for the file "open".
start_job() {
  split -d -n l/6 "$data/kjv/14-revelation.txt" in-
  bin=$1 expect 0 mr stream --detach in-* -o out -r 3 --task-per-split --backup off \
    --map "echo >>$work/runs; tr -cs A-Za-z '\\n' | grep ." \
    --reduce "touch $work/reducing; until [ -e $work/open ]; do sleep 0.05; done; cat"
  job=$(cat out.txt)
  wait_for 30 'all maps are done' test -e reducing
}

job_succeeds() {
  touch open
  expect 0 mr wait --timeout 60s "$job"
  clean_output out
  same <(cat in-* | tr -cs A-Za-z '\n' | grep . | sort) <(sorted_parts out | tr -d '\t')
}
no_map_ran_again() { [[ $(wc -l <runs) == 6 ]] || fail "6 maps ran $(wc -l <runs) times"; }

# reduces_move_to DIR: w1 keeps its map outputs, and a worker of the programs in DIR runs the other reduces.
reduces_move_to() {
  rm reducing
  bin=$1 start_worker w2
  wait_for 30 'w2 has fetched from w1' test -e reducing
  job_succeeds
  no_map_ran_again
  stop_cluster
}

# The documented order: the coordinator first, and then the workers.
case_job_in_flight_survives_the_upgrade() {
  bin=$older start_coordinator
  bin=$older start_worker w1
  start_job "$older"
  crash_coordinator
  revive_coordinator
  reduces_move_to "$bin"
}

case_old_worker_fetches_from_a_new_one() {
  start_coordinator
  start_worker w1
  start_job "$older"
  reduces_move_to "$older"
}

case_new_programs_with_an_old_coordinator() {
  bin=$older start_coordinator
  start_worker w1
  expect 0 mr run wordcount "$data/kjv/04-job.txt" -o first -r 2
  start_job "$older"
  ! mr run wordcount in-00 -o second --copy-maps on --connect-timeout 1s 2>err.txt || fail 'the job ran'
  says '--copy-maps needs protocol 1\.2.*Upgrade all coordinators'
  reduces_move_to "$older"
}

is_listed() { grep -E "^ *$1 .*alive" <(mr workers); }

# An old worker cannot read copies, so none are made while it lives, and it can end the job.
case_new_worker_leaves_an_old_one_behind() {
  start_coordinator
  start_worker w1 --drain-timeout 1s
  start_job "$older"
  bin=$older start_worker w2
  wait_for 20 'w2 has joined' is_listed w2
  kill -TERM "$worker_w1"
  wait_gone "$worker_w1" 20
  expect 0 mr status "$job" --json
  says '"copied_maps": ?0' out.txt
  job_succeeds
  ! mr run wordcount in-00 -o second --copy-dir "$work/tmp" 2>err.txt || fail 'the job ran'
  says 'need protocol 1\.2, but worker w2 speaks 1\.1'
  stop_cluster
}

names_the_old_worker() { grep -E 'cannot read \(.*w2.*\).*upgrade mrworker' <(mr explain "$job" | tr -s ' \n' ' '); }

case_old_worker_joins_a_job_with_copies() {
  start_coordinator
  start_worker w1 --drain-timeout 1s
  start_job "$older"
  expect 0 mr drain w1
  wait_for 20 'the copies are recorded' all_maps_are_copied
  kill -TERM "$worker_w1"
  wait_gone "$worker_w1" 20
  bin=$older start_worker w2
  wait_for 20 'explain names the worker to upgrade' names_the_old_worker
  # An old client can still follow the job.
  bin=$older expect 0 mr events "$job"
  start_worker w3
  job_succeeds
  no_map_ran_again
  stop_cluster
}
all_maps_are_copied() { grep -E '"copied_maps": ?6' <(mr status "$job" --json); }

if [[ -z $older ]]; then
  [[ -n $full_run ]] || skip 'runs with scripts/test --full, or with MR_OLDER'
  git -C "$source_dir" cat-file -e "$release" 2>/dev/null || skip "this copy of the sources lacks the commit $release"
  build_release || { fail "release $release cannot be built; see $built/log"; exit 1; }
  older=$built/build/release/bin
fi
run_cases
