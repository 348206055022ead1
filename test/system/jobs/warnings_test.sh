#!/usr/bin/env bash
# Warnings with codes: who sees them, --allow, --deny and --strict.
# shellcheck disable=SC2016,SC2119  # tasks expand the commands; start_coordinator needs no options
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

of_task=MR3301 of_client=MR3001
counts_warning='echo reporter:counter:warning,odd rows,1 >&2'
# The tasks log their runs to a file whose name the commands spell with ${NO}, so that no recipe has it.

# codes_in FILE: the codes that it has, once each.
codes_in() { grep -oE 'MR[23][0-9]{3}' "$1" | sort -u; }

# stages INPUT: writes a pipeline of two stages. Further arguments are lines of the first.
stages() {
  echo a >data
  printf '%s\n' '[stage.first]' 'plugin = "wordcount"' "input = [\"$1\"]" "${@:2}" \
    '[stage.second]' 'plugin = "wordcount"' 'input = ["@first"]' >p.toml
}

case_whole_files_are_denied_only_as_wide_text() {
  local run=(mr run --local=1 "$plugins/jobcount.so" -P max_sleep_ms=0 --job-dir "$PWD" --strict 0.5)
  printf '\xef\xbb\xbfsome words\n' >marked.txt
  echo some words | iconv -t UTF-16 >wide.txt
  expect 0 "${run[@]}" marked.txt -o marked
  says MR3327
  expect 1 "${run[@]}" wide.txt -o wide
  says MR3311
}

case_every_reader_sees_the_same_warnings() {
  start_coordinator
  start_worker w1
  echo a >a
  printf '%s\n' $of_client $of_task | sort >wanted
  local job=(stream '{a,b}' -o out --map "$counts_warning; cat" -r 0 --reuse) command
  expect 0 mr "${job[@]}"
  same <(codes_in err.txt) wanted
  says "odd rows: 1   \[$of_task\]"
  for command in 'wait j1' 'status j1' 'attach j1' '--json wait j1' '--json status j1'; do
    # shellcheck disable=SC2086
    expect 0 mr $command
    cat out.txt err.txt >both && same <(codes_in both) wanted
  done
  same <(codes_in out/_SUCCESS) wanted
  says '"warning.odd rows": 1' out/_SUCCESS
  expect 0 mr --quiet "${job[@]}"
  same <(codes_in err.txt) wanted
  expect 0 mr --json "${job[@]}"
  says '"up_to_date":true' out.txt
  same <(codes_in out.txt) wanted
  expect 0 mr --json "${job[@]}" -o other
  same <(grep -h '"type":"warning"' out.txt err.txt | grep -oE 'MR3[0-9]{3}' | sort) wanted
}

case_denied_job_publishes_nothing() {
  echo old >a && echo new >b
  local job=(stream --local=1 --split-size 1Mi -o out --reuse --map "echo ran >>$work/ru\${NO}ns; $counts_warning; cat" -r 0)
  expect 1 mr "${job[@]}" a --deny $of_task
  says "$of_task is denied: odd rows: 1.*--allow $of_task"
  prints_nothing find . -path './out/part-*' -o -path ./out/_SUCCESS
  expect 1 mr "${job[@]}" a --deny $of_task
  expect 0 mr "${job[@]}" a --deny $of_task --allow $of_task
  ! grep 'odd rows' err.txt || fail 'an allowed warning is shown'
  same runs <(echo ran) # the finished task was kept

  # An output that is up to date is denied too, although its own job allowed the warning.
  expect 1 mr "${job[@]}" a --deny $of_task
  says "stays until you remove it, but $of_task is denied"
  expect 1 mr "${job[@]}" b --deny $of_task
  same <(sorted_parts out) a
}

case_kept_task_keeps_the_warnings_of_the_engine() {
  mkdir words && echo a >words/a
  local job=(stream --local=1 words/a --ship words --split-size 1Mi --map 'cat; rm -f words/a' -r 0 -o out --reuse --strict 0.4)
  for _ in first second; do
    expect 1 mr "${job[@]}"
    says 'MR3314 is denied'
  done
  says 'reusing 1 '
}

case_denied_reduce_keeps_its_work_on_a_cluster() {
  start_coordinator
  start_worker w1
  printf 'a\t1\n' >a
  local job=(stream a -o out --reuse -r 1 --map "echo m >>$work/ru\${NO}ns; cat" --reduce "echo r >>$work/ru\${NO}ns; $counts_warning; cat")
  expect 1 mr "${job[@]}" --strict 0.4
  prints_nothing find . -path './out/part-*' -o -path ./out/_SUCCESS
  expect 0 mr "${job[@]}" --strict 0.4 --allow $of_task
  same runs <(printf 'm\nr\n')
  same <(sorted_parts out) a
}

case_findings_and_submissions_are_denied() {
  printf 'a\rb\rc\r' >cr
  expect 1 mr run --local=1 wordcount cr -o out --strict 0.4
  says 'MR2021 is denied'
  expect 1 mr run --local=1 wordcount '{cr,absent}' -o out --deny $of_client
  says "$of_client is denied"
  ! grep submitted err.txt || fail 'the job was started'
  [[ ! -e out ]] || fail 'a denied job has left its directory'
}

case_configuration_and_pipelines() {
  stages '{data,absent}'
  printf '[defaults]\nstrict = "0.4"\n' >mr.toml
  expect 1 mr make --local=1 p.toml -o out
  says "stage first: $of_client is denied"
  expect 0 mr make --local=1 p.toml -o out --allow $of_client
  ! grep $of_client err.txt || fail 'an allowed warning is shown'
  expect 1 mr make --local=1 p.toml -o out
  echo "allow = [\"$of_client\"]" >>mr.toml
  expect 0 mr make --local=1 p.toml -o out --allow $of_task # adds to the file's list
  expect 1 mr make --local=1 p.toml -o out --deny $of_client
  rm mr.toml
  stages '{data,absent}' "deny = [\"$of_client\"]"
  expect 1 mr make --local=1 p.toml -o other
}

case_pipelines_and_chains_show_all_warnings() {
  stages '{cr,absent}'
  printf 'a\rb\rc\r' >cr
  printf '%s\n' MR2021 $of_client >wanted
  for _ in first up-to-date; do
    expect 0 mr make --local=1 p.toml -o out
    same <(codes_in err.txt) wanted
  done
  expect 0 mr run --local=1 wordcount '{cr,absent}' --then wordcount -o chained
  same <(codes_in chained/_SUCCESS) wanted
}

case_corrected_pattern_is_no_longer_denied() {
  echo a >a
  expect 0 mr run --local=1 wordcount '{a,absent}' -o out --reuse
  expect 0 mr run --local=1 wordcount a -o out --reuse --deny $of_client
  says 'up to date'
}

case_wrong_codes_are_refused() {
  echo a >a
  expect 2 mr run --local=1 wordcount a -o out --allow MR9999
  says "no warning has the code 'MR9999'"
  expect 2 mr run --local=1 wordcount a -o out --deny MR3703
  says 'cannot fail a job'
  expect 2 mr run --local=1 wordcount a -o out --strict 0.9
  expect 0 mr help $of_client
  says 'the result may be wrong.*Strict mode denies it' out.txt
}

case_time_zone_and_locale() {
  start_coordinator
  TZ=UTC0 LC_ALL=C start_worker w1
  echo a >a
  mkdir locales && cp -r /usr/lib/locale/C.utf8 locales/xx_XX # only the submitter has it
  local job=(stream a -r 0 --reuse --map 'date -d @1767229200 +%F; echo "${LC_ALL:-}${LANG:-}"')
  export LC_ALL=''
  TZ=EST5 LOCPATH=$work/locales LANG=xx_XX expect 0 mr "${job[@]}" -o plain
  says '\+0000/\+0000 instead of -0500/-0500.*MR3315'
  says 'locale C instead of the submitter.s xx_XX.*MR3317'
  TZ=JST-9 expect 0 mr "${job[@]}" -o plain
  says 'made in another time zone'
  TZ=EST5 LOCPATH=$work/locales LANG=xx_XX expect 1 mr "${job[@]}" -o strict --strict 0.4
  says 'MR3318 is denied'
  TZ=EST5 LANG=C.UTF-8 expect 0 mr "${job[@]}" -o strict --strict 0.4
  ! grep MR3 err.txt || fail 'a strict job warns'
  same <(sorted_parts strict) <(printf '2025-12-31\nC.UTF-8\n')
  TZ=JST-9 LANG=C.UTF-8 expect 0 mr "${job[@]}" -o strict --strict 0.4
  same <(sorted_parts strict) <(printf '2026-01-01\nC.UTF-8\n')
}

case_relative_parameter() {
  echo a >a.txt
  expect 0 mr run --local=1 grep a.txt -P pattern=a.txt -o plain
  ! grep MR3081 err.txt || fail 'a local task has the same directory'
  expect 0 mr run --local=1 grep a.txt -P pattern=a.txt -o here --strict 0.4
  expect 1 mr run --local=1 grep a.txt -P pattern=a.txt -o out --strict 0.4 --workdir private
  says 'MR3081 is denied'
  expect 0 mr run --local=1 grep a.txt -P pattern=a.txt -o out --strict 0.4 --workdir private --ship a.txt
}

case_tasks_work_in_the_directory_of_the_submitter() {
  start_coordinator
  mkdir project && echo right >project/name && echo wrong >name
  local job=(stream "$work/name" -r 0 --map 'cat name' --workdir here --detach)
  (cd project && expect 0 mr "${job[@]}" -o ../out)
  mkdir gone && (cd gone && expect 0 mr "${job[@]}" -o ../other) && rmdir gone
  start_worker w1
  expect 0 mr wait j1
  same <(sorted_parts out | uniq) project/name
  expect 1 mr wait j2
  says 'cannot enter .*/gone.*give --workdir private'
}

case_loop_keeps_the_warnings_of_its_rounds() {
  printf 'a\rb\r' >cr
  printf '%s\n' '[stage.loop]' 'plugin = "wordcount"' 'input = ["@input"]' \
    'repeat = { replaces = "input", at-most = 3 }' >p.toml
  expect 0 mr make --local=1 p.toml cr -o out
  says MR2021 out/_SUCCESS
}

case_strict_chain_formats_only_its_result() {
  echo a b a >a
  expect 0 mr run --local=1 wordcount a --then grep -P pattern=a --output-format jsonl -o out --keep-stages --strict 0.4
  same <(sorted_parts out/_stage1) <(printf 'a\t2\nb\t1\n')
}

case_strict_mode_counts_unicode_words() {
  echo 'été мир' >a
  printf 'été\t1\nмир\t1\n' >unicode
  printf 't\t1\n' >ascii
  # counts WORDS ARGUMENT…: the job's output equals the file WORDS.
  counts() {
    expect 0 mr run --local=1 "${@:2}" -o out --overwrite
    same <(sorted_parts out | cut -f 1,2) "$1"
  }
  for plugin in wordcount indexer "$plugins/wordcount.so:WordCount"; do
    counts unicode "$plugin" a --strict 0.5
  done
  counts unicode wordcount a --strict 0.5 -P words=auto
  counts unicode wordcount a --then wordcount --then :WordCount --strict 0.5
  counts ascii wordcount a --strict 0.5 -P words=ascii
  ! grep MR3432 err.txt || fail 'words=ascii warns'
  counts ascii wordcount a --strict 0.4
  says MR3432
  expect 6 mr run --local=1 wordcount a -o wrong -P words=utf8
  says 'unicode.*ascii'

  stages a
  expect 0 mr make --local=1 p.toml -o made --strict 0.5
  same <(sorted_parts made) unicode
  stages a 'params = { words = "ascii" }'
  expect 0 mr make --local=1 p.toml -o made --strict 0.5
  same <(sorted_parts made) ascii

  # A user's plugin gets no parameter, whatever its name.
  cp "$plugins/wordcount.so" wordcount.so
  expect 1 mr run --local=1 wordcount.so a -o own --strict 0.5
  says 'MR3432 is denied'
}

case_examples_pass_in_strict_mode() {
  cp "$source_dir/apps/examples/pagerank_lookup.toml" "$plugins/pagerank_lookup.so" .
  printf '1\t2\n2\t3\n3\t1\n' >edges.tsv
  strictly mr make --local=1 pagerank_lookup.toml edges.tsv -o ranks
  strictly mr run --local=1 wordcount "$source_dir/data/kjv/01-pentateuch.txt" --then topk -o top
}

run_cases
