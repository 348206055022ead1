#!/usr/bin/env bash
# Commands as map and reduce: mrsubmit stream, the files that travel with a job, and the Python
# module.
# shellcheck disable=SC2016,SC2119  # other shells expand; start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

python=$source_dir/apps/sdk/python
# The words of in.txt, one per line.
split_words='tr " " "\n"'

texts() {
  printf 'the cat\nthe dog\na cat sat\n' >in.txt
}
# stream ARGUMENTS…: runs a small job here.
stream() { mr stream --local=2 "$@"; }

case_counts_like_the_shell() {
  mkdir books
  cp "$data/kjv/"*.txt books/
  expect 0 stream books -o out -r 3 --split-size 300k --map "$split_words" --reduce 'uniq -c'
  same <(cat out/part-r-* | sort) <(cat books/* | tr ' ' '\n' | sort | uniq -c | sort)
  clean_output out
}

case_keys_values_and_fields() {
  printf 'b\t2\tx\na\t10\ty\nb\t1\tz\nc\n' >table.tsv
  expect 0 stream table.tsv -o one -r 1 --map cat --reduce cat
  same <(sort one/part-r-00000) <(sort table.tsv)
  # A line without a value ends with the tab only if that is asked for.
  expect 0 stream table.tsv -o tabs -r 1 --map cat --reduce cat --trailing-tab
  says "^c$tab\$" tabs/part-r-00000
  expect 0 stream table.tsv -o sorted -r 1 --map cat --reduce cat --sort-fields '-k2,2nr -k1,1'
  same sorted/part-r-00000 <(printf 'a\t10\ty\nb\t2\tx\nb\t1\tz\nc\n')
  # Equal first fields go to the same task, and both fields are the key.
  seq 1 300 | sed "s/^\(.*\)\(.\)\$/k\2$tab\1\2/" >pairs.tsv
  expect 0 stream pairs.tsv -o parts -r 4 --map cat --reduce 'cut -f1 | uniq' --key-fields 2 --partition-fields 1
  same <(cat parts/part-r-* | sort) <(cut -f1 pairs.tsv | sort -u)
  expect 0 stream table.tsv -o other -r 1 --map 'tr "\t" ,' --reduce cat --separator ,
  same <(sort other/part-r-00000) <(tr '\t' , <table.tsv | sort)
}

case_output_and_input_forms() {
  printf 'b,2\na,1\nc\n' >in.txt
  expect 0 stream in.txt -o out -r 1 --map cat --reduce cat --separator , --output-separator :
  same out/part-r-00000 <(printf 'a:1\nb:2\nc\n')
  printf 'x\ny\n' >more.txt
  expect 0 stream in.txt more.txt -o names -r 1 --split-size 1M --split-per-file --map 'wc -l; echo "${mapreduce_map_input_file##*/} $mapreduce_map_input_length"' --reduce cat
  same names/part-r-00000 <(printf '2\n3\nin.txt 10\nmore.txt 4\n')
  # A program that travels with the job needs no path.
  printf '#!/bin/sh\nexec tr a-z A-Z\n' >upper
  chmod +x upper
  expect 0 stream more.txt -o upper-case -r 1 --map upper --reduce cat --ship upper
  same upper-case/part-r-00000 <(printf 'X\nY\n')
}

case_strict_mode_passes_lines_without_returns() {
  local copy=(stream in.txt -o out --overwrite --reduce none --map cat --split-size 1Mi)
  printf 'a\r\n\r\nb\rc\nd\r\n' >in.txt
  expect 0 "${copy[@]}"
  same out/part-* in.txt
  expect 0 "${copy[@]}" --strict 0.4 --input-format blocks
  same out/part-* in.txt
  expect 0 "${copy[@]}" --input-format lines
  same out/part-* <(printf 'a\n\nb\rc\nd\n')
  mv out lines
  printf '[defaults]\nstrict = "0.4"\n' >mr.toml
  expect 0 "${copy[@]}"
  same out/part-* lines/part-*
  printf '[stage.copy]\nplugin = "stream:stream"\ninput = ["@input"]\nreducers = 0\nparams = { map = "cat" }\n' >p.toml
  expect 0 mr make --local=1 p.toml in.txt -o made
  same <(cat made/part-*) lines/part-*
}

case_without_reduce_tasks() {
  texts
  expect 0 stream in.txt -o out --map 'grep cat' --reduce none
  same <(cat out/part-m-*) <(grep cat in.txt)
  expect 0 stream in.txt -o none -r 0 --map 'grep bird' --accept-exit 1
  prints_nothing cat none/part-m-*
  expect 1 stream in.txt -o fails -r 0 --map 'grep bird' --max-attempts 1
  says "'grep bird' ended with exit code 1"
}

case_combiner_sees_sorted_lines() {
  texts
  # sum: adds up the numbers of equal keys, and fails if the keys are not sorted
  cat >sum.awk <<'AWK'
BEGIN { FS = OFS = "\t" }
$1 < key { exit 3 }
NR > 1 && $1 != key { print key, n; n = 0 }
{ key = $1; n += $2 }
END { if (NR) print key, n }
AWK
  expect 0 stream in.txt -o out -r 2 --ship sum.awk --map "$split_words | sed 's/\$/${tab}1/'" --combine 'awk -f sum.awk' --reduce 'awk -f sum.awk'
  same <(cat out/part-r-* | sort) <(printf 'a\t1\ncat\t2\ndog\t1\nsat\t1\nthe\t2\n')
  # With little memory, a map task needs several combiners, one after the other.
  seq 100001 200000 | sed 's/.*\(..\)$/k\1\t1/' >many.txt
  expect 0 stream many.txt -o many -r 1 --ship sum.awk --split-size 100M --task-memory 2Mi --map cat \
    --combine 'awk -f sum.awk && echo reporter:counter:combiners,started,1 >&2' --reduce 'awk -f sum.awk'
  same many/part-r-00000 <(seq 100 199 | sed 's/.\(..\)/k\1\t1000/')
  says 'combiners\.started [2-9]'
}

case_counters_and_status() {
  texts
  expect 0 stream in.txt -o out -r 1 --reduce cat \
    --map 'while read -r line; do echo "$line"; echo "reporter:counter:a,b,rows,2" >&2; echo "reporter:status:at $line" >&2; echo "reporter:counter:bad" >&2; done'
  says 'a,b\.rows 6'
  mr logs last --all-attempts >log.txt
  says 'reporter:counter:bad' log.txt
  ! grep -q 'reporter:status\|rows,2' log.txt || fail 'reports are in the log'
  seq 1 1000000 >numbers.txt
  expect 0 stream numbers.txt -o first -r 1 --split-size 100M --map 'head -1' --reduce cat
  says 'stream\.records_not_read [1-9]'
}

# Whatever a command does, the job ends, and soon.
case_commands_that_misbehave() {
  seq 1 300000 >numbers.txt  # 2 MB: more than a pipe holds
  local name command expected
  while IFS='|' read -r name expected command; do
    expect "$expected" stream numbers.txt -o "out-$name" -r 1 --split-size 100M --max-attempts 1 --map "${command//;;/|}" --reduce 'wc -l'
  done <<'TABLE'
reads-nothing|0|true
reads-one-line|0|head -1
reads-all-first|0|sort -rn ;; cat
writes-first|0|seq 1 400000; cat >/dev/null
one-long-line|0|tr -d "\n"
fails-late|1|cat; exit 3
fails-at-once|1|exit 3
dies|1|kill -SEGV $$
not-there|1|no-such-program
floods-errors|0|seq 1 100000 >&2; cat
leaves-a-process|0|(sleep 30.0417 >/dev/null &) ; cat
fails-and-leaves-one|1|(sleep 30.0417 &) ; exit 3
closes-its-output|0|cat >/dev/null; exec >&-; sleep 0.2
zero-bytes|0|tr 1 "\0"
TABLE
  same out-reads-all-first/part-r-00000 <(echo 300000)
  same out-writes-first/part-r-00000 <(echo 400000)
  same out-reads-one-line/part-r-00000 <(echo 1)
  same out-leaves-a-process/part-r-00000 <(echo 300000)
  [[ ! -e out-fails-late ]] || fail 'a failed job left output'
  pgrep -f '^sleep 30\.0417' >/dev/null && fail 'a process of a command is still there'
  return 0
}

# The output ends when its last writer does, as in a pipe of the shell.
case_late_output_is_kept() {
  texts
  expect 0 stream in.txt -o out -r 0 --split-size 1M --map 'cat; (sleep 1.5; echo late) &'
  same out/part-m-00000 <(cat in.txt && echo late)
  expect 1 stream in.txt -o never -r 0 --split-size 1M --max-attempts 1 --task-timeout 1s --map 'sleep 30 & cat'
  says 'a process that it has started still holds its output'
}

case_input_variables_are_true() {
  mkdir in
  for name in a b c; do echo "$name" >"in/$name"; done
  expect 0 stream in -o named -r 0 --split-size 1M --map 'sed "s/^/${map_input_file##*/} ${MR_INPUT_FILE##*/} /"'
  same named/part-m-00000 <(printf 'a a a\nb b b\nc c c\n')
  # One mapper for all files has no name for its input.
  expect 0 stream in -o unnamed -r 0 --split-size 1M --map 'wc -l; env | grep -ciE "^(mr|map|mapreduce_map)_input.(file|start|offset)=" || true'
  same unnamed/part-m-00000 <(printf '3\n0\n')
}

case_repeated_sort_options_all_count() {
  printf 'a\t9\nb\t10\nc\t9\n' >in.tsv
  expect 0 stream in.tsv -o out -r 1 --map cat --reduce cat --sort-fields='-n -k2,2 -r' --sort-fields=-k1,1r
  same out/part-r-00000 <(printf 'b\t10\nc\t9\na\t9\n')
}

case_cpu_time_includes_commands() {
  texts
  # The loop ends when it has used one second. ulimit -t would count timer ticks, which a busy machine skews.
  echo 'while read -r stat </proc/self/stat; set -- $stat; [ $((${14} + ${15})) -lt 100 ]; do :; done' >burn.sh
  expect 0 mr --json stream --local=1 in.txt -o out -r 0 --split-size 1M --map "sh $work/burn.sh || true"
  says '"(mr\.)?cpu_ms":([0-9]{4,}|9[0-9]{2})\b' out.txt
}

case_failures_tell_where() {
  seq 1 1000000 >numbers.txt
  expect 1 stream numbers.txt -o out -r 0 --split-size 100M --max-attempts 1 --map 'awk "/^500000$/ { exit 3 } 1"'
  says 'ended with exit code 3 in the last MiB before byte [0-9]+ of .*/numbers.txt'
  local byte
  byte=$(grep -oE 'before byte [0-9]+' err.txt | head -1 | grep -oE '[0-9]+')
  # Line 500000 begins at byte 3388889.
  ((byte > 3388889 && byte < 3388889 + (2 << 20))) || fail "byte $byte"
  # A command that stands still.
  expect 1 stream numbers.txt -o out -r 0 --split-size 100M --max-attempts 1 --task-timeout 1s --map 'kill -STOP $$'
  says 'no progress'
}

case_files_travel_with_the_job() {
  start_coordinator
  start_worker w1 --slots 1
  start_worker w2 --slots 1
  texts
  mkdir -p tools/lib packed
  printf '#!/bin/sh\nexec sh lib/words.sh\n' >tools/run.sh
  printf 'tr " " "\\n"\n' >tools/lib/words.sh
  chmod +x tools/run.sh
  echo yes >packed/marker
  tar -czf packed.tgz packed
  expect 0 mr stream in.txt -o out -r 2 --split-size 10 --map './run.sh' --reduce 'uniq -c; cat data/packed/marker' \
    --ship tools/run.sh --ship tools/lib --ship-archive packed.tgz#data
  same <(cat out/part-r-* | sort) <(printf '      1 a\n      1 dog\n      1 sat\n      2 cat\n      2 the\nyes\nyes\n' | sort)
  expect 6 mr stream in.txt -o none --map cat --reduce cat --ship nothing.py
  says 'there is no .*nothing.py'
  # A plugin finds them, too.
  echo 'ls "$MR_FILES"' >commands.txt
  expect 0 mr run "$plugins/commands.so" commands.txt -o by-plugin -r 1 --ship tools/run.sh
  same by-plugin/part-r-00000 <(printf 'run.sh\t1\n')
  stop_cluster
}

# In the map and in the reduce phase, a worker dies with its command, and a command dies alone.
case_deaths_change_nothing() {
  start_coordinator --worker-timeout 3s --heartbeat 200ms
  local name victim pid worker
  for name in w1 w2 w3; do start_worker "$name"; done
  # The first commands of a phase count and write something, and then wait to be killed.
  cat >work.sh <<'SH'
#!/bin/sh
for how in worker command; do
  place=$PLACES/$1-$how
  mkdir "$place" 2>/dev/null || continue
  echo 'reporter:counter:lines,seen,1000' >&2
  echo "too early"
  echo "$$ $MR_WORKER" >"$place/new"
  mv "$place/new" "$place/who"
  exec sleep 100
done
exec awk -v phase="$1" '{ print; n++ } END { print "reporter:counter:lines," phase "," n > "/dev/stderr" }'
SH
  chmod +x work.sh
  seq 1 3000 >in.txt
  spawn_told job "$bin/mrsubmit" --json stream in.txt -o out -r 3 --split-size 3k --ship work.sh --env "PLACES=$work" \
    --map 'work.sh map' --reduce 'work.sh reduce'
  for victim in map-worker map-command reduce-worker reduce-command; do
    wait_for 30 "$victim waits" test -s "$victim/who"
    read -r pid worker <"$victim/who"
    alive "$pid" || fail "$victim has ended by itself"
    name=worker_$worker
    if [[ $victim == *-worker ]]; then kill -KILL "${!name}"; else kill -KILL "$pid"; fi
    wait_gone "$pid" 10
  done
  wait_for 60 'the job ends' grep -q '^exit' job.log
  says '^exit 0$' job.log
  same <(sorted_parts out) <(sort in.txt)
  says '"user":{"lines.map":3000,"lines.reduce":3000}' job.log
  stop_cluster
}

case_options_of_hadoop() {
  texts
  expect 0 mr stream --local=2 -D mapreduce.job.reduces=1 -D my.own.key=7 -input in.txt -output out \
    -mapper "$split_words" -reducer 'sh -c "uniq -c; echo $my_own_key"' -cmdenv LANG=C -partitioner org.apache.hadoop.mapred.lib.HashPartitioner
  says '-D my.own.key: only a variable'
  same out/part-r-00000 <(printf '      1 a\t\n      2 cat\t\n      1 dog\t\n      1 sat\t\n      2 the\t\n7\t\n')
  expect 2 mr stream --local -input in.txt -output o -mapper cat -reducer cat -inputformat SequenceFileInputFormat
  says 'SequenceFileInputFormat has no meaning here'
  expect 2 mr stream --local -input in.txt -output o -mapper cat -reducer cat -mapdebug x
  says '-mapdebug has no meaning here'
  expect 2 mr stream --local -input in.txt -output o -maper cat -reducer cat
  says "unknown option '-maper'. Did you mean -mapper"
}

case_hanging_command_is_explained() {
  texts
  expect 1 stream in.txt -o out -r 1 --max-attempts 1 --task-timeout 2s --map 'sleep 60' --reduce cat
  says "'sleep 60' has read and written nothing for 1 s. Its process is in state S \(sleeping\)"
}

case_usage_errors() {
  texts
  expect 2 stream in.txt -o out --reduce cat
  says '--map COMMAND is missing'
  expect 2 stream in.txt -o out --map cat
  says '--reduce COMMAND is missing'
  expect 2 stream in.txt -o out --map cat --reduce cat -P a=1
  expect 2 stream in.txt -o out --map cat --reduce none --combine cat
  expect 2 stream in.txt -o out --map cat --reduce cat --sort-fields x
  says "'x' is not understood"
  expect 2 stream in.txt -o out --map cat --reduce cat --separator ::
  says "'::' is no separator"
  expect 1 stream in.txt -o out --map no-such-program --reduce cat --max-attempts 1
  says 'there is no program no-such-program here'
  [[ ! -e out ]] || fail 'left over'
}

case_replay_of_a_command() {
  texts
  expect 1 stream in.txt -o out -r 1 --max-attempts 1 --map 'grep -q dog && exit 7; exit 0' --reduce cat
  says "ended with exit code 7"
  expect 1 mr replay last-m0
  says 'ended with exit code 7'
}

case_python() {
  command -v python3 >/dev/null || skip 'python3 is not installed'
  export PYTHONPATH=$python PATH=$bin:$PATH
  says "^version = \"$(mr --version | cut -d' ' -f2)\"\$" "$python/pyproject.toml"
  mkdir books
  head -3000 "$data/kjv/01-pentateuch.txt" >books/one.txt
  strictly python3 "$python/examples/words.py" --local=2 books -o out -r 3 --split-size 300k
  same <(cat out/part-r-* | sort) <(python3 "$python/examples/words.py" --inline books/* | sort)
  printf 'north,mon,10\nnorth,mon,20\nsouth,mon,5\nsouth,tue,50\nbroken\n' >sales.csv
  strictly python3 "$python/examples/averages.py" --local=2 -P min=6 sales.csv -o means -r 1
  same means/part-r-00000 <(printf 'north\tmon\t15.00\nsouth\ttue\t50.00\n')
  says 'sales.malformed_lines 1'
  printf 'a b c\nb c\n' >pages.txt
  strictly python3 "$python/examples/links.py" --local=2 pages.txt -o links -r 1
  same links/part-r-00000 <(printf 'b\ta\nc\ta b\n')
  # A failure shows the exception and the record.
  printf 'import millrace\nclass Bad(millrace.Job):\n  def map(self, line): yield line, 1 / int(line)\nBad.main()\n' >bad.py
  printf '1\n0\n' >ints.txt
  expect 1 python3 bad.py --local=1 ints.txt -o bad --max-attempts 1
  says "at the line '0'"
  says 'ZeroDivisionError'
}

case_strict_mode_keeps_the_separator_before_an_empty_value() {
  printf 'a\t1\nb\t\nc\n' >in.tsv
  expect 0 stream in.tsv -o out -r 1 --map cat --combine cat --reduce cat --strict 0.5
  same out/part-r-00000 in.tsv
}

case_warns_of_likely_mistakes() {
  printf 'a\t1e+05\nb\t\n' >odd.tsv
  expect 0 stream odd.tsv -o odd -r 1 --map cat --combine 'tr a c' --reduce cat --sort-fields -k2,2n \
    --split-size 1Mi -D mapreduce.partition.keycomparator.options=-r \
    -D mapreduce.partition.keypartitioner.options=-k1,1
  same odd/part-r-00000 <(printf 'b\nc\t1e+05\n')
  says 'dropped the separator'
  says 'combiner changed a key'
  says 'ignored an exponent'
  says 'keycomparator.options \(without'
  says 'keypartitioner.options \(without'
  printf 'b\t2eggs\na\t1.5\nc\n' >plain.tsv
  expect 0 stream plain.tsv -o plain -r 1 --split-size 1Mi \
    --map cat --combine tac --reduce cat --sort-fields -k2,2n
  same <(awk '/dropped|changed|exponent/' "$work/err.txt") /dev/null
}

case_hints_at_ship_and_at_stage_params() {
  texts
  expect 1 stream in.txt -o out --map 'cat "$PWD/absent"' --reduce none --max-attempts 1
  says "--ship sends files along.*cat: '?absent"
  printf '[stage.s]\nplugin = "stream"\nmap = "cat"\ninput = ["@input"]\n' >p.toml
  expect 6 mr make --local=1 p.toml in.txt -o made
  says 'stream:stream'
}

run_cases
