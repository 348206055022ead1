#!/usr/bin/env bash
# How many requests commands send to a mock of S3 (helpers/s3_mock.py).
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

for name in $(compgen -e | grep '^AWS_' || true); do unset "$name"; done
export AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=KEY AWS_SECRET_ACCESS_KEY=secret

# Serves the files below s3/bucket.
start_mock() {
  command -v python3 >/dev/null || skip 'there is no python3'
  spawn mock python3 "$source_dir/test/system/helpers/s3_mock.py" "$work/s3"
  wait_for 20 'the mock listens' test -s s3/port
  AWS_ENDPOINT_URL=http://127.0.0.1:$(<s3/port)
  export AWS_ENDPOINT_URL
}

# at_most REQUESTS COMMAND…: the command succeeds with no more requests.
at_most() {
  local count
  : >s3/requests
  expect 0 "${@:2}"
  count=$(wc -l <s3/requests)
  ((count <= $1)) || fail "$count requests instead of $1 for ${*:2}"
}

case_one_request_for_each_object() {
  local i
  mkdir -p s3/bucket/in
  for i in {100..199}; do seq "$i" 700 >"s3/bucket/in/$i.txt"; done
  start_mock
  at_most 105 mr run --local=2 --dry-run wordcount s3://b/in/ --split-size 1Ki -o out
  expect 0 mr run --local=2 --dry-run wordcount s3://b/in/ -o out
  says '4 map tasks' out.txt
  says 'opening an object counts as 256 KiB' out.txt

  seq 100 700 | tr 0-9 a-j >words.txt
  expect 0 mr run --local=2 wordcount words.txt -r 40 -o s3://b/out
  at_most 95 mr cat s3://b/out
  same <(sort out.txt) <(wordcount_oracle words.txt)
  at_most 95 mr verify s3://b/out
}

case_sample_takes_one_request_for_each_place() {
  local i
  mkdir -p s3/bucket/in
  for i in {10..73}; do seq "${i}00000" "${i}19999" >"s3/bucket/in/$i.txt"; done
  start_mock
  # The check of each object takes one request, too.
  at_most 135 mr run --local=2 --dry-run "$plugins/long_keys.so" s3://b/in/ -r 4 -o out
  expect 0 mr run --local=2 "$plugins/long_keys.so" s3://b/in/ -r 4 -o out
  same <(cat out/part-*) <(cat s3/bucket/in/*)
  wc -l out/part-* | awk '$2 != "total" && $1 > 1.15 * 320000 { exit 1 }' || fail "$(wc -l out/part-*)"
}

case_job_that_reads_files_itself() {
  local i
  mkdir -p s3/bucket/in
  for i in {1..50}; do printf '%08d' "$i" 1 >"s3/bucket/in/$i.bin"; done
  start_mock
  # One at submission and one in the task.
  at_most 105 mr run --local=2 "$plugins/formats.so:Cells" s3://b/in/ -r 1 -o -
  same out.txt <(printf 'parts\t50\nsum\t1325\n')
}

case_side_table_of_many_parts() {
  local i
  mkdir -p s3/bucket/items
  for i in {1..50}; do echo "{\"id\":$i,\"name\":\"n$i\"}" >"s3/bucket/items/$i.jsonl"; done
  echo '{"o_orderkey":50,"o_custkey":1}' >orders.jsonl
  start_mock
  at_most 122 mr run --local=1 "$plugins/side_tables.so:ByName" orders.jsonl -f items=s3://b/items -r 1 -o -
  [[ $(cut -f 2 out.txt) == 50 ]] || fail "the job has found '$(<out.txt)'"
}

case_make_lists_each_output_once() {
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'this build has no Parquet module'
  local i
  mkdir -p s3/bucket/in
  for i in {1..90}; do
    printf '{"text":"%s"}\n' "$(seq -s ' ' $((i % 60 * 100)) $((i % 60 * 100 + 40)))" >>"s3/bucket/in/$((i % 3)).jsonl"
  done
  start_mock
  at_most 920 mr make --local=2 dedup s3://b/in -o s3://b/out
  at_most 28 mr make --local=2 dedup s3://b/in -o s3://b/out
  ! grep -q submitted err.txt || fail "a stage ran again: $(<err.txt)"
  expect 0 mr cat s3://b/out
  [[ $(wc -l <out.txt) == 60 ]] || fail "$(wc -l <out.txt) documents instead of 60"
}

run_cases
