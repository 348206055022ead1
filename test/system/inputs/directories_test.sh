#!/usr/bin/env bash
# Directories that other tools have written: tables with a log, partitions, and data sets.
# shellcheck source=test/system/s3_lib.sh disable=SC2119
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"

put() {
  mkdir -p "$(dirname "$1")"
  printf '%s\n' "${@:2}" >"$1"
}
count() { mr run --local=1 wordcount --columns text -o - "$@"; }
# Creates the tables' layouts with dummy files, since the job is refused before it opens any.
lakes() {
  local file
  for file in delta/{_delta_log/00000000000000000000.json,a.parquet,b.parquet,day=1/c.parquet} \
    iceberg/{metadata/00001-a.metadata.json,data/a.parquet} hudi/{.hoodie/hoodie.properties,2024/01/a.parquet}; do
    put "lake/$file" x
  done
}
refuses() {
  expect 6 "${@:2}"
  says "is a table of $1.*--input-list"
}
pipeline() { printf '%s\n' '[stage.count]' 'plugin = "wordcount"' 'input = ["@input"]' 'columns = "text"' >p.toml; }

case_tables_with_a_log_are_refused() {
  lakes
  pipeline
  ln -s lake/iceberg/data linked
  refuses 'Delta Lake' count 'lake/delta/*.parquet'
  refuses 'Delta Lake' count lake/delta/*.parquet
  refuses 'Delta Lake' count lake/delta/day=1
  refuses 'Apache Iceberg' count linked
  refuses 'Apache Hudi' count lake/hudi/2024/01
  refuses '' count lake
  refuses 'Delta Lake' mr stream --local=1 lake/delta/day=1 --columns text --map cat --reduce none -o out
  refuses 'Delta Lake' mr make --local=1 p.toml lake/delta/day=1 -o out
  put orders.jsonl '{"o_orderkey":1,"o_custkey":1}'
  refuses 'Apache Iceberg' mr run --local=1 "$plugins/side_tables.so:ByName" orders.jsonl -f items=lake/iceberg/data -o out
  for command in cat describe; do
    ! mr "$command" lake/iceberg 2>err.txt || fail "$command reads the table"
    says 'is a table of Apache Iceberg'
  done
  ls lake/delta/*.parquet >list
  expect 0 mr run --local=1 copy --input-list list -o out
  says 'are read without its log'
  put plain/metadata/about.metadata.json '{}'
  put plain/data/a.parquet x
  expect 0 mr run --local=1 copy plain/data -o copied
}

case_tables_with_a_log_in_a_bucket() {
  start_s3
  lakes
  find lake -type f | while read -r file; do s3_tool put "s3://box/$file" <"$file"; done
  refuses 'Delta Lake' count s3://box/lake/delta/day=1
  refuses 'Delta Lake' count 's3://box/lake/delta/a*.parquet'
  refuses 'Apache Iceberg' count s3://box/lake/iceberg/data
  refuses 'Apache Hudi' count 's3://box/lake/h*/2024'
}

case_documentation_is_no_table() {
  pipeline
  put set/data/a.jsonl '{"text":"tea"}'
  put set/license.jsonl '{"text":"tea"}'
  put set/b.json '{"text":"tea"}' '{"text":"tea"}'
  put set/README.md '# tea'
  put set/LICENSE 'MIT'
  put set/dataset_infos.json '{"text":"no row"}'
  put set/state.json '{"_data_files":[],"text":"no row"}'
  put set/data/a.jsonl.crc x
  expect 0 count set
  same out.txt <(printf 'tea\t4\n')
  says 'not read as rows.*LICENSE, README.md'
  expect 0 mr make --local=1 p.toml set/* -o out
  same <(sorted_parts out) <(printf 'tea\t4\n')
  expect 0 mr run --local=1 grep -P pattern=MIT set -o -
  says LICENSE out.txt
  put set/one.json '{"text":"tea"}'
  counts 5 set
  says 'one.json lies among tables.*set/\*\*/\*\.jsonl'
  mv set/one.json set/authors.txt
  counts 5 set
  put set/load.py 'import os'
  expect 6 count set
  says 'load.py lies among tables'
  put orders.jsonl '{"o_orderkey":1,"o_custkey":1}'
  put items/a.jsonl '{"id":1,"name":"n0001"}'
  put items/README.md '# items'
  expect 0 mr run --local=1 "$plugins/side_tables.so:ByName" orders.jsonl -f items=items -r 1 -o -
  same <(cut -f 2 out.txt) <(echo 1)
  says 'side table items: not read as rows.*README.md'
  put items/b.txt id,name 2,n0002
  expect 6 mr run --local=1 "$plugins/side_tables.so:ByName" orders.jsonl -f items=items -r 1 -o -
  says 'side table items: .*b\.txt lies among tables.*give it a name that ends with \.csv'
}

word() { put "$1" "{\"text\":\"$2\"}"; }
# counts N INPUT…: the job sees N times "tea", and nothing else.
counts() {
  expect 0 count "${@:2}"
  same out.txt <(printf 'tea\t%d\n' "$1")
}
spark_outputs() {
  added() { echo "{\"path\":\"file:///moved/$1\",\"action\":\"add\"}"; }
  word in/stream/part-a.json tea
  word in/stream/day=1/part-b.json tea
  word in/stream/part-expired.json lost
  word in/stream/day=1/part-orphan.json lost
  put in/stream/_spark_metadata/8 v1 "$(added part-expired.json)"
  put in/stream/_spark_metadata/9.compact v1 "$(added part-a.json)"
  put in/stream/_spark_metadata/10 v1 "$(added day=1/part-b.json)"
  word in/dbx/part-0-tid-1-replaced.json lost
  word in/dbx/part-0-tid-2-a.json tea
  word in/dbx/part-0-tid-2-retried.json lost
  word in/dbx/part-0-tid-3-running.json lost
  word in/dbx/part-0-tid-4-vacuumed.json tea
  put in/dbx/_committed_1 '{"added":["part-0-tid-1-replaced.json"],"removed":[]}'
  put in/dbx/_committed_2 '{"added":["part-0-tid-2-a.json"],"removed":["part-0-tid-1-replaced.json"]}'
  touch in/dbx/_started_{2,3}
  word in/open/day=1/part-00000.json tea
  word in/open/_temporary/0/part-00001.json lost
  word in/hidden/a.jsonl tea
  word in/hidden/day=1/_src=b/a.jsonl tea
  word in/hidden/_day=2.work/a.jsonl lost
}
reads_as_spark() {
  counts 2 "$1/stream"
  says 'left out 2 files that Spark has not committed'
  counts 1 "$1/stream/day=1"
  counts 2 "$1/dbx"
  says 'left out 3 files'
  counts 1 "$1/open"
  says 'open may be incomplete: it has _temporary but no _SUCCESS'
  counts 1 "$1/hidden"
  says "not read.* the partition [^ ]*/day=1/_src=b\. .*_\*=\*"
  counts 2 "$1/hidden" "$1/hidden/day=1/_*=*"
  ! grep 'not read' err.txt || fail 'all partitions are read'
}

case_outputs_of_spark() {
  spark_outputs
  reads_as_spark in
  counts 2 in/dbx/*
  counts 2 in/stream/*
  expect 0 count in/dbx/part-0-tid-3-running.json
  same out.txt <(printf 'lost\t1\n')
  says 'reading 1 file that Spark has not committed'
  expect 6 count 'in/dbx/*-3-*'
  says 'the input has only 1 file that'
  touch in/open/_SUCCESS
  counts 1 in/open
  ! grep incomplete err.txt || fail 'the output is complete'
  put orders.jsonl '{"o_orderkey":1,"o_custkey":1}'
  expect 6 mr run --local=1 "$plugins/side_tables.so:ByName" orders.jsonl -f items=in/dbx -o out
  says 'side table items: .* has 3 files that Spark has not committed'
  put in/stream/_spark_metadata/11 v2
  expect 6 count in/stream
  says 'cannot tell which files Spark has committed.*_spark_metadata/11'
}

case_outputs_of_spark_in_a_bucket() {
  start_s3
  spark_outputs
  find in -type f | while read -r file; do s3_tool put "s3://box/$file" <"$file"; done
  reads_as_spark s3://box/in
}

case_backups_and_unselected_files() {
  word in/a.jsonl tea
  for stray in a.jsonl~ a.jsonl.bak b.jsonl.part; do word "in/$stray" tea; done
  counts 1 in
  says 'not read as rows.*a.jsonl.bak, a.jsonl~.* b.jsonl.part'
  counts 4 in/*
  says 'read as rows, although they look like backups'
  counts 1 'in/*.part'
  gzip -k in/a.jsonl
  counts 2 in
  says 'both .*a.jsonl.gz and the file without that suffix'
  word hub/data/train-0.jsonl tea
  put hub/README.md --- configs: '- config_name: default' '  data_files:' '  - split: train' '    path: data/train-*' ---
  counts 1 hub
  ! grep select err.txt || fail 'all files are selected'
  word hub/old/train-0.jsonl tea
  counts 2 hub
  says 'old/train-0.jsonl is read, although the data_files of .*README.md do not select it'
}

run_cases
