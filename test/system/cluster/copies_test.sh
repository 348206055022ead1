#!/usr/bin/env bash
# Map outputs that outlive their worker: when they are copied, where to, and who removes the copies.
# shellcheck disable=SC2154  # start_worker sets $worker_NAME
# shellcheck source=test/system/s3_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"
# shellcheck source=test/system/copies_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../copies_lib.sh"

worker_options=()

# maps_are_on_w1 OUTPUT [OPTION…]: w1 has all map outputs, its only slot is busy, and two reduces still
# need the outputs.
maps_are_on_w1() {
  start_coordinator
  start_worker w1 "${worker_options[@]}"
  start_job "$@"
  reduce_waits_on w1
}

ends_on_w2() {
  start_worker w2 "${worker_options[@]}"
  job_succeeds
  no_map_ran_again
}

case_sigterm() {
  maps_are_on_w1 out
  kill -TERM "$worker_w1"
  wait_for 20 'w1 copies without a free slot' has_copies_in out
  release_reduces_on w1
  wait_gone "$worker_w1" 25
  ends_on_w2
  has_right_output out
  stop_cluster
}

case_drain_then_kill() {
  maps_are_on_w1 out
  remove_worker w1
  ends_on_w2
  has_right_output out
  stop_cluster
}

case_undisturbed_job_copies_nothing() {
  mkdir spare
  touch -d 2001-01-01 spare
  maps_are_on_w1 out --copy-dir spare
  job_succeeds
  [[ $(date -r spare +%Y) == 2001 ]] || fail 'the job has used its --copy-dir'
  stop_cluster
}

case_off() {
  worker_options=(--drain-timeout 1s)
  maps_are_on_w1 out --copy-maps off
  kill -TERM "$worker_w1"
  wait_gone "$worker_w1" 20
  ! has_copies_in out || fail "there are copies: $(copies_in out)"
  start_worker w2
  job_succeeds
  (($(map_runs) == 2 * map_count)) || fail "$map_count lost maps ran $(map_runs) times in all"
  has_right_output out
  stop_cluster
}

# The copies are ruined, and no reduce notices.
case_on_and_reduces_prefer_the_worker() {
  maps_are_on_w1 out --copy-maps on
  wait_for 20 'there are copies without any notice' has_copies_in out
  copies_in out | xargs truncate --size 0
  start_worker w2
  reduce_waits_on w2
  job_succeeds
  no_map_ran_again
  expect 0 mr tasks "$job"
  ! grep -qE 'failed|aborted|lost' out.txt || fail "$(cat out.txt)"
  has_right_output out
  stop_cluster
}

case_repeated_losses_turn_copies_on() {
  local number
  start_coordinator --worker-timeout 2s
  start_job out --max-worker-deaths 0
  for number in 1 2 3 4 5; do
    start_worker "w$number"
    # A reduce gets to the gate only when all maps have run again.
    reduce_waits_on "w$number"
    ! probe wait_for 1 'there are copies' has_copies_in out 2>/dev/null || break
    kill -KILL "$worker"
  done
  has_copies_in out || fail 'the job has lost all maps five times, and copies nothing'
  expect 0 mr explain "$job"
  says MR2017 out.txt
  job_succeeds
  has_right_output out
  stop_cluster
}

case_copy_dir() {
  mkdir spare
  echo mine >spare/notes
  maps_are_on_w1 out --copy-dir spare
  expect 0 mr describe "$job" --json
  says "\"copy_dir\": ?\"$work/spare\"" out.txt
  give_notice w1
  has_copies_in spare || fail "no copies in $(find spare)"
  ! has_copies_in out || fail "copies in the output: $(copies_in out)"
  ends_on_w2
  has_right_output out
  [[ $(ls -A spare) == notes ]] || fail "left: $(find spare)"
  stop_cluster
}

case_wrong_copy_dir() {
  echo text >in.txt
  expect 2 mr run --local=1 wordcount in.txt -o out --copy-dir nowhere
  says "--copy-dir: $work/nowhere is not a directory"
  expect 2 mr run --local=1 wordcount in.txt -o out --copy-dir in.txt
  expect 2 mr run --local=1 wordcount in.txt -o out --copy-dir out/copies
  says 'lies in the output directory'
  expect 2 mr run --local=1 wordcount in.txt -o out --copy-maps always
}

# A path in a pipeline's file is relative to that file.
case_copy_dir_of_a_stage() {
  mkdir -p flow/spare
  echo text >in.txt
  printf '[stage.count]\nplugin = "wordcount"\ninput = ["@input"]\ncopy-maps = "on"\ncopy-dir = "spare"\n' >flow/flow.toml
  expect 0 mr make --local=1 flow/flow.toml in.txt -o out
  expect 0 mr describe L1 --json
  says "\"copy_maps\": ?\"on\"" out.txt
  says "\"copy_dir\": ?\"$work/flow/spare\"" out.txt
  is_empty flow/spare
}

case_killed_job() {
  mkdir spare
  maps_are_on_w1 out --copy-maps on --copy-dir spare
  wait_for 20 'there are copies' has_copies_in spare
  expect 0 mr kill "$job"
  expect 3 mr wait "$job"
  [[ ! -e out ]] || expect 0 mr gc out  # they may be kept for --resume
  wait_for 20 'the copies are removed' rmdir spare
  stop_cluster
}

case_failed_job() {
  echo text >in.txt
  start_coordinator
  start_worker w1
  expect 1 mr stream in.txt -o out --copy-maps on --max-attempts 1 --task-timeout 30s --map cat \
    --reduce "until ls $work/out/.millrace/j*/copies/*; do sleep 0.05; done; touch $work/seen; false"
  [[ -e seen ]] || fail 'there were no copies'
  [[ ! -e out ]] || expect 0 mr gc out  # they may be kept for --resume
  wait_for 20 'nothing is left' test ! -e out/.millrace
  stop_cluster
}

case_gc() {
  mkdir -p spare/.millrace-copies-mine spare/.millrace-copies-j77-00000000000000aa
  maps_are_on_w1 out --copy-maps on --copy-dir spare
  remove_worker w1
  expect 0 mr gc spare
  says "kept +.*/spare/.millrace-copies-$job-.*: $job has not ended" out.txt
  # No worker is left that could clean up.
  expect 0 mr kill "$job"
  expect 3 mr wait --timeout 60s "$job"
  expect 0 mr gc out spare
  says "freed +.*/spare/.millrace-copies-$job-" out.txt
  says 'kept +.*/spare/.millrace-copies-j77-00000000000000aa: this cluster does not know the job' out.txt
  expect 0 mr gc --unknown spare
  [[ $(ls -A spare) == .millrace-copies-mine ]] || fail "left: $(find spare)"
  stop_cluster
}

case_gc_of_an_output() {
  maps_are_on_w1 out
  remove_worker w1
  expect 0 mr kill "$job"
  expect 3 mr wait --timeout 60s "$job"
  has_copies_in out || fail 'there are no copies'
  expect 0 mr gc out
  is_empty out
  stop_cluster
}

case_replay_reads_copies() {
  local reduce
  maps_are_on_w1 out
  reduce=$(basename gates/reduce-*)
  reduce=${reduce#reduce-}
  give_notice w1
  expect 0 mr replay "$job-r${reduce%%.*}"
  copies_in out | xargs rm
  ! mr replay "$job-r${reduce%%.*}" 2>err.txt || fail 'the reduce ran without its input'
  says 'could not be read from its copy.*--rebuild runs'
  stop_cluster
}

# ---- who may read a copy -------------------------------------------------------------------------

# copies_have DIR FORMAT TEXT: stat prints TEXT for each copy.
copies_have() { same <(copies_in "$1" | xargs stat -c "$2" | sort -u) <(echo "$3"); }

case_copies_have_the_mode_of_parts() {
  start_coordinator
  start_worker w1
  umask 027
  start_job out
  reduce_waits_on w1
  give_notice w1
  copies_have out %a 640
  [[ $(stat -c %a out/part-*) == 640 ]] || fail "$(ls -l out)"
  stop_cluster
}

case_copies_belong_to_the_user_of_the_job() {
  ((EUID == 0)) || skip 'only root can become other users'
  share_programs
  chmod 755 "$work"
  mkdir -m 1777 place spare
  worker_options=(--run-as nobody)
  maps_are_on_w1 place/out --copy-dir spare
  give_notice w1
  copies_have spare '%U %a' 'nobody 600'
  [[ $(stat -c '%U %a' spare/.millrace-*) == 'nobody 700' ]] || fail "$(ls -lA spare)"
  ends_on_w2
  is_empty spare
  stop_cluster
}

case_root_worker_writes_only_where_the_user_may() {
  ((EUID == 0)) || skip 'only root can become other users'
  share_programs
  chmod 755 "$work"
  mkdir -m 1777 place
  mkdir -m 755 spare
  worker_options=(--run-as nobody --drain-timeout 2s)
  maps_are_on_w1 place/out --copy-dir spare
  give_notice w1
  is_empty spare
  expect 0 mr status "$job" --json
  says 'w1 could not copy its map outputs.*/spare' out.txt
  start_worker w2 --run-as nobody
  job_succeeds
  has_right_output place/out
  stop_cluster
}

case_full_sandbox() {
  mkdir spare
  start_coordinator
  worker_options=(--sandbox full)
  start_worker w1 --sandbox full
  wait_for 20 'the worker has tried its sandbox' grep -qE 'ready as|not possible' w1.log
  ! grep 'sandbox full is not possible' w1.log || skip 'a mechanism is missing here'
  start_job out --copy-dir spare
  reduce_waits_on w1
  give_notice w1
  ends_on_w2
  is_empty spare
  stop_cluster
}

# ---- S3 ------------------------------------------------------------------------------------------

case_output_in_s3() {
  start_s3
  maps_are_on_w1 s3://box/out
  give_notice w1
  ends_on_w2
  clean_s3_output s3://box/out 3
  get_s3 s3://box/out out
  has_right_output out
  stop_cluster
}

# Nothing else of the job is in the store.
case_copy_dir_in_s3() {
  start_s3
  ! mr run --local=1 wordcount "$data/kjv/04-job.txt" -o out --copy-dir s3://no-box/spare 2>err.txt || fail 'the job ran'
  says '--copy-dir: .*no-box'
  maps_are_on_w1 out --copy-dir s3://box/spare
  give_notice w1
  says '^spare/.millrace-copies-j' <(s3_tool ls s3://box/)
  ends_on_w2
  has_right_output out
  no_s3_output s3://box/spare
  stop_cluster
}

explains_dead_store() { grep -q 's3://box/spare' <(mr explain "$job" --json); }

# The job continues when w1 returns with its outputs.
case_dead_copy_dir() {
  start_s3
  local s3_pid=$spawned
  maps_are_on_w1 out --copy-dir s3://box/spare
  give_notice w1
  kill -KILL "$s3_pid"
  start_worker w2
  wait_for 40 'explain names the store' explains_dead_store
  start_worker w1
  job_succeeds
  says 'may be left' <(mr status "$job" --json)
  stop_cluster
}

run_cases
