#!/usr/bin/env bash
# Tests the output of mrsubmit and the daemons, and how they end: output that cannot be written,
# JSON for scripts, signals at any moment, no leftovers, exit codes by the class of the error.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

wordcount=$plugins/wordcount.so

# to_full CODE COMMAND…: the command must fail with CODE, and give the reason, if standard output is
# a full device.
to_full() {
  local wanted=$1 got=0
  shift
  "$@" >/dev/full 2>"$work/err.txt" </dev/null || got=$?
  [[ $got == "$wanted" ]] || fail "exit code $got instead of $wanted on a full device: $*"
  says 'cannot write to standard output: No space left on device'
}
# to_closed_pipe COMMAND…: a closed pipe must be neither an error nor reported.
to_closed_pipe() {
  local got=0
  "$@" 2>"$work/err.txt" </dev/null > >(exec <&-) || got=$?
  [[ $got == 0 ]] || fail "exit code $got with a closed pipe: $*"
  ! grep -q 'cannot write' "$work/err.txt" || fail "a closed pipe is reported: $*"
}

case_full_device_fails_every_command() {
  start_coordinator
  start_worker w1
  echo 'to be or not to be' >in.txt
  expect 0 mr run "$wordcount" in.txt -o out
  local command words
  while read -r command; do
    read -ra words <<<"$command"
    to_full 1 mr "${words[@]}"
    to_closed_pipe mr "${words[@]}"
  done <<TEXT
cat out
cat out --sorted
cat last --head 1
ls
status
status last
status last-m0
tasks last
counters last
explain last
events last
describe last
describe last --spec
describe $wordcount
workers
config show -c $MR_COORDINATOR
completion bash
help
help exit-codes
run --help
--help
--version
--json ls
--json wait last
--json kill last
--json gc --dry-run
run --dry-run $wordcount in.txt -o other
run --local=1 $wordcount in.txt -o -
TEXT
  # The job succeeds, but the user cannot see its id or its result.
  to_full 1 mr run --detach "$wordcount" in.txt -o detached
  to_full 1 mr --json run "$wordcount" in.txt -o told
  clean_output told
  stop_cluster
}

case_full_device_fails_the_daemons_words() {
  local program option
  for program in mrcoordinator mrworker mrtask; do
    for option in --help --version; do to_full 1 "$bin/$program" "$option"; done
  done
  to_full 1 "$bin/mrcoordinator" --print-config
  to_full 1 "$bin/mrworker" -c tcp://127.0.0.1:1 --print-config
  to_full 1 "$bin/mrtask" describe "$wordcount"
  to_closed_pipe "$bin/mrcoordinator" --help
  # If standard output is closed, the next file that the program opens must not take its place.
  local got=0
  "$bin/mrsubmit" completion bash >&- 2>err.txt || got=$?
  [[ $got == 1 ]] || fail "exit code $got with a closed standard output"
  says 'cannot write to standard output: Bad file descriptor'
}

# Exceeding the file size limit is reported like a full device. It must not end mrsubmit by a
# signal.
case_file_size_limit_is_told() {
  seq 100000 >big.txt
  local got=0
  (ulimit -f 1; exec "$bin/mrsubmit" cat big.txt) >cut.txt 2>err.txt || got=$?
  [[ $got == 1 ]] || fail "exit code $got at the limit"
  says 'cannot write to standard output: File too large'
}

case_json_ends_with_its_result() {
  echo 'to be or not to be' >in.txt
  local progress quiet
  for progress in auto none plain json; do
    for quiet in '' -q; do
      # shellcheck disable=SC2086  # no argument if it is empty
      expect 0 mr --json $quiet run --local=1 --progress "$progress" "$wordcount" in.txt -o out --overwrite
      json_lines out.txt
      tail -1 out.txt >last.txt
      says '"type": ?"result".*"exit_code": ?0' last.txt
      grep -q '"type": \?"submitted"' out.txt || fail "no line for the submission with --progress $progress $quiet"
    done
  done
  # The result also comes for a job that times out or fails.
  expect 4 mr --json run --local=1 --wait-timeout 0s "$wordcount" in.txt -o gone
  says '"type": ?"result".*"exit_code": ?4' out.txt
  json_lines err.txt
  says '"type":"note","message":"mrsubmit: --wait-timeout has expired'
  expect 1 mr --json run --local=1 --progress none "$plugins/throw.so" -P needle=be in.txt -o bad --max-attempts 1
  json_lines out.txt
  says '"type": ?"task_failed"' out.txt
  says '"type": ?"result".*"exit_code": ?1' out.txt
  [[ ! -s err.txt ]] || fail "words beside the JSON: $(cat err.txt)"
}

# error_object CODE JSON-FRAGMENT COMMAND…: standard error must be one object that contains the
# fragment.
error_object() {
  local wanted=$1 fragment=$2
  shift 2
  expect "$wanted" "$@"
  json_lines err.txt
  [[ $(wc -l <err.txt) == 1 ]] || fail "more than one line: $(cat err.txt)"
  says "^\\{\"v\":2,\"type\":\"error\",.*$fragment.*\"exit_code\":$wanted\\}\$"
}

case_json_errors_are_objects() {
  start_coordinator
  echo w >in.txt
  error_object 5 '"code":null,"message":"[^"]*j99' mr --json status j99
  error_object 2 '"hint":"mrsubmit --help"' mr --json nonsense
  error_object 2 '"hint":"mrsubmit status --help"' mr --json status foo
  error_object 2 'no-such-option' mr run --json --no-such-option
  error_object 6 '"code":"MR0210","message":"there is no plugin' mr --json run --local=1 no-such in.txt -o out
  error_object 7 '"code":"MR0401"' mr --json -c tcp://127.0.0.1:1 --connect-timeout 100ms ls
  stop_cluster
}

case_exit_codes_follow_the_error() {
  echo w >in.txt
  echo garbage >garbage.key
  expect 2 mr ls --connect-timeout abc
  says 'connect-timeout'
  MR_CONNECT_TIMEOUT=abc expect 2 mr ls
  says 'MR_CONNECT_TIMEOUT'
  expect 2 mr ls -c host:4610
  expect 2 mr status foo
  expect 2 mr wait j1-m0
  expect 2 mr ls --key-file garbage.key
  says '--key-file: .*chmod 600'
  chmod 600 garbage.key
  expect 2 mr ls --key-file garbage.key
  says '--key-file: .*mrsubmit config keygen'
  expect 2 mr ls --key-file missing.key
  says '--key-file: .*mrsubmit config keygen'
  expect 2 mr run --spec missing.toml "$wordcount" in.txt -o out
  expect 2 mr run --param-file missing.toml "$wordcount" in.txt -o out
  # Options that a local run cannot satisfy are refused before anything starts.
  expect 6 mr run --local=2 --slots-per-task 5 "$wordcount" in.txt -o out
  says 'a task needs 5 slots and --local has 2; give --local=5 or --slots-per-task 2'
  expect 2 mr run --local=0 "$wordcount" in.txt -o out
  says '--local=0: the minimum is 1 slot'
  expect 2 mr run --local=1 "$wordcount" -I users= -o out
  says "input 'users=': the path is missing"
  expect 2 mr run --local=1 "$wordcount" in.txt -f stop= -o out
  expect 2 mr run --local=1 "$wordcount" in.txt --tie=0 -o out
  # A local job that times out does not continue, and the message says so.
  expect 4 mr run --local=1 --wait-timeout 0s "$wordcount" in.txt -o out
  says 'a local job ends with this command'
  says ': --wait-timeout 0s'
  [[ ! -e out ]] || only_kept_work out
}

# ---- stopping

# reads_stdin: starts a local run that waits for standard input from a pipe; sets $waiting.
reads_stdin() {
  mkfifo pipe
  exec 8<>pipe
  env --default-signal=INT,HUP,TERM "$bin/mrsubmit" run --local=1 "$wordcount" - -o - <pipe >so.txt 2>err.txt 8>&- &
  waiting=$!
  wait_for 20 'standard input is being read' bash -c 'test -e tmp/mrsubmit-*/*/input/stdin'
}
ends_with() {
  local got=0
  wait_gone "$waiting" 5
  wait "$waiting" || got=$?
  [[ $got == "$1" ]] || { cat err.txt; fail "exit code $got instead of $1"; }
  wait_for 10 "no process is left over: $(leftovers)" no_leftovers
  wait_for 10 "TMPDIR is empty" rmdir tmp
  mkdir tmp
}

case_signals_before_submission() {
  local signal
  for signal in INT:130 TERM:143 HUP:143; do
    reads_stdin
    kill "-${signal%:*}" "$waiting"
    ends_with "${signal#*:}"
    says 'interrupted; nothing was submitted'
    exec 8>&-
    rm pipe
  done
  # An interrupt while it connects to a coordinator.
  echo w >in.txt
  env --default-signal=INT "$bin/mrsubmit" -v -c tcp://127.0.0.1:1 --connect-timeout 36500d \
    run "$wordcount" in.txt -o out >so.txt 2>err.txt </dev/null &
  waiting=$!
  wait_for 20 'it connects' grep -q connecting err.txt
  kill -INT "$waiting"
  ends_with 130
}

case_killed_leaves_nothing() {
  reads_stdin
  kill -KILL "$waiting"
  ends_with 137
  exec 8>&-
  rm pipe
  # If the janitor is killed too, the next run cleans up, and removes nothing else.
  reads_stdin
  mkdir tmp/mrsubmit-notes
  local children child
  read -ra children <"/proc/$waiting/task/$waiting/children" || true  # the line has no newline
  for child in "${children[@]}"; do
    [[ $(cat "/proc/$child/comm") != mr-janitor ]] || kill -KILL "$child"
  done
  kill -KILL "$waiting"
  wait_gone "$waiting" 5
  wait_for 10 "no process is left over: $(leftovers)" no_leftovers
  [[ -n $(find tmp -name MR-STATE) ]] || fail "the killed run left nothing to clear up: $(find tmp)"
  echo w >in.txt
  expect 0 mr run --local=1 "$wordcount" in.txt -o out
  [[ $(ls -A tmp) == mrsubmit-notes ]] || fail "left in TMPDIR: $(find tmp)"
}

sleeps() { [[ $(process_state "$1") == S ]]; }
# ends_by_term COMMAND…: SIGTERM must end a command that waits for a pipe without a writer.
ends_by_term() {
  "$@" >so.txt 2>err.txt </dev/null &
  waiting=$!
  wait_for 20 "it waits: $*" sleeps "$waiting"
  kill -TERM "$waiting"
  wait_gone "$waiting" 5
}

# A pipe on a daemon's command line must not block its start or its end.
case_pipes_do_not_hold_daemons() {
  mkfifo pipe
  expect 2 "$bin/mrcoordinator" --listen tcp://127.0.0.1:0 --http off --log-file pipe
  says '--log-file: cannot open .*pipe'
  expect 2 "$bin/mrworker" -c tcp://127.0.0.1:1 --http off --log-file pipe
  # Opening a pipe for reading waits for a writer. The program can still be stopped.
  ends_by_term "$bin/mrcoordinator" --config pipe
  ends_by_term "$bin/mrworker" --config pipe
}

# Every option that takes a path also takes a file:// URL.
case_every_path_may_be_a_url() {
  start_coordinator --pid-file "file://$work/c.pid" --log-file "file://$work/c%20log.txt"
  [[ $(cat c.pid) == "$coordinator" && -s 'c log.txt' ]] || fail "not written: $(ls)"
  stop_cluster
  [[ ! -e c.pid ]] || fail 'the pid file is left'
  expect 0 "$bin/mrcoordinator" export --state-dir "file://$work/state" -o "file://$work/saved"
  expect 0 "$bin/mrcoordinator" restore --state-dir "file://$work/copy" --from "file://$work/saved"
  local option
  for option in 6:--pid-file 2:--log-file 6:--rendezvous 6:--state-dir; do
    expect "${option%%:*}" "$bin/mrcoordinator" --listen tcp://127.0.0.1:0 --http off "${option#*:}" s3://bucket/x
    says 'not a place in a store \(s3://\)'
  done
  [[ ! -e s3: ]] || fail 'a directory is called s3:'
}

# ---- options

case_layers_merge_by_name() {
  start_coordinator
  start_worker w1
  echo w >in.txt
  printf 'env = ["A=1", "B=2"]\nlabels = ["team=x", "kind=y"]\n[params]\nneedle = "n"\nwhere = "reduce"\n' >job.toml
  expect 0 mr --json run --dry-run --spec job.toml "$plugins/throw.so" -P needle=q --env B=3 --labels kind=z in.txt -o out
  says '"needle":"q"' out.txt
  says '"where":"reduce"' out.txt
  says '"environment":\{"A":"1","B":"3"\}' out.txt
  says '"labels":\{"kind":"z","team":"x"\}' out.txt
  expect 0 mr run --spec job.toml "$plugins/throw.so" in.txt -o out
  expect 0 mr --json run --dry-run --like last -P needle=q --env B=3 -o other
  says '"needle":"q"' out.txt
  says '"where":"reduce"' out.txt
  says '"environment":\{"A":"1","B":"3"\}' out.txt
  # A parameter file has the precedence of the command line that names it.
  echo 'needle = "f"' >p.toml
  expect 0 mr --json run --dry-run --like last --param-file p.toml -o other
  says '"needle":"f"' out.txt
  says '"where":"reduce"' out.txt
  stop_cluster
}

# prints_what_it_reads PROGRAM [OPTION…]: the printed configuration must be valid and have the same
# meaning.
prints_what_it_reads() {
  expect 0 "$@" --print-config
  cp out.txt printed.toml
  expect 0 "$1" --config printed.toml --check-config
  expect 0 "$1" --config printed.toml --print-config
  same <(sed 's/  # .*//' out.txt) <(sed 's/  # .*//' printed.toml)
}

case_printed_configuration_is_read_again() {
  prints_what_it_reads "$bin/mrcoordinator"
  prints_what_it_reads "$bin/mrcoordinator" --listen tcp://127.0.0.1:4610 --listen "ipc://$work/c.sock" --history 30d \
    --cluster $'two\nlines "quoted" \\'
  prints_what_it_reads "$bin/mrworker" -c tcp://127.0.0.1:4610
  prints_what_it_reads "$bin/mrworker" -c tcp://127.0.0.1:4610 --labels a=1,b=2 --labels c=3 --memory 80%
  # A label on the command line keeps the other labels of the file.
  printf '[worker]\ncoordinator = "tcp://127.0.0.1:1"\nlabels = ["a=1", "b=2"]\n' >labels.toml
  expect 0 "$bin/mrworker" --config labels.toml --labels b=3 --print-config
  says '^labels = \["b=3", "a=1"\]' out.txt
}

# Every read-only command accepts a job, a task or an attempt, with "last" for the newest job.
case_names_are_taken_everywhere() {
  start_coordinator
  start_worker w1
  echo 'to be or not to be' >in.txt
  expect 0 mr run "$wordcount" in.txt -o out -r 2
  local command name
  for command in status tasks logs counters explain describe cat; do
    for name in last j1 j1-r0 last-r0 last-r0.0; do
      expect 0 mr "$command" "$name"
    done
  done
  expect 0 mr cat last-r1
  same out.txt out/part-r-00001
  expect 0 mr status last-r0
  says '^0 +completed +w1 ' out.txt
  says '^task +j1-r0 ' out.txt
  # The state already says that the job was killed, so the reason does not repeat it.
  expect 0 mr run --detach "$plugins/slow.so" -P map_ms=60000 in.txt -o slow
  expect 0 mr kill last --reason testing
  expect 3 mr wait last
  expect 0 mr status last
  says '^j2 .* killed: testing$' out.txt
  stop_cluster
}

# A command that waits for a silent coordinator reports this before it times out, with the reason.
case_silence_is_explained() {
  local name
  name=$(printf 'x%.0s' {1..64})  # longer than a valid name, so that no name server is asked
  spawn w1 "$bin/mrworker" -c "tcp://$name:1" --name w1 --http off --scratch "$work/scratch"
  expect 7 mr -c "tcp://$name:1" --connect-timeout 3500ms ls
  says "no answer yet from coordinator tcp://$name:1: cannot resolve the host name $name"
  says "did not answer within 3\.5 s: cannot resolve the host name $name"
  wait_for 20 'the worker says why' grep -q "no answer yet from coordinator .*: cannot resolve the host name $name" w1.log
}

# This terminal shows names and paths of other users. They must not control it or forge a line.
case_names_cannot_forge_lines() {
  start_coordinator
  start_worker w1
  echo w >in.txt
  local forged=$'x\e[31m\nj9  succeeded' name
  for name in "$forged" "$(printf 'x%.0s' {1..256})"; do
    expect 6 mr run "$wordcount" in.txt -o out --name "$name"
    says 'must be UTF-8 text of at most 255 bytes, without control characters'
  done
  expect 0 mr run "$wordcount" in.txt -o "$forged"
  expect 0 mr ls
  [[ $(wc -l <out.txt) == 2 ]] || fail "a path makes a line: $(cat out.txt)"
  ! grep -q $'\e' out.txt || fail 'a path controls the terminal'
  stop_cluster
}

# The command that a failed chain suggests works as printed.
case_printed_command_runs() {
  printf 'to be or not to be\n' >'in put.txt'
  expect 1 mr run --local=2 "$plugins/grep.so" -P pattern=be 'in put.txt' -o 'my out' --max-attempts 1 --name "it's" \
    --then "$plugins/topk.so" -P k=2 -r 1
  says 'after a fix, run the rest of the chain as shown below'
  grep '^  mrsubmit run ' err.txt >command.sh
  # The fix: write the output that the first stage should have had.
  printf 'a\t1\nb\t3\nc\t2\n' >"$(find 'my out/_stage1' -name 'part-*' -size +0 | head -1)"
  expect 0 env PATH="$bin:$PATH" bash command.sh
  same <(sorted_parts 'my out-from-stage2' | wc -l) <(echo 2)
}

case_longest_durations() {
  echo w >in.txt
  local ever=36500d
  expect 0 mr run --local=1 --task-timeout $ever --wait-timeout $ever --tie=$ever --progress-interval $ever \
    --outage-timeout $ever --connect-timeout $ever "$wordcount" in.txt -o out
  expect 2 mr run --local=1 --task-timeout 36501d "$wordcount" in.txt -o other
  says "'36501d' is too long; the longest duration is 36500d"
  start_coordinator --history $ever --worker-timeout $ever --keep-failed $ever --exit-when-idle $ever
  start_worker w1 --drain-timeout $ever --death-timeout $ever
  expect 0 mr run --tie=$ever --task-timeout $ever "$wordcount" in.txt -o other
  expect 0 mr wait --timeout $ever last
  expect 0 mr ls --since $ever
  says succeeded out.txt
  expect 2 "$bin/mrcoordinator" --check-config --history 36501d
}

run_cases
