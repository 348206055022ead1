# shellcheck shell=bash disable=SC2034,SC2154  # scripts/crash-test.sh shares variables with these files
# Rounds in which a worker dies while it writes to an S3 server.

# hold_in_store REQUEST GATES: starts worker a, and a job whose output is in an S3 server, reached through
# a proxy that holds the first such request.
hold_in_store() {
  [[ -x $build/test/s3_tool ]] || skip 'this build has no tests'
  start_s3
  break_s3 "$1"
  cluster a
  submit "$2" s3://box/out
}
# Kills worker a, and the coordinator as well in every other round. Then the request reaches the server,
# and another worker takes over.
kill_sender() {
  wait_for 40 'a request is held' test -e "$work/faults.port.held"
  [[ -n $(s3_uploads) ]] || fail 'no upload is open'
  kill_worker a
  pick 2
  ((picked == 0)) || crash_coordinator
  touch "$work/faults.port.go"
  ((picked == 0)) || revive_coordinator --worker-timeout 2s
  start_worker b --slots 2
}
finish_in_store() {
  expect 0 mr wait --timeout 60s "$job"
  clean_s3_output s3://box/out "$reducers"
  get_s3 s3://box/out "$work/copy"
  same <(sorted_parts "$work/copy") "$oracle"
  tell_repeated_tasks
  stop_cluster
}

round_kill_in_upload() {
  hold_in_store hold-part none
  kill_sender
  finish_in_store
}

round_kill_in_complete() {
  hold_in_store hold-complete none
  kill_sender
  finish_in_store
}

round_kill_in_abort() {
  hold_in_store hold-abort reduce
  wait_for 30 'a reduce task runs' at_least 1 reduce
  open "$(task_of reduce a)"  # its upload is complete when the next one waits at the gate
  wait_for 30 'the next reduce task runs' at_least 2 reduce
  expect 0 mr kill "$job"
  kill_sender
  expect 3 mr wait --timeout 60s "$job"
  no_s3_output s3://box/out
  stop_cluster
}
