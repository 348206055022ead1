#!/usr/bin/env bash
# mrsubmit stream with the options of Hadoop Streaming answers as Hadoop does. The cases and Hadoop's
# answers are in test/streaming.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
# shellcheck source=test/streaming/table.sh
source "$source_dir/test/streaming/table.sh"
answers=$source_dir/test/streaming

# What Hadoop answers, unless Millrace differs on purpose.
expected() {
  if grep -qx "== $name" "$answers/differences.txt"; then
    answer_in "$answers/differences.txt" "$name"
  else
    answer_in "$answers/hadoop.txt" "$name"
  fi
}
# The counters of the commands, from the result as JSON: "counter GROUP.NAME VALUE".
user_counters() {
  sed -n 's/.*"type":"result".*"user":{\([^}]*\)}.*/\1/p' "$1" | sed 's/,"/\n"/g' | grep -v '^$\|^"stream\.' |
    sed 's/"\(.*\)":/counter \1 /' | sort
}

compare() {
  mkdir "$name"
  (
    cd "$name"
    make_input
    cp ../{tool.sh,plain.sh,packed.zip,words.awk,sum.awk} .
    local code=0
    mr --json stream "${arguments[@]}" -output out --max-attempts 1 >json 2>errors || code=$?
    case $code in
      0) show_parts out && user_counters json ;;
      2) echo refused ;;
      *) echo failed ;;
    esac >answer || true  # most commands have no counters
    expected | cmp -s answer - && exit
    echo "--- $name: ${arguments[*]}"
    diff <(expected) answer | head -20
    cat errors
    exit 1
  ) || different+=("$name")
}
# as_hadoop GROUP: runs the cases below this title of the table.
as_hadoop() {
  local names different=()
  mapfile -t names < <(awk -F'\t' -v title="# $1" '/^#/ { on = $0 == title; next } on { print $1 }' "$answers/cases.tsv")
  ((${#names[@]} > 0)) || fail "no group $1"
  start_coordinator
  start_worker w1 --slots 3
  make_tools
  for_cases compare "${names[@]}"
  ((${#different[@]} == 0)) || fail "not as Hadoop: ${different[*]}"
}

case_lines() { as_hadoop lines; }
case_fields() { as_hadoop fields; }
case_order() { as_hadoop order; }
case_combiners() { as_hadoop combiners; }
case_commands() { as_hadoop commands; }
case_reports() { as_hadoop reports; }
case_formats() { as_hadoop formats; }
case_environment() { as_hadoop environment; }
case_manual() { as_hadoop manual; }
case_classes() { as_hadoop classes; }
case_key_fields() { as_hadoop key_fields; }
case_splits() { as_hadoop splits; }
case_settings() { as_hadoop settings; }

# A file is never lost: it is in the output once, or the job fails.
# shellcheck disable=SC2016  # other shells expand
case_files_of_tasks() {
  seq 3 >a
  seq 5 >b
  local job=(mr stream --local=2 -input 'a,b' -mapper) place='$mapreduce_task_output_dir'
  # The first attempts write a file and fail.
  local twice='f=$mapreduce_task_output_dir/of-$MR_ATTEMPT; wc -l >$f; test ${MR_ATTEMPT##*.} != 0'
  expect 0 "${job[@]}" "sh -c '$twice'" -output retried -numReduceTasks 0
  same <(cat retried/of-*) <(printf '5\n3\n')
  expect 0 "${job[@]}" cat -output retried -numReduceTasks 0 --overwrite
  prints_nothing find retried -name 'of-*'
  expect 1 "${job[@]}" "sh -c 'cat >$place/same'" -output out -numReduceTasks 0
  says 'several tasks have written a file called same'
  expect 1 "${job[@]}" "sh -c 'cat >$place/early'" -output out
  says 'early.* is from a mapper'
  expect 1 "${job[@]}" "sh -c 'mkdir $place/d'" -output out -numReduceTasks 0
  says 'no subdirectories'
  expect 1 "${job[@]}" "sh -c 'cat >$place/_SUCCESS'" -output out -numReduceTasks 0 --max-attempts 1
  says 'cannot name a file of the output'
  [[ ! -e out || -z $(ls out) ]] || fail "failed jobs have left $(ls -A out)"
}

case_groups_of_lines_stay_whole_in_fewer_tasks() {
  seq 10000 10099 >in
  expect 0 mr stream --local=2 -inputformat org.apache.hadoop.mapred.lib.NLineInputFormat --max-splits 5 \
    -D mapreduce.input.lineinputformat.linespermap=3 -input in -output out -mapper 'wc -l' -reducer 'uniq -c'
  same <(awk '{ print $1, $2 }' out/part-*) <(printf '1 1\n33 3\n')
}

case_definitions_beat_files_of_defaults() {
  seq 9 >in
  printf '[defaults]\nreducers = 3\n' >mr.toml
  expect 0 mr stream --local=2 -input in -output one -mapper cat -reducer 'wc -l'
  same <(cat one/part-*) <(printf '9\t\n')
  expect 0 mr stream --local=2 -D mapreduce.job.reduces=2 -input in -output two -mapper cat
  same <(cd two && echo part-*) <(echo part-r-00000 part-r-00001)
}

stand_in() {
  command -v python3 >/dev/null || skip 'python3 is not installed'
  python=$(python3 -c 'import sys; print(sys.executable)') # without wrappers, which are slow
  export MR_DFS=$work/dfs MR_HADOOP_OPTIONS=--local=2 PATH=$bin:$PATH
  mkdir -p dfs/d
  printf a >dfs/d/a
  printf bb >dfs/d/b
  : >dfs/empty
}
fs() { "$python" "$source_dir/apps/streaming/hadoop/bin/hadoop" fs "$@"; }

case_stand_in_knows_its_flags() {
  stand_in
  expect 1 fs -test -s /nothing
  expect 1 fs -test -s /empty
  expect 0 fs -test -e '/d/[ab]'
  expect 0 fs -getmerge -nl /d merged
  same merged <(printf 'a\nbb\n')
  same <(fs -ls -d /d | awk '{ print substr($1, 1, 1), $NF }') <(echo d /d)
  same <(fs -ls /d | sed -n 1p) <(echo Found 2 items)
  same <(fs -ls -C -S /d) <(printf '/d/b\n/d/a\n')
  same <(fs -stat '%n %b %F' '/d/{a,b}') <(printf 'a 1 regular file\nb 2 regular file\n')
  same <(fs -count /d | xargs) <(echo 1 2 3 /d)
  echo in | fs -put - /d/c
  echo more | fs -appendToFile - /d/c
  same dfs/d/c <(printf 'in\nmore\n')
  "$python" -c 'import bz2, zlib; open("dfs/x.bz2", "wb").write(bz2.compress(b"1")); open("dfs/x.deflate", "wb").write(zlib.compress(b"2"))'
  same <(fs -text '/x.*') <(printf 12)
  expect 255 fs -rm -x /d/a
  says 'Illegal option -x'
  expect 1 fs -mkdir /no/parent
  expect 1 fs -touchz /d/a
  expect 1 fs -mv /d/a /d/b /new
  [[ -s dfs/d/a && ! -e dfs/new ]] || fail 'a refused command has changed files'
}

case_stand_in_reads_outputs_as_hadoop_does() {
  stand_in
  expect 0 "$python" "$source_dir/apps/streaming/hadoop/bin/mapred" streaming -input '/d/{a,b}' /empty -output /out -mapper cat
  same <(fs -cat '/out/*') <(printf 'a\t\nbb\t\n')
  same <(fs -cat /out/part-00000) dfs/out/part-r-00000
}

run_cases
