#!/usr/bin/env bash
# Tests how jobs that read or write tables are submitted: options, refusals, chains and reports.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

jobs=$plugins/table_stages.so
totals='{"host":"a","bytes":101}
{"host":"b","bytes":20}'

run_here() { mr run --local=2 "$@"; }
from_stdin() { "$bin/mrsubmit" run --local=2 "${@:2}" <"$1" 2>err.txt; }
has_totals() { same <(mr cat "$1" | sort) <(echo "$totals"); }

write_text() {
  printf '{"host":"%s","bytes":%d}\n' a 1 b 20 a 100 >v.jsonl
  printf 'host;bytes\na;1\nb;20\na;100\n' >v.csv
}

# with_pyarrow: runs the Python code on standard input, which can use pa and pq.
with_pyarrow() {
  export PYTHONPATH=$source_dir/build/tools/python${PYTHONPATH:+:$PYTHONPATH}
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'the Parquet module is not built'
  python3 -c 'import importlib.util as u; exit(u.find_spec("pyarrow") is None)' ||
    skip 'there is no pyarrow; scripts/setup --tests gets it'
  python3 -c "import pyarrow as pa, pyarrow.parquet as pq
$(cat)"
}
write_parquet() {
  with_pyarrow <<'PYTHON'
visits = {"host": ["a", "b", "a"], "bytes": [1, 20, 100], "user": ["ada lovelace", None, "ada"]}
pq.write_table(pa.table(visits), "v.parquet", row_group_size=2)
pq.write_table(pa.table({"host": ["a"], "bytes": ["1"]}), "text.parquet")
sizes = [None if row == 1202 else 1 for row in range(1, 1501)]
pq.write_table(pa.table({"host": ["a"] * 1500, "bytes": sizes}), "null.parquet", row_group_size=500)
PYTHON
}

case_columns_let_any_job_read_a_table() {
  write_parquet
  expect 0 run_here wordcount v.parquet --columns user -o words
  same <(sorted_parts words) <(printf 'ada\t2\nlovelace\t1\n')
  says '^  nulls +1 null value left out \(mr\.null_values\)'
  expect 0 mr stream --local=2 v.parquet --columns host --map cat --reduce 'uniq -c' -r 1 -o -
  same <(tr -d ' \t' <out.txt) <(printf '2a\n1b\n')
  expect 6 run_here wordcount v.parquet -o refused
  says 'v\.parquet looks like Parquet.*--columns NAME \(it has host, user\).*mr::Rows.*MR0313'
  expect 6 run_here wordcount v.parquet --columns host,user -o refused
  says '--columns takes one name'
  expect 6 run_here wordcount v.parquet --columns bytes -o refused
  says 'of type int64.*--columns needs a column of text'
}

case_bad_tables_are_refused_or_named() {
  write_parquet
  expect 6 run_here "$jobs:Misspelt" v.parquet -o out
  says "v\.parquet has no column 'hots'; it has host, bytes, user.*MR0314"
  expect 6 run_here "$jobs:Traffic" v.parquet text.parquet -o out --dry-run
  says "text\.parquet .*'bytes'.*text.*int64.*MR0314"
  head -c 200 v.parquet >cut.parquet
  expect 6 run_here "$jobs:Traffic" cut.parquet -o out
  says 'cut\.parquet is truncated.*MR0314'
  [[ ! -e out ]] || fail 'a refused job left its output'
  expect 0 run_here "$jobs:WithAgent" v.parquet -o out --dry-run
  says "'agent'"
  expect 1 run_here "$jobs:Traffic" null.parquet -o out --split-size 1Ki
  says 'null\.parquet row 1,202, column bytes: null'
}

case_options_of_parquet_output_survive_repetition() {
  write_parquet
  mkdir spark
  cp v.parquet spark/part-00000-1f0c.c000.snappy.parquet
  touch spark/_SUCCESS spark/.part-00000-1f0c.c000.snappy.parquet.crc
  cp v.parquet spark/_metadata
  expect 0 run_here "$jobs:Traffic" spark -o zstd -r 1
  expect 0 run_here --like L1 -o json --output-format jsonl
  same json/part-r-00000 <(echo "$totals")
  expect 0 run_here "$jobs:Traffic" spark/* -o snappy -r 1 --compress-output snappy --row-group-size 1Ki
  mr describe L3 --spec >job.toml
  says '^row-group-size = "1024"' job.toml
  expect 0 run_here "$jobs:Traffic" --spec job.toml -o again
  expect 0 run_here "$jobs:Traffic" again -o none -r 1 --compress-output none
  has_totals none
  with_pyarrow >codecs.txt <<'PYTHON'
for name in "zstd", "snappy", "again", "none":
    print(pq.read_metadata(name + "/part-r-00000.parquet").row_group(0).column(0).compression)
PYTHON
  same codecs.txt <(printf '%s\n' ZSTD SNAPPY SNAPPY UNCOMPRESSED)
}

case_chains_pass_rows_on() {
  write_parquet
  expect 0 run_here "$jobs:Traffic" v.parquet -o out --then :Large --then :Traffic -r 1 --keep-stages
  [[ -e out/_stage1/part-r-00000.parquet && -e out/_stage2/part-m-00001.parquet ]] || fail "$(find out)"
  same <(mr cat out) <(echo '{"host":"a","bytes":101}')
  expect 0 run_here "$jobs:Traffic" v.parquet -o - --then grep -P 'pattern="b"'
  says '\{"host":"b","bytes":20\}' out.txt
  expect 6 run_here "$jobs:Traffic" v.parquet -o refused --then :Misspelt
  says "stage 2 \(Misspelt\) cannot read the output of stage 1 \(Traffic\), which has no column 'hots'"
  expect 6 run_here "$jobs:Large" v.parquet -o refused --then wordcount
  says 'a later stage reads text'
  [[ ! -e refused ]] || fail 'a refused chain left its output'
}

case_standard_input_is_a_table() {
  write_text
  write_parquet
  same <(from_stdin v.parquet "$jobs:Traffic" - -o - | sort) <(echo "$totals")
  same <(from_stdin v.jsonl "$jobs:Traffic" - -o - | sort) <(echo "$totals")
  same <(from_stdin v.csv "$jobs:Traffic" - --input-format csv -o - | sort) <(echo "$totals")
}

case_csv_tables_are_split() {
  { printf 'Visits\nhost:bytes\n' && printf '"a\nb":%d\n' {1..300}; } >v.txt
  local options=(v.txt --input-format csv --csv-separator : --skip-header 1 --split-size 1Ki)
  expect 0 run_here "$jobs:Traffic" "${options[@]}" -o -
  says ' 3 map, '
  same out.txt <(printf '%s\n' '{"host":"a\nb","bytes":45150}')
  expect 0 run_here wordcount --columns host "${options[@]}" -o - -r 1
  same out.txt <(printf 'a\t300\nb\t300\n')
}

case_per_file_gives_each_file_a_part() {
  seq 1000 >a.txt
  : >b.txt
  echo last >c.txt
  expect 0 mr stream --local=2 ./?.txt --map 'wc -l' --reduce none --per-file -o out
  same <(cat out/part-m-00000 out/part-m-00002) <(printf '1000\n1\n')
  expect 0 run_here wordcount ./?.txt -r 0 --per-file -o plan --dry-run
  says ': 3 map tasks, 0 reduce' out.txt
  says 'maps +one for each file' out.txt
  expect 0 mr stream --local=2 -input a.txt -output plan -mapper cat -numReduceTasks 0 --per-file --dry-run
  expect 6 run_here wordcount ./?.txt --per-file -o refused
  says 'give -r 0'
}

case_without_the_module() {
  write_text
  mkdir -p prefix/bin
  cp "$bin"/mr{submit,task,worker,coordinator} prefix/bin
  local bin=$work/prefix/bin
  expect 6 run_here "$jobs:Traffic" v.jsonl -o out
  says 'millrace-parquet.*--output-format jsonl.*MR0315'
  expect 6 run_here "$jobs:Large" v.jsonl -o out --then :Traffic
  says 'stage 2: .*MR0315'
  printf 'PAR1\x01\0\0\0PAR1' >v.parquet
  expect 6 run_here "$jobs:Large" v.parquet -o out
  says 'millrace-parquet.*MR0315'
  expect 6 run_here "$plugins/wordcount.so" v.parquet -o out
  says '--columns NAME, or'
  expect 0 run_here "$jobs:Large" v.jsonl v.csv -o out --then :Traffic --output-format jsonl
  same <(sorted_parts out) <(echo '{"host":"a","bytes":200}')
  mr doctor --local >out.txt || true
  says '^! +parquet +the module is missing' out.txt
}

# traced NAME ARGUMENT…: runs a job. The dynamic linker lists what each process loads in NAME.PID.
traced() { LD_DEBUG=files LD_DEBUG_OUTPUT=$work/$1 "$bin/mrsubmit" run --local=1 "${@:2}"; }

case_small_jobs_load_little() {
  write_parquet
  expect 0 python3 "$source_dir/test/system/tables/startup_test.py" "$build_dir"
}

case_text_jobs_neither_load_arrow_nor_check_tables() {
  write_text
  expect 0 traced text wordcount v.jsonl -o words
  grep -q 'initialize program: .*mrtask' text.* || fail 'mrtask was not traced'
  ! grep -E 'libarrow|parquet\.so' text.* || fail 'a job on text loads Arrow'
  expect 0 traced json "$jobs:Traffic" v.jsonl -o rows --output-format jsonl
  ! grep -E 'libarrow|parquet\.so' json.* || fail 'a job on JSON lines loads Arrow'
  # Both plugins are known by now, so mrsubmit starts mrtask only to check tables.
  expect 0 traced plan wordcount v.jsonl -o plan --dry-run
  expect 0 traced check wordcount v.jsonl -o plan --dry-run --columns host
  starts() { cat "$1".* | grep -c 'initialize program: .*mrtask' || true; }
  (($(starts plan) + 1 == $(starts check))) || fail "mrtask ran $(starts plan) and $(starts check) times"
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'this build lacks Apache Arrow'
  expect 0 mr doctor --local
  says '^ok parquet +the module is .*parquet\.so' out.txt
}

case_resume_reuses_maps_for_another_format() {
  write_parquet
  start_coordinator
  start_worker w1
  expect 1 mr run "$jobs:Traffic" v.parquet null.parquet -o out -r 1 --split-size 1Ki
  expect 0 mr run --like j1 --resume --skip-bad-records 1 --output-format jsonl -o out
  says 'map tasks were finished by j1 and are reused'
  same out/part-r-00000 <(printf '{"host":"%s","bytes":%d}\n' a 1600 b 20)
  stop_cluster
}

run_cases
