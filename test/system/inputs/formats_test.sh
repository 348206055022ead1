#!/usr/bin/env bash
# Tests how files become records: delimiters, stanzas, headers, rows as people save them, growing
# files, and files that the job reads itself.
# shellcheck disable=SC2119  # start_coordinator takes no options here
full=${MR_FULL:-}
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
# shellcheck disable=SC2119  # start_coordinator needs no options

formats=$plugins/formats.so

# records OPTION…: runs a job that prints its records as JSON strings, into $work/records.
records() {
  rm -rf out
  expect 0 mr run --local=2 "$@" -o out -r 0
  clean_output out
  sorted_parts out >records
}

case_delimited() {
  printf 'one;two\n2;;last' >semicolons.txt
  records "$formats:Records" semicolons.txt --input-format 'delimited:;' --split-size 3
  same records <(printf '%s\n' '""' '"last"' '"one"' '"two\u000a2"')
  printf 'a b\0c\nd\0' >names0
  records "$formats:Records" names0 --input-format 'delimited:\0' --split-size 2
  same records <(printf '%s\n' '"a b"' '"c\u000ad"')
  records "$formats:Nul" names0
  same records <(printf '%s\n' '"a b"' '"c\u000ad"')
  expect 2 mr run --local "$formats:Records" names0 --input-format 'delimited:' -o none
  [[ ! -e none ]] || fail 'a refused command made its output'
}

case_stanzas() {
  printf '\nPackage: a\nSize: 1\n\n\nPackage: b\r\nSize: 2\r\n\r\nPackage: c' >packages
  local size
  for size in 1 7 1Mi; do
    records "$formats:Stanzas" packages --split-size "$size"
    same records <(printf '%s\n' '"Package: a\u000aSize: 1"' '"Package: b\u000aSize: 2"' '"Package: c"')
  done
}

save_events() { printf '\xef\xbb\xbfbanner\r\n1 a\r\n x\r\n2 b\r\n boom\r\n3 c\r\n' >events.log; }

case_record_of_several_lines_fails() {
  save_events
  expect 1 mr run --local=1 "$formats:Events" events.log --split-size 15 -o out
  says 'events.log line 4'
  expect 1 mr replay last-m1
  says exploded
  expect 0 mr run --local=1 "$formats:Events" events.log --skip-bad-records 1 --skip-header 1 -o rest
  same <(sorted_parts rest) <(printf '%s\n' '"1 a\u000a x"' '"3 c"')
  records "$formats:Events" events.log --limit 2
  same records <(printf '%s\n' '"1 a\u000a x"' '"banner"')
  expect 1 mr test "$formats:Events" events.log
  says 'events.log line 4' out.txt
  same mr-failing-input.txt <(printf '2 b\n boom\n')
  expect 1 mr test "$formats:Events" events.log --input-format 'start:x|c'
  says 'events.log line 3' out.txt
  says "input-format 'start:x\|c'" out.txt
  printf 'a---b-' >dashes
  expect 0 mr test "$formats:Records" dashes --input-format delimited:-- --expect found --update
  same <(sort found) <(printf '%s\n' '"-b-"' '"a"')
}

case_wrong_pattern() {
  save_events
  expect 2 mr run --local "$formats:Records" events.log --input-format 'start:^[INFO' -o none
  says 'missing terminating'
  records "$formats:Records" events.log --input-format 'start:^>' --split-size 15
  says 'no match for'
  records "$formats:Records" events.log --input-format 'start:^banner$' --split-size 15
  ! grep 'no match for' err.txt || fail 'the first line matches'
}

case_wrong_delimiter() {
  printf 'a\1b\nc\n' >text
  records "$formats:Records" text --input-format 'delimited:\001' --split-size 2
  says 'not octal'
  says '1 file with no match for'
  echo one >line
  records "$formats:Records" text line --input-format 'delimited:\x01' --split-size 2
  ! grep -E 'octal|no match for' err.txt || fail 'the delimiter is right'
}

case_incomplete_group_is_damage() {
  mkdir in
  seq 6 >in/sound
  seq 7 10 | tee in/cut | gzip >in/cut.gz
  tar cf in/cut.tar in/cut
  tar czf in/sound.tgz in/sound
  expect 1 mr run --local=1 "$formats:Records" in/cut.gz --input-format lines:3 -o failed
  says 'line 4: .*--skip-damaged-files'
  says 'record .*cut.gz$'
  printf '%s\n' '[stage.a]' 'input = ["@input"]' "plugin = '$formats:Triples'" >p.toml
  local command
  local -A jobs=([run]=$formats:Triples [make]=p.toml)
  for command in run make; do
    expect 0 mr $command --local=1 "${jobs[$command]}" in --skip-damaged-files -o $command
    says 'left out 3 damaged files'
    same <(sorted_parts $command) <(printf '%s\t2\n' 1 4)
  done
  printf '%s\n' '[stage.a]' 'input = ["@input"]' "plugin = '$formats:Records'" \
    'input-format = "lines:2"' >p.toml
  expect 0 mr make --local=1 p.toml in --skip-damaged-files -o make
  same <(mr cat make | wc -l) <(echo 12)
}

case_python_gets_whole_records() {
  export PATH=$bin:$PATH PYTHONPATH=$source_dir/apps/sdk/python
  printf '%s\n' a b c '' >text
  cat >pairs.py <<'PY'
import millrace

class Pairs(millrace.Job):
    input_format = "lines:2"

    def map(self, record):
        yield record.replace("\n", "+")

if __name__ == "__main__":
    Pairs.main()
PY
  gives() {
    expect 0 python3 -B pairs.py text --local -o - "${@:2}"
    same <(xargs <out.txt) <(echo "$1")
  }
  gives 'a+b c+'
  ! grep input_format err.txt || fail 'the attribute is known'
  gives 'a+b c+' --inline
  gives 'a+b c+' -D mapreduce.job.name=x
  gives 'a b+c+' --as-hadoop --input-format start:b
  gives 'a b c' --zero-terminated --input-format lines
  gives 'a+ +c++' --zero-terminated --input-format delimited:b
  gives 'a c' --split-per-file --input-format delimited:b
  says 'add --zero-terminated'
  printf 'a\0b\nc\n' >text
  gives 'a b+c' --zero-terminated
  says 'records with a NUL'
  expect 0 python3 -Bc 'import millrace, pairs
millrace.make(pairs.Pairs, "text", "out", local=1, input_format="delimited:\0")'
  same <(sorted_parts out) <(printf '%s\n' a b+c+)
  printf '%s\n' 'import millrace' 'class F(millrace.Job): keep = lambda self, row: True' 'F.main()' >f.py
  expect 6 python3 -B f.py text --input-format lines:2 --local -o none
  says 'need a map\(\) without columns'
}

case_groups_of_lines() {
  seq 12 >numbers
  local job=("$formats:Records" numbers --input-format lines:3)
  records "${job[@]}" --split-lines 6
  same out/part-m-00000 <(printf '%s\n' '"7\u000a8\u000a9"' '"10\u000a11\u000a12"')
  expect 6 mr run --local "${job[@]}" --split-lines 4 -o none
  says 'a multiple of N'
  echo 13 >>numbers
  expect 1 mr run --local=1 "${job[@]}" --split-size 10 -o none
  says 'numbers line 13: the last record has only 1 of 3'
  records "${job[@]}" --growing-inputs
  same <(wc -l <records) <(echo 4)
  records "${job[@]}" --limit 1
  same records <(printf '%s\n' '"1\u000a2\u000a3"')
}

case_samples_begin_with_a_record() {
  seq 90000 >numbers
  expect 0 mr run --local=2 "$formats:Triples" numbers --split-size 100K -r 2 -o out
  same <(cut -f1 out/part-*) <(seq 1 3 90000)
  local part
  for part in out/part-*; do (($(wc -l <"$part") > 10000)) || fail "$part is too small"; done
}

case_commands_get_whole_records() {
  printf '@a\n\n+\n\n@b\nG\n+\n@\n' >reads.fq
  local stream=(mr stream --local=1 reads.fq --reduce none -o out --overwrite)
  expect 0 "${stream[@]}" --input-format lines:4 --map 'paste -d, - - - -'
  same <(sorted_parts out) <(printf '%s\n' '@a,,+,' '@b,G,+,@')
  expect 0 "${stream[@]}" --input-format 'start:^@.' --zero-terminated --map "tr '\n\0' ',\n'"
  same <(sorted_parts out) <(printf '%s\n' '@a,,+,' '@b,G,+,@')
  expect 0 "${stream[@]}" -D textinputformat.record.delimiter=$'\n\n' --zero-terminated --map "tr '\n\0' ',\n'"
  same <(sorted_parts out) <(printf '%s\n' '+' '@a' '@b,G,+,@,')
}

case_python_job_is_stale_if_the_format_changes() {
  seq 6 >numbers
  cat >sums.py <<'PY'
import millrace, os

class Sums(millrace.Job):
    def map(self, record):
        yield str(sum(map(int, record.split())))

if __name__ == "__main__":
    times = set()
    for text in ["lines:2", "lines:2", "lines:3", "start:2", "start:6"]:
        millrace.make(Sums, "numbers", "out", local=1, input_format=text)
        times.add(os.stat("out/_SUCCESS").st_mtime_ns)
        print(len(times), *os.popen("cat out/part-*").read().split())
PY
  PATH=$bin:$PATH PYTHONPATH=$source_dir/apps/sdk/python expect 0 python3 -B sums.py
  same out.txt <(printf '%s\n' '1 3 7 11' '1 3 7 11' '2 6 15' '3 1 20' '4 15 6')
}

# The header is left out once per file, whatever the splits are.
case_header_once_per_file() {
  { printf 'name,price\n'; seq 1 300; } >a.csv
  { printf 'name,price\n'; seq 301 400; } >b.csv
  gzip -k b.csv
  seq 1 400 | sed 's/.*/"&"/' | sort >expected
  local size
  for size in 50 333 1Mi; do
    records "$formats:Records" a.csv b.csv.gz --skip-header 1 --split-size "$size"
    same records expected
    expect 0 mr counters last
    says 'mr\.header_records +2$' out.txt
  done
  records "$formats:Records" a.csv b.csv --skip-header 1 --input-format csv
  same records expected
  rm -rf out
  "$bin/mrsubmit" run --local=2 "$formats:Records" - --skip-header 1 --split-size 50 -o out -r 0 <a.csv 2>err.txt
  same <(sorted_parts out | sort) <(seq 1 300 | sed 's/.*/"&"/' | sort)
  expect 6 mr run --local "$formats:Records" a.csv --skip-header 1 --input-format whole -o none
}

# save FORMAT…: writes each printf format to a file of its own in the directory "in".
save() {
  local format n=0
  rm -rf in && mkdir in
  for format in "$@"; do
    n=$((n + 1))
    # shellcheck disable=SC2059  # the argument is a format
    printf "$format" >"in/$n"
  done
}

# sums JOB OPTION…: each file in "in" must give the job an amount of 5 for Oslo, and nothing else.
sums() {
  local files=(in/*)
  expect 0 mr run --local=2 "$formats:$1" in -o - --max-attempts 1 "${@:2}"
  same out.txt <(printf 'Oslo\t%s\n' $((5 * ${#files[@]})))
}

# refused JOB FORMAT PATTERN OPTION…: the job fails at this file, and says PATTERN.
refused() {
  save "$2"
  expect 1 mr run --local=2 "$formats:$1" in -o - --max-attempts 1 "${@:4}"
  says "$3"
}

case_csv_as_saved() {
  save 'id,city,amount,note\r1,Oslo,2,a\r2,Oslo,3,b\r' \
    'id,city,amount\r\n1,Oslo,2\r2,Oslo,3\n' \
    'id,city,amount\r\r\n1,Oslo,2\r\r\n2,Oslo,3\r\r\n' \
    '\n,,\nid,city,amount\n\n1,Oslo,2\n  \n,,\n"","",""\n5" nail,Oslo,3\n\n\x1a' \
    'id;city;amount;a,b\n1,5;Oslo;2;x\n2;Oslo;3;y\n3,5;Oslo;0;1,2\n4;Oslo;0;z\n' \
    'id\tcity\tamount\n1, 2\tOslo\t5\n' \
    '"id"|"city"|"amount"\n1|"Oslo"|5\n' \
    '\xef\xbb\xbfsep=:\r\nid:city:amount\r\n1:Oslo:5\r\n' \
    ' ID ,City,AMOUNT\xc2\xa0\n1,Oslo,5\n' \
    'id, city, amount\n"1, 2", "Oslo", 5\n' \
    'id,city,amount\n1,Oslo,2,\n2,Oslo,3,\n' \
    '\xef\xbb\xbfid,city,amount\n1,Oslo,2\n\xef\xbb\xbfid,city,amount\n2,Oslo,3\n'
  sums Named
  expect 0 mr counters last
  says 'mr\.empty_rows +6$' out.txt
  sums Named --input-format lines --split-size 16
  expect 0 mr test "$formats:Named" in --rounds 1 --expect tested --update
  same tested <(printf 'Oslo\t60\n')
  save 'id;note;city;amount\n1;"a\nb;c";Oslo;5\n'
  gzip in/1
  sums Named
  save '1;Oslo;2\r2;Oslo;3\r\r' '1,Oslo,5,a;b\n\n' 'sep=|\n1|Oslo|5\n'
  sums Numbered
}

case_csv_with_a_title() {
  save 'Sales 2025\nid,city,amount\n1,Oslo,5\n' 'Sales, 2025;;\n;;\nid;city;amount\n1;Oslo;5\n' \
    'Shop,Place,Money\nid,city,amount\n1,Oslo,5\n' 'id,city,amount\n1,Oslo,5\n'
  sums Named --skip-header 1
  sums Named --skip-header 1 --input-format lines --split-size 16
  expect 0 mr test "$formats:Named" in --skip-header 1 --rounds 1 --expect tested --update
  same tested <(printf 'Oslo\t20\n')
  save 'id,city,amount\n,,EUR\n1,Oslo,5\n'
  sums Named --skip-header 2
  save 'sep=,\nid,city,amount\n1,Oslo,5\n'
  sums Numbered --skip-header 1
  sums Numbered --skip-header 2
  refused Named 'Sales,,\n,,\nid,city,amount\n1,Oslo,5\n' 'title.*--skip-header 2' --skip-bad-records 9
}

case_csv_that_is_unclear() {
  refused Named 'id,city,amount\n1,Oslo,1,234.50\n' 'has 4 fields, but the first line names 3'
  refused Named 'id,city,amount,note\n1,Oslo,2,\n2,Oslo,1,234.50,\n' 'has 5 fields'
  refused Named 'a,b;city;amount\n1,5;Oslo;5\n' "use --csv-separator ';'"
  refused Numbered '1;Oslo;2,5\n' "choose one, as in --csv-separator ';'"
  save '1,Oslo,5,a|b\n2,Oslo,7,c|d\n'
  expect 0 mr run --local "$formats:Numbered" in -o doubtful
  says 'MR3319'
  expect 1 mr run --local "$formats:Numbered" in -o strict --strict 0.4
  says 'MR3319 is denied'
  expect 0 mr run --local "$formats:Numbered" in -o chosen --strict 0.4 --csv-separator ,
  save 'id|name,city,amount\n1|a,Oslo,5\n'
  expect 1 mr run --local "$formats:Numbered" in -o skipped --strict 0.4 --skip-header 1
  says 'MR3319 is denied'
  save 'id,city,amount\n1|a,Oslo,5\n'
  expect 0 mr run --local "$formats:Numbered" in -o clear --strict 0.4 --skip-header 1
  save 'id,city,amount\n1,Z\xfcrich,5\n'
  expect 0 mr run --local=2 "$formats:Named" in -o out
  says 'not UTF-8'
}

case_csv_separator() {
  save 'id#city#amount\n"1\n2"#Oslo#5\n'
  sums Named --csv-separator '#'
  sums Named --csv-separator '#' --then "$formats:Pairs"
  echo 'csv-separator = "#"' >job.toml
  sums Named --spec job.toml
  expect 0 mr test "$formats:Named" in --csv-separator '#' --rounds 1
  refused Named 'id#city#amount\n1#Oslo#five\n' "'five' is not a number" --csv-separator '#'
  expect 1 mr replay "$(grep -oE -m 1 'L[0-9]+-m[0-9]+' err.txt | head -1)"
  says "'five' is not a number" <(cat out.txt err.txt)
  expect 2 mr run --local "$formats:Named" in -o none --csv-separator ';;'
  expect 6 mr run --local "$formats:Records" in -o none --csv-separator tab
  says 'does not read CSV rows'
}

case_json_lines_and_pairs_as_saved() {
  local two='{"city":"Oslo","amount":2}' three='{"city":"Oslo","amount":3,"a":NaN,"b":-Infinity}'
  save "\n$two\n \t\n$three\n\n" "$two\r$three\r" "$two\r\r\n\xef\xbb\xbf$three\r\n"
  sums Objects --split-size 16
  save "made today\r$two\r$three\r"
  sums Objects --skip-header 1 --split-size 16
  refused Objects "[$two,\n$three]\n" "jq -c '\.\[\]'"
  save 'Oslo\t2\n\nOslo\t3\n\n' 'Oslo\t2\rOslo\t3\r'
  sums Pairs --split-size 4
}

case_malformed_rows_are_skipped_in_one_attempt() {
  save '{"city":"Oslo","amount":5}\n'
  seq 20 >>in/1
  expect 0 mr run --local=2 "$formats:Objects" in -o out --split-size 1Mi --skip-bad-records 20
  same <(sorted_parts out) <(printf 'Oslo\t5\n')
  same <(grep -o '"record":[0-9]*' out/_bad/*) <(seq 2 21 | sed 's/^/"record":/')
  ! grep 'now skipped' err.txt || fail 'an attempt has failed'
  expect 1 mr run --local=2 "$formats:Objects" in -o more --split-size 1Mi --skip-bad-records 19 \
    --max-attempts 1
  says 'failed: .*had already skipped 19 bad records'
  # What map() refuses counts against the same limit.
  echo '{"city":"Oslo"}' >>in/1
  sums Objects --split-size 1Mi --skip-bad-records 21
  expect 1 mr run --local=2 "$formats:Objects" in -o more --split-size 1Mi --skip-bad-records 20
}

case_limits_are_not_retried() {
  start_coordinator
  start_worker w1
  start_worker w2
  wait_for 20 'both workers are there' bash -c "((\$('$bin/mrsubmit' workers | grep -c ' alive') == 2))"
  seq 257 >names
  expect 1 mr run "$formats:Scatter" names -o out
  says 'above the limit of 256 outputs'
  says ' 1 attempt$'
  { printf '1,"' && head -c 70M /dev/zero | tr '\0' x; } | gzip -1 >open.gz
  expect 1 mr run "$formats:Numbered" open.gz -o out
  says 'does not end within 64.0 MiB'
  says ' 1 attempt$'
  stop_cluster
}

# A job reads a log to which another program appends.
case_growing_log() {
  start_coordinator
  { seq 1 2000; printf 'half'; } >app.log
  expect 0 mr run "$formats:Records" app.log --growing-inputs -r 0 -o out --detach
  printf ' a line\nmore\n' >>app.log  # before any worker has opened the file
  start_worker w1
  expect 0 mr wait last
  same <(sorted_parts out | sort) <(seq 1 2000 | sed 's/.*/"&"/' | sort)
  expect 0 mr counters last
  says 'mr\.unfinished_lines +1$' out.txt
  # Without the option, a changed file fails the job.
  kill -STOP "$worker"
  expect 0 mr run "$formats:Records" app.log -r 0 -o other --detach
  echo more >>app.log
  kill -CONT "$worker"
  expect 1 mr wait last
  expect 0 mr explain last
  says 'app\.log changed since the job was submitted: it had [0-9]+ bytes, modified at 20[0-9-]*T.*--growing-inputs' out.txt
  stop_cluster
}

case_file_that_the_job_reads_itself() {
  local i parts
  for i in $(seq 1 1000); do printf '%08d' "$i"; done >cells
  for parts in 1 7; do
    rm -rf out
    expect 0 mr run --local=2 "$formats:Cells" cells -o out --splits-per-file "$parts"
    same <(sorted_parts out) <(printf 'parts\t%s\nsum\t500500\n' "$parts")
  done
  printf '0000000100000002WRONG..!' >bad
  expect 1 mr run --local=2 "$formats:Cells" bad -o none --max-attempts 1
  says "'WRONG\.\.!' is no number"
  says '/bad byte 16'
  expect 1 mr run --local=2 "$formats:Cells" bad -o none --max-attempts 1 -P wrong=abort
  says '/bad byte 16'
  expect 6 mr run --local=2 "$formats:Records" cells --input-format file -o none -r 0
  says 'reads records, not files'
  expect 6 mr run --local=2 "$formats:Cells" cells --input-format lines -o none
  expect 0 mr test "$formats:Cells" cells
}

# Both machines have a file of this name, size and time, but with other bytes.
case_worker_with_another_disk() {
  ((EUID == 0)) || skip 'mounting file systems needs root'
  mkdir data
  echo 'the right bytes' >data/a.txt
  touch -d '2026-01-01 12:00' data/a.txt
  start_coordinator
  # shellcheck disable=SC2016  # the inner shell expands
  spawn w1 unshare -m bash -c 'mount -t tmpfs mr-test "$0" && echo "the wrong bytes" >"$0/a.txt" &&
    touch -d "2026-01-01 12:00" "$0/a.txt" && exec "$@"' "$work/data" \
    "$bin/mrworker" -c "file:$work/cluster.json" --name w1 --http off --scratch "$work/scratch-w1"
  start_worker w2
  wait_for 20 'both workers are there' bash -c "((\$('$bin/mrsubmit' workers | grep -c ' alive') == 2))"
  kill -STOP "$worker"  # the other one must try first
  expect 0 mr run "$formats:Records" data/a.txt -r 0 -o out --detach
  wait_for 8 'the worker is noticed' bash -c "'$bin/mrsubmit' status last -v | grep -q 'w1.*does not have the bytes'"
  kill -CONT "$worker"
  expect 0 mr wait last
  same <(sorted_parts out) <(echo '"the right bytes"')
  stop_cluster
}

# hard_csv SEED: makes the files in $work/hard, and their rows by Python's csv in $work/rows.
hard_csv() {
  rm -rf hard
  python3 "$source_dir/test/system/helpers/csv_files.py" make hard "$1"
  python3 "$source_dir/test/system/helpers/csv_files.py" read hard | sort >rows
}
# each_row_once: the job in $work/out has these rows, and shows no trace of a wrong guess.
each_row_once() {
  clean_output out
  same <(sorted_parts out | sed 's/\t1$//') rows
  expect 0 mr counters last
  says "mr\.map_input_records +$(($(wc -l <rows) + 5))\$" out.txt  # with the headers
  expect 0 mr status last -v
  if grep -E 'no row|skipped|deterministic|failed' out.txt; then fail 'a wrong guess shows'; fi
}

case_csv_is_split() {
  local quote
  for quote in '' '"'; do
    seq 2000 | sed "s/.*/&,${quote}Oslo$quote,1/; 1i id,city,amount" >table.csv
    expect 0 mr run --local=2 "$formats:Named" table.csv -o out --overwrite --split-size 4Ki
    same <(sorted_parts out) <(printf 'Oslo\t2000\n')
    expect 0 mr tasks last
    says '[0-9]-m5 ' out.txt
    if grep aborted out.txt; then fail 'a map has run twice'; fi
  done
}

# The command leaves out the first record of its task, which is right only if there is one task.
case_csv_with_a_header_that_the_job_handles_is_not_split() {
  seq 100000 | sed 's/.*/&,Oslo,1/' >bare.csv
  sed '1i id,city,amount' bare.csv >table.csv
  local stream=(mr stream --local=2 --input-format csv -r 0 -o out --overwrite)
  expect 0 "${stream[@]}" table.csv --map 'tail -n +2'
  same <(cat out/part-*) bare.csv
  expect 0 mr run --local=2 --like last -o again --dry-run
  says ': 1 map task,' out.txt
  says 'maps +CSV files are not split, because the first row of .*table.csv may be a header' out.txt
  local arguments
  for arguments in bare.csv 'table.csv --skip-header 1' 'table.csv --split-size 700Ki'; do
    # shellcheck disable=SC2086  # several arguments
    expect 0 "${stream[@]}" $arguments --map cat --dry-run
    says ': 2 map tasks,' out.txt
  done
  expect 0 mr run --local=2 "$formats:Named" table.csv -o named --dry-run
  says ': 2 map tasks,' out.txt
  head -n 1000 table.csv >small.csv
  expect 0 mr run --local=2 "$formats:Named" small.csv -o named --dry-run
  says ': 1 map task,' out.txt
}

case_csv_that_defeats_the_guess() {
  local seed seeds=1 wrong
  [[ -z $full ]] || seeds=8
  start_coordinator
  start_worker w1 --slots 3
  for seed in $(seq "$seeds"); do
    hard_csv "$seed"
    for wrong in CopiedRows:take CopiedRows:abort CopiedRows:bad CountedRows:fatal CountedRows:take; do
      expect 0 mr run "$formats:${wrong%:*}" hard -P "wrong=${wrong#*:}" -o out --overwrite --detach \
        --split-size $((700 + 37 * seed)) --max-attempts 1 --skip-bad-records 5 --audit fail
      expect 0 mr wait last
      each_row_once
    done
  done
  expect 0 mr events j4
  says 'guessed its first CSV row, so this does not count' out.txt
  expect 0 mr verify last --rerun 5
  rm -r out
  expect 0 mr stream hard/ambiguous --input-format csv --skip-header 1 --map cat -r 0 -o out \
    --split-size 300
  same <(cat out/part-* | tr -d '\r') <(tail -n +2 hard/ambiguous | tr -d '\r')
  stop_cluster
}

# Wrong attempts hang, which keeps the job running while it is disturbed.
case_csv_guesses_with_kills_and_a_resume() {
  [[ -n $full ]] || skip 'only with MR_FULL'
  hard_csv 1
  start_coordinator --worker-timeout 4s
  start_worker w1 --slots 2
  start_worker w2 --slots 2
  local job=(hard -P wrong=hang -o out --overwrite --split-size 700 --detach)
  expect 0 mr run "$formats:CountedRows" "${job[@]}"
  wait_for 20 'a map is completed' bash -c "'$bin/mrsubmit' tasks j1 | grep -q completed"
  expect 0 mr kill j1
  mr wait j1 >/dev/null 2>&1 || true
  expect 0 mr run --like j1 --resume "$formats:CountedRows" -o out --overwrite --detach
  expect 0 mr wait j2
  each_row_once
  expect 0 mr run "$formats:CopiedRows" "${job[@]}"
  wait_for 20 'a map is completed' bash -c "'$bin/mrsubmit' tasks j3 | grep -q completed"
  crash_coordinator
  kill -KILL "$worker"
  revive_coordinator
  expect 0 mr wait j3
  each_row_once
  stop_cluster
}

case_csv_with_a_bad_row_in_a_later_split() {
  hard_csv 1
  local line offset
  line=$(($(wc -l <hard/ambiguous) + 1))
  offset=$(wc -c <hard/ambiguous)
  echo 'bad,x,y' >>hard/ambiguous
  start_coordinator
  start_worker w1 --slots 2
  local run=(mr run "$formats:CountedRows" hard/ambiguous -o out --split-size 300 --max-attempts 1)
  expect 1 "${run[@]}" -P wrong=fatal
  says "ambiguous line $line\b"
  local task
  task=$(grep -oE 'j1-m[0-9]+' err.txt | tail -1)
  expect 1 mr replay "$task"
  cat out.txt >>err.txt
  says 'bad,x,y'
  expect 0 "${run[@]}" -P wrong=bad --skip-bad-records 1
  [[ $(cat out/_bad/* | wc -l) == 1 ]] || fail "other rows were skipped: $(cat out/_bad/*)"
  says "\"offset\": ?$offset," out/_bad/*
  stop_cluster
}

run_cases
