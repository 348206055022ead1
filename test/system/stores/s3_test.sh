#!/usr/bin/env bash
# Jobs that read from a real S3 server and write to it. Another server: s3_versitygw_test.sh.
# shellcheck source=test/system/s3_lib.sh disable=SC2119
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"

texts=("$data/kjv/04-job.txt" "$data/kjv/12-acts.txt")

put_texts() {
  local text
  for text in "${texts[@]}"; do s3_tool put "s3://box/in/${text##*/}" <"$text"; done
}

# words INPUT… -o OUTPUT…: counts words in three parts, on two slots.
words() { expect 0 mr run --local=2 wordcount -r 3 "$@"; }
same_parts() { diff -r -x _SUCCESS "$1" "$2" || fail "$1 and $2 differ"; }

# The unit tests that need a server.
case_unit() {
  start_s3
  MR_TEST_S3_ENDPOINT=$MR_S3_ENDPOINT AWS_ACCESS_KEY_ID=$s3_key AWS_SECRET_ACCESS_KEY=$s3_secret \
    passes_unit_tests "$build_dir/test/s3_server"
}

case_same_bytes_from_and_to_files_and_buckets() {
  start_s3
  put_texts
  words "${texts[@]}" -o files
  words "${texts[@]}" -o s3://box/from-files
  words s3://box/in -o from-bucket
  words 's3://box/in/*.txt' -o s3://box/both
  clean_s3_output s3://box/from-files 3
  clean_s3_output s3://box/both 3
  get_s3 s3://box/from-files copy-1
  get_s3 s3://box/both copy-2
  for copy in from-bucket copy-1 copy-2; do same_parts files "$copy"; done
  same <(sorted_parts files) <(wordcount_oracle "${texts[@]}")
  # Commands that read outputs take the same names.
  same <(mr cat s3://box/both) <(cat files/part-*)
  expect 0 mr verify s3://box/both/
}

case_commands_see_the_url_of_their_input() {
  start_s3
  echo x | s3_tool put s3://box/in/x.txt
  expect 0 mr stream --local=1 -input s3a://box/in -output out -mapper 'printenv mapreduce_map_input_file' -numReduceTasks 0
  same out/part-m-00000 <(printf 's3://box/in/x.txt\t\n')
  # shellcheck disable=SC2016  # the command's shell expands it
  expect 0 mr stream --local=1 s3://box/in -o s3://box/out -r 0 --split-size 1M --map 'cat >"$mapreduce_task_output_dir/copy.txt"'
  get_s3 s3://box/out copy
  same copy/copy.txt <(echo x)
}

case_inputs_are_found_like_files() {
  start_s3
  for key in logs/2026/a.txt logs/2026/_tmp logs/2027/b.txt logs/.hidden/c.txt 'odd/a b+ü%41.txt'; do
    s3_tool put "s3://box/$key" <<<"word"
  done
  echo local >c.txt
  plan() { expect 0 mr run --local=1 --dry-run wordcount "$@" -o s3://box/out; }
  plan s3://box/logs; says 'in 2 files' out.txt
  plan 's3://box/logs/*/a.*' c.txt; says 'in 2 files' out.txt
  plan 's3://box/**/b.txt'; says 'in 1 file' out.txt
  plan -I left=s3://box/odd/ -f 'stop=s3://box/odd/a b+ü%41.txt'; says 'in 1 file' out.txt
  printf 's3://box/odd/a b+ü%%41.txt\nright\ts3://box/logs/2026\n' >list
  plan --input-list list; says 'in 2 files' out.txt
  expect 6 mr run --local=1 wordcount s3://box/nothing -o out; says 'input s3://box/nothing does not exist'
  expect 6 mr run --local=1 wordcount 's3://box/n*' -o out; says 'matches no file'
  no_s3_output s3://box/out
  [[ ! -e s3: && ! -e out ]]
}

case_overwrite_leaves_no_old_part() {
  start_s3
  put_texts
  expect 0 mr run --local=2 wordcount -r 7 s3://box/in -o s3://box/out
  clean_s3_output s3://box/out 7
  expect 6 mr run --local=2 wordcount s3://box/in -o s3://box/out; says 's3://box/out exists and holds'
  words s3://box/in -o s3://box/out --overwrite
  clean_s3_output s3://box/out 3
  same <(mr cat s3://box/out | sort) <(wordcount_oracle "${texts[@]}")
  s3_tool put s3://box/out/notes.txt <<<"mine"
  expect 6 mr run --local=2 wordcount s3://box/in -o s3://box/out --overwrite; says 'notes.txt'
}

case_failed_and_killed_jobs_leave_nothing() {
  start_s3
  put_texts
  start_coordinator
  start_worker w1 --slots 2
  mkdir gates
  expect 0 mr run --detach "$plugins/gated.so" -r 2 -P gates=reduce --job-dir "$work/gates" s3://box/in -o s3://box/killed
  job=$(job_id)
  wait_for 30 'a reduce task runs' compgen -G 'gates/reduce-*'
  expect 0 mr kill "$job"
  expect 3 mr wait "$job"
  no_s3_output s3://box/killed
  s3_tool put s3://box/boom.txt <<<"a word and boom"
  expect 1 mr run "$plugins/failing.so" -P where=reduce s3://box/boom.txt s3://box/in -o s3://box/failed
  s3_tool ls s3://box/failed/ >keys.txt
  if [[ -s keys.txt ]]; then  # another reduce has finished first
    ! grep -v '^failed/\.millrace/kept/' keys.txt || fail 'the job left more than its finished tasks'
    expect 0 mr gc s3://box/failed
  fi
  no_s3_output s3://box/failed
  stop_cluster_but_s3
}
# Stops the daemons, so that their logs are complete.
stop_cluster_but_s3() { kill -TERM "$worker" "$coordinator"; wait_gone "$worker" 20; wait_gone "$coordinator" 20; }

case_errors_are_one_sentence() {
  start_s3
  put_texts
  expect 6 mr run --local=1 wordcount s3://missing/in -o out; says '^mrsubmit: .*s3://missing.*NoSuchBucket'
  expect 6 mr run --local=1 wordcount s3://box/in -o s3://missing/out; says 's3://missing.*NoSuchBucket'
  sed -i "s/$s3_secret/another-secret-key/" "$HOME/.aws/credentials"
  expect 6 mr run --local=1 wordcount s3://box/in -o out; says 's3://box/in: access denied .*~/.aws/credentials'
  [[ $(grep -c . err.txt) == 1 ]]
  rm "$HOME/.aws/credentials"
  expect 6 env AWS_EC2_METADATA_DISABLED=true "$bin/mrsubmit" run --local=1 wordcount s3://box/in -o out; says 'credentials'
  expect 2 env MR_S3_PART_SIZE=1Mi "$bin/mrsubmit" run --local=1 wordcount s3://box/in -o out; says 'MR_S3_PART_SIZE: s3.part-size'
  expect 6 env MR_S3_ENDPOINT=http://s3.example "$bin/mrsubmit" run --local=1 wordcount s3://box/in -o out; says 'allow-plain-http'
  [[ ! -e out ]]
}

# The secret may be only in the file of credentials and in the memory of programs that use it.
case_secrets_stay_secret() {
  start_s3
  put_texts
  start_coordinator
  start_worker w1 --slots 1
  mkdir gates
  expect 0 mr run --detach "$plugins/gated.so" -r 1 -P gates=map --job-dir "$work/gates" s3://box/in -o s3://box/out
  job=$(job_id)
  wait_for 30 'a map task runs' compgen -G 'gates/map-*'
  server=$(pgrep -f "$work/s3/data" | tr '\n' ' ')
  for process in /proc/[0-9]*; do
    [[ " $server " == *" ${process#/proc/} "* ]] && continue
    if grep -sqaF "$s3_secret" "$process/cmdline" "$process/environ"; then fail "the secret is in $process: $(tr '\0' ' ' <"$process/cmdline")"; fi
  done
  touch gates/open-map
  expect 0 mr wait "$job"
  expect 0 mr describe "$job" --json
  expect 0 mr logs "$job-m0"
  stop_cluster_but_s3
  found=$(grep -rlaF "$s3_secret" "$work" --exclude-dir=s3 --exclude-dir=.aws || true)
  [[ -z $found ]] || fail "the secret is in $found"
}

# commands COMMAND: runs it as user code of a job that uses S3. The result is in $work/seen.
commands() {
  s3_tool put s3://box/commands.txt <<<"$1"
  expect 0 mr run "$plugins/commands.so" s3://box/commands.txt -o out -r 1
  cat out/part-* >seen
  says '^HOME=' seen
  if grep -qF "$s3_secret" seen; then fail 'user code has seen the secret'; fi
}

case_variables_with_credentials_stay_in_the_worker() {
  start_s3
  rm "$HOME/.aws/credentials"
  export AWS_ACCESS_KEY_ID=$s3_key AWS_SECRET_ACCESS_KEY=$s3_secret
  start_coordinator
  start_worker w1 --sandbox off
  commands env
}

case_files_with_credentials_are_hidden() {
  start_s3
  start_coordinator
  start_worker w1 --sandbox basic
  wait_for 10 'the worker is ready' grep -q 'ready as' w1.log
  grep -q hidden-files w1.log || skip 'no files can be hidden here'
  commands "env; cat $HOME/.aws/credentials"
}

case_worker_without_credentials_says_so() {
  start_s3
  put_texts
  start_coordinator
  HOME=$work AWS_EC2_METADATA_DISABLED=true start_worker w1
  expect 1 mr run wordcount s3://box/in -o out
  says 'no S3 credentials on this machine'
}

case_changed_object_fails_the_job() {
  start_s3
  put_texts
  start_coordinator
  expect 0 mr run --detach wordcount s3://box/in -o s3://box/out
  s3_tool put "s3://box/in/${texts[0]##*/}" <<<"other words"
  start_worker w1
  expect 1 mr attach last
  says "${texts[0]##*/} changed since the job was submitted"
  no_s3_output s3://box/out
}

# survives FAULT: a job has the right result although the connection to the server has this fault.
survives() {
  start_s3
  put_texts
  endpoint=$MR_S3_ENDPOINT
  break_s3 "$1"
  words s3://box/in -o s3://box/out
  MR_S3_ENDPOINT=$endpoint
  clean_s3_output s3://box/out 3
  same <(mr cat s3://box/out | sort) <(wordcount_oracle "${texts[@]}")
}
case_broken_connections_change_nothing() { survives reset; }
case_lost_answers_change_nothing() { survives lost; }
case_errors_behind_good_answers_change_nothing() { survives hidden; }
case_busy_server_changes_nothing() { survives busy; }

# small_objects COUNT: writes that many files with one line each to small/ and s3://box/small/.
small_objects() {
  local i
  mkdir small
  for ((i = 0; i < $1; i++)); do
    echo "word and number$((i % 7))" | tee "small/$i.txt" | s3_tool put "s3://box/small/$i.txt"
  done
}

# Runs wordcount over s3://box/small in one map. requests.log is emptied after the submission.
count_small_objects() {
  start_coordinator
  expect 0 mr run --detach wordcount s3://box/small -o out -r 1 --split-size 1G
  : >requests.log
  start_worker w1 --slots 1
  expect 0 mr attach last
  same <(sorted_parts out) <(wordcount_oracle small/*)
}

case_small_objects_take_one_request_each_and_several_at_a_time() {
  start_s3
  small_objects 40
  break_s3 delay=100 "log=$work/requests.log"
  count_small_objects
  same <(cut -d' ' -f1,2 requests.log | sort) <(printf 'GET /box/%s\n' small/* | sort)
  peak=$(cut -d' ' -f3 requests.log | sort -n | tail -1)
  ((peak >= 4 && peak <= 9)) || fail "$peak requests were in flight"
}

case_server_that_takes_few_requests_at_a_time_changes_nothing() {
  start_s3
  small_objects 40
  break_s3 delay=10 limit=2 "log=$work/requests.log"
  count_small_objects
}

case_removed_object_fails_the_job_under_its_own_name() {
  start_s3
  small_objects 9
  start_coordinator
  expect 0 mr run --detach wordcount s3://box/small -o out --split-size 1G
  s3_tool rm s3://box/small/7.txt
  start_worker w1
  expect 1 mr attach last
  says 's3://box/small/7.txt does not exist'
}

case_slow_server_only_takes_time() {
  start_s3
  head -c 3000 "${texts[0]}" >small.txt
  s3_tool put s3://box/small.txt <small.txt
  break_s3 slow
  words s3://box/small.txt -o out
  same <(sorted_parts out) <(wordcount_oracle small.txt)
}

case_crash_report_names_the_line_of_an_object() {
  start_s3
  printf 'fine\nalso fine\nBAD record here\nnever seen\n' | s3_tool put s3://box/in.txt
  expect 1 mr run --local=1 "$plugins/segv.so" s3://box/in.txt -o out -P needle=BAD --max-attempts 1
  says 's3://box/in\.txt line 3, byte 15'
}

case_gc_removes_what_a_crash_has_left() {
  start_s3
  put_texts
  start_coordinator
  start_worker w1 --slots 1
  mkdir gates
  expect 0 mr run --detach "$plugins/gated.so" -r 1 -P gates=reduce --job-dir "$work/gates" s3://box/in -o s3://box/out
  wait_for 30 'a reduce task runs' compgen -G 'gates/reduce-*'
  kill -KILL "$worker" "$coordinator"
  wait_gone "$worker" 10
  wait_gone "$coordinator" 10
  rm -r "$work/state"
  start_coordinator
  [[ -n $(s3_tool ls s3://box/out/) ]]
  expect 0 mr gc s3://box/out; says 'kept' out.txt
  expect 0 mr gc --unknown s3://box/out; says 'freed' out.txt
  no_s3_output s3://box/out
}

run_cases
