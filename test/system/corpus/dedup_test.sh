#!/usr/bin/env bash
# The pipeline dedup. dedup_oracle.py compares its list of removals and its output with those of a
# sequential program.
# shellcheck disable=SC2119  # start_coordinator takes no options here
full=${MR_FULL:-}  # the next line removes it
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
export PYTHONPATH=$source_dir/build/tools/python

if [[ ! -e $build_dir/lib/millrace/parquet/parquet.so ]]; then
  echo 'skipped: this build lacks Apache Arrow'
  exit 77
fi
needs_pyarrow() { [[ -d $PYTHONPATH/pyarrow ]] || skip 'pyarrow is missing; scripts/setup --tests gets it'; }

oracle() { python3 "$source_dir/test/system/corpus/dedup_oracle.py" "$@"; }
dedup() { mr make --local=2 dedup "$@"; }
# is_right ARGUMENT…: the result and the summary of the last command are those of the oracle.
is_right() {
  oracle check "$build_dir" "$@" >oracle.txt || fail "dedup $* differs from the sequential program"
  says "dedup   $(head -1 oracle.txt) \\("
}
checked() {
  expect 0 dedup "$@"
  is_right "$@"
}
has_near_duplicates() { says '^[0-9]{2,} near duplicates' oracle.txt; }
# ran STAGE…: the last command has started jobs for exactly these stages.
ran() { same <(sed -n 's/.* dedup\.\([a-z]*\) submitted.*/\1/p' err.txt | sort -u) <(printf '%s\n' "$@" | sort); }
page() { printf '{"text":"%s"}\n' "$@"; }

# ---- the result

case_any_splits_and_reduces() {
  oracle families in 1 3 1500
  checked in -o a -P id=url
  has_near_duplicates
  checked in -o b -P id=n -P reducers=7 --split-size 60Ki
  checked in -o c -P reducers=1 --split-size 1Gi
}

case_parameters() {
  oracle families in 2 2 600
  sed -i 's/"text":/"body":/' in/*
  checked in -o out -P text=body -P match=exact
  says '^0 near duplicates' oracle.txt
  checked in -o out -P text=body -P words=2 -P bands=20 -P rows=3 -P similarity=0.5
  has_near_duplicates
  page 'on 1 May 2024 it was 17 degrees' 'on 23 May 1999 it was 8 degrees' >numbers.jsonl
  checked numbers.jsonl -o numbers -P fold_digits=true
  says '1 kept, 1 removed'
}

case_senseless_parameters_start_no_stage() {
  local param
  page x >in.jsonl
  for param in similarity={-1,nan,80} words={0,65} rows=0 match=equal reducers=x bands={0,129}; do
    expect 6 dedup in.jsonl -o out -P "$param"
    says "${param%=*}"
    [[ ! -e out ]] || fail "a stage has run with $param"
  done
  says 'not a number from 1 to 1024 / 8 \(rows\)'
  expect 0 dedup in.jsonl -o out -P bands=1 -P rows=1024 -P similarity=1 -P words=64 --dry-run
}

case_equivalent_texts_match() {
  local texts=$source_dir/test/system/corpus/equivalent_texts.py
  python3 "$texts" signatures "$build_dir/test/print_signatures"
  python3 "$texts" pairs >in.jsonl
  expect 0 dedup in.jsonl -o out
  says '600 documents: 300 kept'
  expect 0 dedup in.jsonl -o out -P keep_symbols=true
  says '600 documents: 300 kept'
  expect 0 dedup in.jsonl -o out -P match=exact
  says '600 documents: 600 kept'
}

case_keep_symbols() {
  page 'if a < b then take the first' 'if a > b then take the first' 'I write all of it in C++' \
    'I write all of it in C#' 'let x\u0304 be x\u00b2 for now' 'let x be x2 for now' \
    'f(x, y) = x + y;' 'f( x,y )=x+y ;' >in.jsonl
  checked in.jsonl -o out -P similarity=1
  says '8 documents: 4 kept'
  checked in.jsonl -o out -P similarity=1 -P keep_symbols=true
  same out/part-* <(sed 8d in.jsonl)
}

# Each band of "a b" is a band of "a" or of "b", whose longer variants come first.
case_only_the_first_64_of_a_band_are_compared() {
  local count
  page 'a b.' >in.jsonl
  for count in 63 64; do
    awk -v n="$count" 'BEGIN { while (n--) { dots = dots "."; print "a..." dots; print "b..." dots } print "a b" }' |
      sed 's/.*/{"text":"&"}/' >old.jsonl
    checked in.jsonl -I against=old.jsonl -o out -P words=1 -P rows=1 -P similarity=1
    says "1 document: $((count - 63)) kept"
  done
}

# bzip2 and bgzf are large enough to be split, which would change the positions.
case_compressed_files() {
  oracle families in 3 5 2500
  gzip in/0.jsonl
  zstd -q --rm in/1.jsonl
  bzip2 -1 in/2.jsonl
  : >none
  expect 0 mr run --local=1 dedup:Write in/3.jsonl -f removals=none --compress-output bgzf -o blocks
  mv blocks/part-* in/3.jsonl.gz
  rm in/3.jsonl
  checked in -o out --split-size 20Ki --compress-output gzip
  has_near_duplicates
  gzip -t out/part-m-00004.gz
}

case_parquet() {
  needs_pyarrow
  oracle families in 4 3 900
  for n in 0 1; do
    oracle parquet "in/$n.jsonl" "in/$n.parquet"
    rm "in/$n.jsonl"
  done
  checked in -o out -P id=n --split-size 30Ki
  has_near_duplicates
  expect 6 dedup in/0.parquet -o wrong -P text=n
  says "0.parquet has column 'n' of type int64, but the job reads it as text"
}

# The row groups of other files have null positions, which would fail a task that read them.
case_write_reads_only_its_own_removals() {
  needs_pyarrow
  page 1 2 3 4 >b.jsonl
  python3 - "$(pwd -P)" <<'END'
import sys, pyarrow, pyarrow.parquet
files = [f"{sys.argv[1]}/{name}.jsonl" for name in "aaabbbbcccdd"]
positions = [None] * 2 + [13, 0, 26, 39, 52, 13] + [None] * 4
table = pyarrow.table({"file": files, "position": positions})
pyarrow.parquet.write_table(table, "removals.parquet", row_group_size=2)
END
  page 5 6 >>b.jsonl
  expect 0 mr run --local=1 dedup:Write b.jsonl -f removals=removals.parquet -o out
  same out/part-* <(page 2 6)
}

case_against() {
  oracle families in 5 3 900
  mkdir old
  mv in/1.jsonl old
  checked in -I against=old -o out
  mr -q cat out/_work/decide >removals
  says '"kept_file":"[^"]*/old/1.jsonl"' removals
  says 'dedup   600 documents'
}

case_where_exempts_against() {
  local old
  printf '{"day":%s,"text":"%s"}\n' 2 'an old page' 2 'a new page' 3 'a late page' >in.jsonl
  echo '{"day":1,"text":"an old page"}' >old.jsonl
  expect 0 dedup in.jsonl -I against=old.jsonl --where day=2 -o out
  same out/part-* <(echo '{"day":2,"text":"a new page"}')
  mkdir -p days/day={1,2}
  echo '{"text":"another page"}' >days/day=2/a.jsonl
  echo '{"text":"an old page"}' | tee days/day=1/a.jsonl >undated.jsonl
  for old in days undated.jsonl; do
    expect 0 dedup in.jsonl -I "against=$old" --where day=2 -o "out-$old"
    same "out-$old"/part-* out/part-*
  done
}

# killed_in_each_stage ARGUMENT…: runs on a cluster, one of whose two workers dies in each stage.
killed_in_each_stage() {
  local stage count=0
  start_coordinator --worker-timeout 4s
  start_worker stays
  start_worker "dies$count"
  spawn_told make "$bin/mrsubmit" make dedup "$@"
  for stage in sign pairs groups gather decide write; do
    wait_for 300 "the stage $stage starts" grep -q "dedup.$stage submitted" make.log
    kill -KILL "$worker"
    start_worker "dies$((++count))"
  done
  wait_for 300 'the pipeline ends' grep -q '^exit ' make.log
  cp make.log err.txt
  says '^exit 0$'
  is_right "$@"
}

case_killed_workers() {
  oracle families in 6 4 1500
  killed_in_each_stage in -o out -P reducers=5 --split-size 40Ki
}

case_linux_documentation() {
  [[ -n $full ]] || skip 'only with MR_FULL=1'
  needs_pyarrow
  local docs
  docs=$("$source_dir/test/corpus/linux-docs") || skip "Debian's linux-doc packages are not available"
  mkdir plain mixed
  cp "$docs"/*.jsonl plain
  checked plain -o out -P id=id
  has_near_duplicates
  checked out -o again
  says ' 0 removed'
  checked plain -o small -P reducers=9 --split-size 700Ki
  bzip2 <plain/6.1.jsonl >mixed/6.1.jsonl.bz2
  oracle parquet plain/6.12.jsonl mixed/6.12.parquet
  checked mixed -o formats -P id=id --split-size 1Mi
  killed_in_each_stage plain -o killed -P reducers=5 --split-size 1Mi
}

# Copies need no link, and their sketches are dropped unless a similar text exists.
case_work_for_short_documents() {
  local sketches
  page 'a b c d e f' 'a b c d e f' 'g h i j k l' 'g h i j k l' 'g h i j k l.' 'm n o p q r' >in.jsonl
  checked in.jsonl -o out
  says '6 documents: 3 kept'
  same <(mr -q cat out/_work/pairs | sort -u | wc -l) <(echo 2)
  # A header and two shingles are 20 characters of base64.
  sketches=$(mr -q cat out/_work/gather --columns sketch,values | sed -E 's/"[^"]{20}"/S/' | sort)
  same <(echo "$sketches") <(printf '{"sketch":%s,"values":""}\n' '""' '""' S S S)
  echo '{"node":1,"sketch":"AwAOAAgAAAAAAA=="}' >later.jsonl
  expect 1 mr run --local=1 dedup:Pairs later.jsonl -o links
  says 'layout version 3 instead of 2'
}

# ---- large groups

case_chain() {
  oracle chain 10000 >chain.jsonl
  checked chain.jsonl -o out
  # Each stretch of 20 documents keeps one.
  same <(sed 's/^{"n": \([0-9]*\).*/\1/' out/part-* | awk '{ print int($1 / 20) }' | uniq) <(seq 0 499)
  # Only the loop gets the smallest budget, because reading long texts takes more.
  sed -e 's/^repeat = .*/repeat = { replaces = "pairs", until-zero = "changed", at-most = 20 }\ntask-memory = "1Mi"/' \
    "$plugins/dedup.toml" >small.toml
  expect 0 mr make --local=2 small.toml chain.jsonl -o small -P reducers=6 --until groups
  mr -q cat small/_work/groups/round-"$(sed -n 's/.*\[groups\] done.* \([0-9]*\) rounds$/\1/p' err.txt)" >links
  same <(cut -d, -f2 links | sort -u | wc -l) <(echo 1)
  same <(cut -d, -f1 links | sort -u | wc -l) <(echo 10000)
}

case_group_beyond_the_budget() {
  oracle chain 8000 >chain.jsonl
  expect 1 dedup chain.jsonl -o out -P similarity=1 --task-memory 8Mi
  says 'a group of 8,000 linked documents is too large.*--task-memory.*-P rows'
  expect 0 dedup chain.jsonl -o out -P similarity=1 --task-memory 32Mi
  ran decide summary write
}

# A task that needed memory for each copy would exceed the limit.
case_copies_of_one_page() {
  local count=100000
  [[ -z $full ]] || count=1000000
  awk -v count="$count" 'BEGIN { while (count--) print "{\"text\":\"the same page, over and over again\"}" }' >in.jsonl
  expect 0 dedup in.jsonl -o out --task-memory 8Mi -P bands=2 --json
  same out/part-* <(head -1 in.jsonl)
  same <(mr -q cat out/_work/decide --columns position | cut -d: -f2 | tr -d '}') <(seq 46 46 $((46 * (count - 1))))
  grep -o '"peak_memory_bytes":[0-9]*' out.txt | cut -d: -f2 | sort -n | tail -1 >peak
  grep -q 'MR_SANITIZE:STRING=.' "$build_dir/CMakeCache.txt" || (($(<peak) < 64 << 20)) ||
    fail "a task has used $(<peak) bytes"
}

# ---- repeated runs

case_three_steps_equal_one_run() {
  oracle families all 7 3 900
  mkdir in
  for n in 2 0 1; do
    mv "all/$n.jsonl" in
    expect 0 dedup in -o out
  done
  says '\[sign\] done.* 1 batch, 2 reused'
  is_right in -o out
}

case_second_run_removes_nothing() {
  oracle families in 8 2 900
  checked in -o once
  expect 0 dedup once -o twice
  says ' 0 removed'
  same <(cat once/part-*) <(cat twice/part-*)
}

case_until_decide_and_a_new_similarity() {
  oracle families in 9 2 900
  expect 0 dedup in -o out --until decide
  says 'dedup   900 documents: .* removed .*   out/_work/decide$'
  same <(ls out) <(echo _work)
  checked in -o out
  ran files write
  checked in -o out -P similarity=0.9
  ran decide summary write
  checked in -o out -P similarity=0.9
  says 'dedup is up to date'
}

case_input_changes_after_sign() {
  oracle families in 10 2 300
  start_coordinator
  spawn_told make "$bin/mrsubmit" make dedup in -o out
  wait_for 60 'sign is submitted' grep -q 'dedup.sign submitted' make.log
  kill -STOP "$(<make.pid)"
  start_worker w1
  wait_for 60 'sign ends' compgen -G 'out/_work/sign/*/_SUCCESS' >/dev/null
  sed -i 1d in/1.jsonl
  kill -CONT "$(<make.pid)"
  wait_for 60 'the pipeline ends' grep -q '^exit ' make.log
  says '^exit 6$' make.log
  says 'in/1.jsonl .*changed' make.log
  checked in -o out
  says 'dedup.sign submitted'
}

# make notices most changes itself, so the last job runs alone here.
case_write_checks_the_signed_texts() {
  local write=(mr run --local=1 dedup:Write a.jsonl -f removals=out/_work/decide -f files=out/_work/files -o written)
  page x x y >a.jsonl
  expect 0 dedup a.jsonl -o out
  page xx '' y >a.jsonl
  expect 1 "${write[@]}"
  says 'a.jsonl, byte 13 is listed for removal, but no document begins there'
  page x z y >a.jsonl # the removed document
  expect 1 "${write[@]}"
  says 'a.jsonl has other documents than those that were signed'
  page z x y >a.jsonl # the one that was kept in its place
  expect 1 "${write[@]}"
  says 'a.jsonl has other documents than those that were signed'
  page x x y >a.jsonl
  expect 0 "${write[@]}"
  same written/part-* <(page x y)
}

# ---- the summary

case_summary_and_warning() {
  mkdir in
  page one two three >in/a.jsonl
  page one one one one one one one one one two new >in/b.jsonl
  expect 0 dedup in -o clean
  same <(sed -n '/dedup   14/,$p' err.txt | sed '1s/^[^ ]* //') - <<'END'
dedup   14 documents: 4 kept, 10 removed (71.4 %)   clean
  most copies    9 of in/a.jsonl, byte 0
  most affected  in/b.jsonl: 90.9 % removed
  why            mrsubmit cat clean/_work/decide
  warning        in/b.jsonl: 90.9 % removed, for example:
                 in/b.jsonl, byte 0 matches in/a.jsonl, byte 0
                 in/b.jsonl, byte 15 matches in/a.jsonl, byte 0
END
  expect 0 dedup in -o clean -q
  says '^mrsubmit: in/b.jsonl: 90.9 % removed'
  expect 0 dedup in -o clean --json
  says '"summary":\[\{"label":"","text":"14 documents: 4 kept' out.txt
  sed -i 1d in/b.jsonl
  expect 0 dedup in -o clean --clean
  says 'in/b.jsonl: 90.0 % removed$'
  ! grep warning err.txt || fail '90 % need no warning'
}

case_summary_must_be_text_of_an_earlier_stage() {
  page x >in.jsonl
  sed '/^summary = /d; $a summary = true' "$plugins/dedup.toml" >last.toml
  expect 6 mr make --local last.toml in.jsonl -o out
  says 'stage write: the last stage writes the output, so it cannot be a summary'
  sed '/^row-group-size = "2Mi"/a summary = true' "$plugins/dedup.toml" >rows.toml
  expect 6 mr make --local rows.toml in.jsonl -o out
  says 'stage decide: a summary is lines of text, but Decide writes rows'
}

# mrsubmit test has a host of its own, which must find the chosen columns too.
case_chosen_columns_in_mrsubmit_test() {
  printf '{"n":%s,"body":"a b c d e f"}\n' 1 2 3 >in.jsonl
  : >none
  expect 0 mr test dedup:Write in.jsonl -f removals=none -P text=body -P id=n --expect in.jsonl
}

case_guide() {
  guide_block dedup.md dedup.sh
  oracle families crawl 11 2 300
  oracle families old 12 1 100
  PATH=$bin:$PATH expect 0 bash -e dedup.sh
  same <(ls new) <(printf '%s\n' _SUCCESS part-m-0000{0,1}.jsonl)
}

# ---- bad input

case_bad_records() {
  oracle families in 13 2 300
  sed -i -e '3s/.*/{"text": "cut/' -e '7s/.*/{"text": null}/' -e '9s/.*/{"url": "none"}/' in/1.jsonl
  expect 1 dedup in -o out
  says 'in/1.jsonl line 3'
  sed 3d in/1.jsonl >null.jsonl
  expect 1 dedup null.jsonl -o null
  says 'null.jsonl line 6'
  says 'column text: null'
  # Each of the 300 lines is written, listed as removed, or listed as bad.
  checked in -o out --skip-bad-records 3
  says 'dedup   297 documents'
  same <(cat out/_bad/* | grep -c in/1.jsonl) <(echo 3)
}

# A task of sign has a few lines, and the task of write has all.
case_many_bad_records() {
  local limit
  for n in {1..150}; do echo '{"text":null}' && page "$n" 'a copy'; done >in.jsonl
  for limit in 100 1000 33.4%; do
    checked in.jsonl -o "out$limit" --split-size 2Ki --skip-bad-records "$limit"
    says '300 documents: 151 kept'
    same <(cat "out$limit"/_bad/* | grep -c 'text: null') <(echo 150)
  done
  # The share is part of the recipe.
  expect 1 dedup in.jsonl -o out33.4% --split-size 2Ki --skip-bad-records 33.3%
  says '150 of 450 records are bad'
}

case_bad_records_of_other_files() {
  mkdir in old
  page {1..9} >in/a.jsonl
  { page 1 && echo '{bad'; } >old/a.jsonl
  expect 0 dedup in -I against=old -o out --skip-bad-records 10%
  says 'sign: 1 bad record, see .*/out/_work/sign/batch-[^/]*/_bad'
  says old/a.jsonl out/_work/sign/batch-*/_bad/*
  expect 0 dedup in -I against=old -o cleaned --skip-bad-records 10% --clean
  says "sign: 1 bad record; their list was removed with the work files"
  { page 2 && echo '{bad'; } >in/b.jsonl
  expect 1 dedup in -I against=old -o out --skip-bad-records 10%
  says '1 of 2 records is bad.*only the new or changed files of this batch count'
  expect 0 dedup in -o cleaned --skip-bad-records 10% --clean
  says 'write: 1 bad record, see .*/cleaned/_bad'
}

case_empty_files() {
  mkdir in
  : >in/a.jsonl
  checked in -o out
  says ' 0 documents: 0 kept, 0 removed'
  page '' x '' >in/b.jsonl
  gzip </dev/null >in/c.jsonl.gz
  checked in -o out
  says '3 documents: 2 kept, 1 removed'
}

case_bytes_that_are_not_utf8() {
  mkdir in
  page $'one two\xffthree four five six' >in/$'\xfe.jsonl'
  page 'one two three four five six' $'\xc3' >in/$'\xff.jsonl'
  checked in -o out
  says '3 documents: 2 kept, 1 removed'
  says 'most affected  in/\\xff.jsonl'
}

case_largest_document() {
  [[ -n $full ]] || skip 'only with MR_FULL=1'
  large() { printf '{"text":"%s"}\n' "$(head -c "$1" /dev/zero | tr '\0' a)"; }
  { large $((256 << 20)) && large $(((256 << 20) + 1)) && page small; } >in.jsonl
  expect 1 dedup in.jsonl -o out
  says 'the document has 268,435,457 bytes, but the limit is 256 MiB'
  expect 0 dedup in.jsonl -o out --skip-bad-records 1
  cmp out/part-* <(sed 2d in.jsonl)
  says in.jsonl out/_bad/*
}

case_refusals() {
  oracle families in 14 2 20
  expect 6 dedup in -o out -P text=body
  says "in/0.jsonl has no column 'body'; it has n, text, url, meta"
  expect 6 dedup in -o out -P text=n
  says "has column 'n' of type int64, but the job reads it as text"
  expect 6 dedup in -o out -P id=uri
  says "has no column 'uri'; it has n, text, url, meta"
  expect 6 dedup in -o in/clean
  says 'the output .*/in/clean lies in the input in'
  expect 6 dedup in in/1.jsonl -o out
  says 'in/1.jsonl is given twice'
  ln -s in old
  expect 6 dedup in -I against=old -o out
  says 'old/0.jsonl is given twice, also as .*/in/0.jsonl'
  same <(ls in) <(printf '%s.jsonl\n' 0 1)
}

run_cases
