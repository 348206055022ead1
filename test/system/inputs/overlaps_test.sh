#!/usr/bin/env bash
# Inputs that overlap yield each file once. A repetition that may be deliberate stays, with a warning.
# shellcheck source=test/system/s3_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"

logs() {
  mkdir -p logs/old
  for name in app-1 db-1 old/app-0; do echo error >"logs/$name.log"; done
  command=(run "$plugins/wordcount.so")
}
job() { mr "${command[@]}" --local=2 -o out "$@"; }
counts() {
  rm -rf out
  expect 0 job "${@:2}"
  same <(sorted_parts out) <(printf 'error\t%s\n' "$1")
}
once() { counts "$@" --strict 0.5; }
warned() {
  counts "$@" --strict 0.4
  says 'MR3085'
  rm -rf out
  expect 1 job "${@:2}" --strict 0.5
  says 'MR3085'
}

case_directories_and_patterns() {
  logs
  ln -s logs/old archive
  once 3 logs logs/old
  once 3 logs/old logs
  once 2 'logs/*.log' 'logs/app*'
  once 3 logs/*.log logs
  once 3 logs ./logs/ "$PWD/logs/old/.."
  once 3 archive logs
  once 3 '{archive,logs}'
  once 1 logs/db-1.log ./logs/db-1.log
  once 4 -I a=logs -I b=logs/old -I a=archive
  ln logs/db-1.log hard.log
  once 4 logs hard.log
}

case_deliberate_repetitions() {
  logs
  warned 6 logs logs
  says 'reads 3 files more than once, such as .*/logs/app-1.log'
  warned 3 logs/*.log logs/app*
  says 'reads 1 file more than once'
  ln -s logs/db-1.log current.log
  warned 2 logs/db-1.log current.log
  expect 0 mr stream --local=2 -input logs/old -input 'logs/old/*' -output hadoop -mapper cat -reducer cat
  says 'MR3085'
  [[ $(sorted_parts hadoop | wc -l) == 2 ]] || fail 'Hadoop reads the file twice'
}

case_partition_columns_stay() {
  mkdir -p table/lang=en
  echo '{"n":1}' >table/lang=en/a.jsonl
  expect 0 mr run --local=1 "$plugins/wordcount.so" table/lang=en table --columns lang -o out
  same <(sorted_parts out) <(printf 'en\t1\n')
}

case_pipelines() {
  logs
  printf '[stage.count]\nplugin = "%s"\ninput = ["@input"]\n' "$plugins/wordcount.so" >p.toml
  command=(make p.toml)
  once 3 logs logs/old
  warned 6 logs logs
  echo 'unique-inputs = true' >>p.toml
  expect 6 job logs logs/old
  says 'app-0.log is given twice'
}

# Release 0.4.0 made the same recipe for `logs logs/old` as for this list of files.
case_output_that_counted_twice_is_stale() {
  logs
  counts 4 logs/*.log logs/old/* logs/old/* --reuse
  expect 0 job logs logs/old --reuse
  says 'out is not up to date'
  same <(sorted_parts out) <(printf 'error\t3\n')
}

case_objects() {
  start_s3
  logs
  expect 0 mr stream --local=1 logs -o s3://box/logs/old --map cat -r 0 --per-file
  once 3 s3://box/logs s3a://box/logs/old 's3://box/logs/*/part-*'
}

run_cases
