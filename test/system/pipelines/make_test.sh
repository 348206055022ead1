#!/usr/bin/env bash
# mrsubmit make: which stages run, loops, batches, and what happens when something fails.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/s3_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"

# stage NAME JOB INPUT [LINE…]: adds a stage to p.toml. INPUT is the content of a TOML list.
stage() {
  printf '[stage.%s]\nplugin = "%s:%s"\ninput = [%s]\n' "$1" "$plugins/make_stages.so" "$2" "$3" >>p.toml
  shift 3
  printf '%s\n' "$@" >>p.toml
}
gate() { echo "params = { gate = \"$work/$1\" }"; }
reached() { wait_for 30 "a task reaches the gate $1" test -e "$work/$1.reached"; }
passes() { wc -l <"$work/$1.reached"; }
has_two() { [[ $(grep -c "$1" "$2") == 2 ]]; }

words() {
  mkdir in
  printf 'a\nb\n' >in/1
  printf 'a\n!c\n' >in/2
}
# Two independent stages, and a third that reads both.
diamond() {
  words
  printf '[params]\nsuffix = "1"\n' >p.toml
  stage left Mark '"@input"' "params = { suffix = \"@params.suffix\", gate = \"$work/left\" }"
  stage right Mark '"@input"' "$(gate right)"
  stage both Tally '"@left", "@right", "@right/loud", "@left/never"' 'reducers = 1' "$(gate both)"
}
diamond_result() { printf '!c\t1\na\t2\na%s\t2\nb\t1\nb%s\t1\n' "$1" "$1"; }
# halving AT_MOST: 20 needs five rounds.
halving() {
  rm -f p.toml
  [[ -e in ]] || printf '20\n3\n' >in
  stage halve Halve '"@input"' "$(gate n)" 'split-size = "1Mi"' \
    "repeat = { replaces = \"input\", until-zero = \"left\", at-most = $1 }"
}

cluster() {
  start_coordinator "$@"
  start_worker w1 --slots 4
}
here() { mr make --local=4 p.toml in -o out --max-attempts 1 "$@"; }
there() { mr make p.toml in -o out --max-attempts 1 "$@"; }
in_background() {
  local name=$1
  shift
  spawn_told "$name" "$bin/mrsubmit" make p.toml in -o out --max-attempts 1 "$@"
}
ends_with() {
  wait_for 60 "the command $1 ends" grep -q '^exit ' "$1.log"
  says "^exit $2\$" "$1.log"
}
kill_command() {
  kill -KILL "$(<"$1.pid")"
  ends_with "$1" 137
}
# The last command, which had --json, has started jobs for exactly these stages, in any order.
ran() {
  says '"type":"pipeline_stage"' out.txt
  same <(sed -n '/"type":"pipeline_stage"/ { /"state":"running"/ s/.*"name":"\([^"]*\)".*/\1/p }' out.txt | sort | xargs) \
    <(printf '%s\n' "$@" | sort | xargs)
}
holds() {
  local directory=$1
  shift
  same <(ls -A "$directory") <(printf '%s\n' "$@")
}
plan_is() { same out.txt <(printf '%s\n' "$@"); }

# ---- which stages run

case_only_stale_stages_run() {
  diamond
  expect 0 here --dry-run
  plan_is 'left    runs   no output yet' 'right   runs   no output yet' 'both    runs   after left, right'
  [[ ! -e out ]] || fail "a dry run has written: $(find out)"
  expect 0 here --json
  json_lines out.txt
  ran left right both
  same <(sorted_parts out) <(diamond_result 1)
  holds out _SUCCESS _work part-r-00000
  # Without work, it starts no cluster, and needs none.
  TMPDIR=$work/missing expect 0 here --json
  ran
  expect 0 there -c tcp://127.0.0.1:1
  expect 0 here --dry-run -P suffix=2
  plan_is 'left    runs         parameter suffix changed' 'right   up to date' 'both    runs         after left'
  expect 0 here --dry-run -P suffix=2 --json
  json_lines out.txt
  says '"type":"pipeline_plan","stage":"right","runs":false' out.txt
  expect 0 here --json -P suffix=2
  ran left both
  same <(sorted_parts out) <(diamond_result 2)
  # The same bytes do not disturb later stages.
  expect 0 here --json -P suffix=2 --force right
  ran right
}

case_until_work_and_clean() {
  diamond
  expect 0 here --json --until right --work tmp/w
  ran right
  [[ ! -e out ]] || fail "written too early: $(find out)"
  echo mine >tmp/w/right/notes
  expect 0 here --json --work tmp/w --clean
  ran left both
  holds out _SUCCESS part-r-00000
  same <(find tmp/w -type f) <(echo tmp/w/right/notes)
  says 'the clean-up of the work files keeps what no receipt lists: .*notes'
}

case_wrong_options_are_refused() {
  diamond
  expect 2 there --detach
  says 'nohup.*mr-slurm'
  expect 2 mr make --local p.toml in -o -
  expect 2 here --force lft
  says "has no stage 'lft'; it has left, right, both"
  expect 2 here --until nothing
  expect 2 here --until left --force right
  expect 2 here --until left --clean
  expect 2 here --work out/mine
  expect 2 here --then wordcount
  [[ ! -e out ]] || fail "a refused command left traces: $(find out)"
}

case_an_output_without_a_recipe_needs_overwrite() {
  diamond
  expect 0 mr run --local=1 "$plugins/make_stages.so:Mark" in/1 -o out
  expect 6 here
  says 'has no recipe.*--overwrite'
  [[ ! -e left.reached ]] || fail 'a stage ran before the refusal'
  echo mine >out/notes
  expect 6 here --overwrite
  says 'notes'
  rm out/notes
  expect 0 here --overwrite
  same <(sorted_parts out) <(diamond_result 1)
}

case_a_named_output_that_was_never_written_is_empty() {
  words
  stage first Mark '"@input"'
  stage second Tally '"@first/never"'
  expect 0 here
  same <(sorted_parts out) /dev/null
  [[ -s out/_SUCCESS ]] || fail 'there is no receipt'
}

# ---- loops

case_loop_until_zero() {
  halving 3
  expect 1 here
  says 'stage halve: the counter left is not zero after 3 rounds'
  same <(grep '^  round' err.txt) <(printf '  round %s\n' '1: left 2' '2: left 1' '3: left 1')
  holds out/_work/halve round-2 round-3
  expect 0 here --dry-run
  plan_is 'halve   fails   at-most is reached'
  halving 9
  expect 0 here --dry-run
  plan_is 'halve   runs from round 4   the loop has not ended'
  expect 0 here --json
  ran halve halve halve # two rounds and the copy
  [[ $(passes n-20) == 1 ]] || fail 'the first round ran again'
  holds out/_work/halve round-4 round-5
  same <(cat out/part-*) <(printf '0\n0\n')
  expect 0 here --json
  ran
  # A damaged round runs again, and gives the same result.
  echo 7 >out/_work/halve/round-5/part-m-00000
  expect 0 here --json
  ran halve
  # Another input makes all rounds obsolete.
  echo 2 >in
  expect 0 here
  holds out/_work/halve round-1 round-2
  same <(cat out/part-*) <(echo 0)
}

case_loop_with_a_fixed_number_of_rounds() {
  printf '40\n3\n' >in
  stage start Halve '"@input"'
  stage halve Halve '"@start"' 'params = { before = "@start#left" }' 'repeat = { replaces = "start", at-most = 2 }'
  stage last Mark '"@halve", "@halve/before"' 'params = { suffix = "@halve#left" }'
  expect 0 here
  same <(sorted_parts out) <(printf '%s\n' 01 11 11 51)
  expect 0 here --json --force halve
  ran halve halve
  # No loop writes this name, so it is the user's copy.
  cp -r out/_work/halve/round-{2,02}
  expect 0 here --clean
  same <(ls out/_work/halve) <(echo round-02)
}

case_random_numbers_of_rounds() {
  echo start >in
  stage draw Draw '"@input"' 'split-size = "1Mi"' 'repeat = { replaces = "input", at-most = 3 }'
  draws() { cat out/part-* | tr ' ' '\n' | sed -n 's/.*://p' | uniq; }
  expect 0 here
  says 'MR3431'
  same <(sed 's/:[0-9]*//g' out/part-*) <(echo 'start 1 2 3')
  draws >first.txt
  [[ $(wc -l <first.txt) == 1 ]] || fail 'the rounds no longer share their numbers'
  expect 0 here --round-seeds same --force draw
  ! grep MR3431 err.txt || fail 'the user has chosen equal numbers'
  # The rounds with equal numbers are not up to date.
  expect 0 here --round-seeds own
  draws >own.txt
  [[ $(sort -u own.txt | wc -l) == 3 ]] || fail 'the rounds share numbers'
  ! grep -Ff first.txt own.txt || fail 'a round has the numbers of other stages'
  strictly here
  same <(draws) own.txt
  expect 0 here --round-seeds own --seed 2
  ! draws | grep -Ff own.txt || fail 'the seed has no effect'
}

case_misspelt_counters() {
  # looping EXIT_CODE COUNTER REFERENCE
  looping() {
    rm -f p.toml
    stage start Halve '"@input"'
    stage halve Halve '"@start"' "params = { before = \"@start#$3\" }" \
      "repeat = { replaces = \"start\", until-zero = \"$2\" }"
    expect "$1" here
  }
  warnings_are() { same <({ grep -oE 'stage [a-z]+ has never counted [a-z]+' err.txt || true; } | xargs) <(echo "$*"); }
  echo 40 >in
  for _ in made reused; do
    looping 0 lfet left
    says 'stage halve has never counted lfet, so it is taken as 0. Did you mean left\?'
  done
  looping 0 left dangling
  says 'stage start has never counted dangling, so it is taken as 0. It has left. .* write dangling\?'
  rm -r out
  # Expect one warning for the first round, and one for the other four together.
  looping 0 left lines
  warnings_are 'stage start has never counted lines' 'stage halve has never counted lines'
  looping 0 left 'dangling?'
  warnings_are
  echo 2 >in # the first round has nothing left
  looping 0 left left
  holds out/_work/halve round-1
  warnings_are 'stage halve has never counted left'
  looping 0 'left?' left
  warnings_are
}

case_loop_over_a_side_file() {
  echo 3 >in
  echo 8 >start.txt
  stage start Mark '"start.txt"' 'split-size = "1Mi"'
  stage down Subtract '"@input"' 'file = ["number=@start"]' 'split-size = "1Mi"' \
    'repeat = { replaces = "start", until-zero = "left", at-most = 9 }'
  expect 0 here
  same <(cat out/part-*) <(echo -1)
  holds out/_work/down round-2 round-3
}

case_loop_reads_its_plugin_once() {
  halving 9
  cp "$plugins/make_stages.so" own.so
  sed -i 's|^plugin = .*|plugin = "own.so:Halve"|' p.toml
  touch n-20.closed
  in_background first --local=1
  reached n-20
  rm own.so n-20.closed
  ends_with first 0
}

# The remaining rounds are complete, but they derive from a round with a failed task.
case_loop_with_a_failed_task_is_never_up_to_date() {
  mkdir in
  echo 20 >in/1
  echo 77 >in/2
  stage halve Halve '"@input"' "$(gate n)" 'per-file = true' 'repeat = { replaces = "input", at-most = 3 }'
  touch n-77.fail
  expect 0 here --max-failed-tasks 50%
  same <(cat out/part-*) <(echo 2)
  rm n-77.fail
  expect 0 here --max-failed-tasks 50%
  same <(cat out/part-*) <(printf '2\n9\n')
}

# change_number_between_rounds [OPTION…]
change_number_between_rounds() {
  echo 3 >in
  echo 8 >number
  stage down Subtract '"@input"' "$(gate n)" 'file = ["number=number"]' 'repeat = { replaces = "input", at-most = 2 }'
  cluster
  touch n-8.closed
  in_background first "$@"
  reached n-8
  kill -STOP "$(<first.pid)"
  rm n-8.closed
  expect 0 mr wait j1
  echo 10 >number
  kill -CONT "$(<first.pid)"
}

case_loop_may_allow_a_side_file_to_change() {
  change_number_between_rounds --allow MR3202
  ends_with first 0
  says 'changed_files|mixes_versions' out/_SUCCESS
  echo 8 >number
  expect 0 there --allow MR3202
  ! grep -E 'changed_files|mixes_versions' out/_SUCCESS || fail 'the mixed round was reused'
  stop_cluster
}

case_loop_stops_if_a_side_file_changes_between_rounds() {
  change_number_between_rounds
  ends_with first 6
  says 'a side file has changed while the loop ran' first.log
  expect 0 there
  same <(cat out/part-*) <(echo 3)
  stop_cluster
}

case_rows_between_stages_are_not_compressed() {
  seq 300 | sed 's/.*/{"id":&,"value":64}/' >in
  stage first HalveRows '"@input"' 'reducers = 1'
  stage second HalveRows '"@first"' 'reducers = 1' 'compress-output = "gzip"'
  stage third HalveRows '"@second"' 'reducers = 1'
  expect 0 here
  # Compressed pages begin with the magic number of their codec.
  local gzip=$'\x1f\x8b\x08' zstd=$'\x28\xb5\x2f\xfd'
  ! grep -qaF -e "$gzip" -e "$zstd" out/_work/first/part-* || fail 'the first stage is compressed'
  grep -qaF "$gzip" out/_work/second/part-* || fail 'the second stage has not its own codec'
  grep -qaF "$zstd" out/part-* || fail 'the result has not the default codec'
}

case_copy_keeps_names_formats_and_named_outputs() {
  printf '{"id":%s,"value":%s}\n' 1 3 2 1 >in
  stage halve HalveRows '"@input"' 'reducers = 2' 'repeat = { replaces = "input", until-zero = "left", at-most = 5 }'
  local options file
  for options in '' '--output-format jsonl --compress-output gzip'; do
    # shellcheck disable=SC2086  # several words
    expect 0 here $options
    same <(ls out/_work/halve/round-2) <(find out -mindepth 1 -maxdepth 1 ! -name _work -printf '%P\n' | sort)
    for file in out/*-r-*; do cmp "$file" "out/_work/halve/round-2/${file#out/}"; done
    [[ $file == out/zeros-r-0000?.$([[ $options ]] && echo gz || echo parquet) ]] || fail "the last file is $file"
    same <(mr -q cat out | sort) <(printf '{"id":%s,"value":0}\n' 1 2)
    expect 0 mr verify out
    says '4 records' out.txt
  done
}

# ---- batches

case_batches_run_two_at_a_time_and_only_when_needed() {
  mkdir in
  for i in 1 2 3; do echo "w$i" >in/$i; done
  stage sign Mark '"@input"' 'incremental = true' 'batch-size = "3"' 'split-size = "1Mi"' "$(gate sign)"
  stage count Tally '"@sign"'
  cluster
  touch sign.closed
  in_background first
  wait_for 30 'two batches run' has_two x sign.reached
  expect 5 mr status j3
  kill_command first
  in_background second
  wait_for 30 'it attaches to both' has_two attached second.log
  rm sign.closed
  ends_with second 0
  [[ $(passes sign) == 3 ]] || fail "$(passes sign) batches ran"
  echo w4 >in/4
  rm in/1
  expect 0 there --dry-run
  says '^sign    runs for 1 of 3 files   new: in/4' out.txt
  says '^count   runs                    after sign$' out.txt
  expect 0 there --json
  ran sign count
  same <(sorted_parts out) <(printf 'w%s\t1\n' 2 3 4)
  [[ $(find out/_work/sign -name _SUCCESS | wc -l) == 3 ]] || fail "batches: $(ls out/_work/sign)"
  stop_cluster
}

# A batch's duration is estimated from an earlier batch's throughput. The estimate is long after a
# tiny batch, and short after a large one.
case_a_brief_batch_has_one_task_for_each_slot() {
  local first parts
  printf '%s\n' '[stage.find]' 'plugin = "grep"' 'input = ["@input"]' 'params = { pattern = "y" }' \
    'incremental = true' >p.toml
  stage count Tally '"@find"'
  for first in 1:3 200M:1; do
    parts=${first#*:}
    rm -rf in out && mkdir in
    head -c "${first%:*}" <(yes "$(printf '%01000d' 0)") >in/old
    SECONDS=0
    expect 0 mr make --local=1 p.toml in -o out
    ((SECONDS < 15)) || skip 'this machine is too slow for a brief batch'
    head -c 2200K <(yes "$(printf '%01000d' 0)") >in/new
    expect 0 mr make --local=1 p.toml in -o out
    says "\"map_tasks\": $parts," "$(grep -l '"input_bytes": 2252800,' out/_work/find/*/_SUCCESS)"
  done
}

# A newer directory starts the private cluster early, and decides nothing else.
case_a_newer_input_directory_is_only_a_hint() {
  words
  stage sign Mark '"@input"' 'incremental = true'
  stage count Tally '"@sign"'
  expect 0 here
  touch -d tomorrow in
  expect 0 here --json
  ran
  TMPDIR=$work/absent expect 0 here --json
  ran
  echo z >in/3
  touch -d tomorrow in
  TMPDIR=$work/absent expect 6 here
  says absent err.txt
  touch -d yesterday in
  expect 0 here --json
  ran sign count
  same <(sorted_parts out) <(printf 'a\t2\nb\t1\nz\t1\n')
}

# ---- failures

case_a_failure_lets_running_stages_finish() {
  diamond
  touch left.fail right.closed
  in_background first --local=4
  reached right
  wait_for 30 'the failure is reported' grep -q 'told to fail' first.log
  rm right.closed
  ends_with first 1
  [[ -s out/_work/right/_SUCCESS && ! -e both.reached ]] || fail "after the failure: $(find out)"
  rm left.fail
  expect 0 here --json
  ran left both
  same <(sorted_parts out) <(diamond_result 1)
}

case_a_failed_stage_reuses_its_maps() {
  words
  cp "$plugins/make_stages.so" own.so
  printf '[stage.count]\nplugin = "own.so:Tally"\ninput = ["@input"]\n%s\n' "$(gate count)" >p.toml
  cluster
  touch count.fail
  expect 1 there
  expect 1 there
  says 'finished by j1 and are reused'
  # Only the user knows whether another build has the same maps.
  echo >>own.so
  expect 1 there
  ! grep -q 'finished by' err.txt || fail "maps of another build were reused: $(<err.txt)"
  echo >>own.so
  rm count.fail
  expect 0 there --resume
  says 'finished by j3 and are reused'
  same <(sorted_parts out) <(printf '!c\t1\na\t2\nb\t1\n')
  stop_cluster
}

case_the_same_command_attaches_after_the_client_died() {
  halving 9
  cluster
  touch n-5.closed
  in_background first
  reached n-5
  kill_command first
  in_background second
  wait_for 30 'it attaches' grep -q 'j3 is already running' second.log
  rm n-5.closed
  ends_with second 0
  [[ $(passes n-5) == 1 ]] || fail 'the third round ran twice'
  holds out/_work/halve round-4 round-5
  same <(cat out/part-*) <(printf '0\n0\n')
  stop_cluster
}

case_the_same_command_continues_on_a_new_cluster() {
  diamond
  volatile=yes cluster
  touch both.closed
  in_background first
  reached both
  kill_everything
  rm both.closed
  volatile=yes cluster
  expect 0 there --json
  ran both
  same <(sorted_parts out) <(diamond_result 1)
  prints_nothing find out -name .millrace
  stop_cluster
}

case_the_same_command_continues_after_a_killed_local_run() {
  halving 9
  touch n-5.closed
  in_background first --local=1
  reached n-5
  # A local run cannot share its jobs.
  expect 6 here
  says 'is being written to'
  kill_command first
  wait_for 10 'no process is left' no_leftovers
  rm n-5.closed
  expect 0 here
  [[ $(passes n-10) == 1 ]] || fail 'the second round ran twice'
  holds out/_work/halve round-4 round-5
}

case_two_clients_share_jobs_or_the_second_is_refused() {
  diamond
  cluster
  touch left.closed right.closed both.closed
  in_background first
  reached left
  reached right
  in_background second
  wait_for 30 'it attaches to both' has_two attached second.log
  expect 6 there -P suffix=2
  says 'stage left: job j1 of .* is writing to .*/_work/left with another recipe'
  rm left.closed right.closed
  wait_for 30 'one attaches to the last stage' grep -q 'j3 is already running' first.log second.log
  rm both.closed
  ends_with first 0
  ends_with second 0
  expect 5 mr status j4
  same <(sorted_parts out) <(diamond_result 1)
  stop_cluster
}

case_a_full_cluster_gets_one_stage_after_the_other() {
  diamond
  cluster --max-jobs 1
  expect 0 there
  same <(sorted_parts out) <(diamond_result 1)
  stop_cluster
}

case_a_signal_kills_all_stages() {
  diamond
  cluster
  touch left.closed right.closed
  in_background first
  reached left
  reached right
  kill -TERM "$(<first.pid)"
  ends_with first 143
  expect 3 mr wait j1 j2
  expect 5 mr status j3
  stop_cluster
}

# ---- other places and commands

case_output_in_s3() {
  start_s3
  mkdir in
  printf '20\n3\n' >in/1
  stage sign Mark '"@input"' 'incremental = true'
  stage halve Halve '"@sign"' 'repeat = { replaces = "sign", at-most = 3 }'
  expect 0 mr make --local=2 p.toml in -o s3://box/out
  same <(mr -q cat s3://box/out | sort) <(printf '0\n2\n')
  same <(s3_tool ls s3://box/out/ | grep -o 'round-[0-9]*' | sort -u) <(printf 'round-%s\n' 2 3)
  expect 0 mr make --local=2 p.toml in -o s3://box/out --json
  ran
  echo 9 >in/2
  expect 0 mr make --local=2 p.toml in -o s3://box/out --clean
  same <(mr -q cat s3://box/out | sort) <(printf '0\n1\n2\n')
  ! s3_tool ls s3://box/out/ | grep _work || fail 'the work directory remains'
}

case_unwatched_file_runs_nothing_again() {
  words
  touch watched notes
  stage mark Mark '"@input"' 'ship = ["watched"]' 'ship-unwatched = ["notes"]'
  expect 0 here --json
  ran mark
  echo new >notes
  expect 0 here --json
  ran
  echo new >watched
  expect 0 here --json
  ran mark
}

run_cases
