#!/usr/bin/env bash
# Members of tar and zip archives as inputs.
full=${MR_FULL:+full}  # lib.sh unsets it
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

generated() {
  cp "$source_dir/test/system/inputs/archive_cases.py" .
  PATH=$bin:$PATH PYTHONPATH=$source_dir/apps/sdk/python python3 -B archive_cases.py "$1" "$full"
}
case_like_directory() { generated like_directory; }
case_large_members() { generated large_members; }
case_end_markers() { generated end_markers; }
case_zip_dialects() { generated zip_dialects; }
case_cuts() { generated cuts; }
case_unreadable_members() { generated unreadable_members; }
case_expansion() { generated expansion; }
case_corpus_tools() { generated corpus_tools; }
case_python_jobs() {
  expect 0 generated python_jobs
  tells 'no member of the archives was read'
}

# Like says, for a message that may be wrapped.
tells() {
  cat out.txt err.txt | tr -s ' \n' ' ' >message.txt
  says "$1" message.txt
}
job() { expect "$1" mr run --local=2 -o out --overwrite "${@:2}"; }
gives() { same <(sorted_parts out | tr '\t\n' '  ') <(printf '%s ' "$@"); }
make_zip() { python3 -m zipfile -c "$@"; }

case_selection() {
  mkdir -p d/sub
  echo one >d/a.txt && echo two >d/sub/b.log && echo three >d/.c.txt
  tar -cf a.tar ./d
  job 0 wordcount a.tar --members '*.txt'
  gives one 1
  says '"mr.archive_members": ?1\b' out/_SUCCESS
  says '"mr.skipped_members": ?2\b' out/_SUCCESS
  job 0 wordcount a.tar --members ./d/sub --members '.*.{txt,png}'
  gives three 1 two 1
  tells 'no member .* matches --members ...png'
  job 0 wordcount a.tar --members '*.txt' --members '*.jpeg' --strict 0.5
  tells MR3091
  job 0 wordcount a.tar d/a.txt
  tells 'If the archive is a copy'
  echo four >_x.txt && tar -cf b.tar _x.txt d/a.txt
  job 0 wordcount b.tar
  gives one 1
  tells "for a leading '_'"
  job 0 wordcount b.tar --members '*.txt'
  gives four 1 one 1
  job 6 wordcount a.tar --members 'd/*.log'
  tells 'no member of .*a.tar matches'
  tar -cf hidden.tar d/.c.txt
  job 0 wordcount hidden.tar
  tells 'no member of the archives was read'
  make_zip a.docx d
  job 6 wordcount a.docx
  tar -cf nested.tar a.tar
  job 1 wordcount nested.tar
  tells 'nested.tar!/a.tar looks like a tar archive'
  expect 0 mr stream --local=1 a.tar -o streamed --map 'tr o O' -r 0
  same <(sorted_parts streamed | tr -d '\t') <(printf 'One\ntwO\n')
}

case_members_as_inputs() {
  mkdir d 'own.zip!'
  echo one >a && echo two >b && echo three >d/a && echo four >'own.zip!/a'
  make_zip x.zip a b d
  job 0 wordcount 'x.zip!/a' 'x.zip!/d/*'
  gives one 1 three 1
  same <(mr cat 'x.zip!/b') b
  job 0 wordcount 'own.zip!/a'
  gives four 1
  job 2 wordcount 'x.zip!/a' x.zip
  job 6 wordcount -I 'left=x.zip!/a' -I 'right=x.zip!/misspelt'
  printf '[stage.count]\nplugin = "wordcount"\ninput = ["@input"]\n' >p.toml
  for name in a b; do
    expect 0 mr make p.toml "x.zip!/$name" -o made --local=1
    same <(sorted_parts made) <(wordcount_oracle "$name")
  done
}

case_new_inputs_replace_members() {
  echo one >a && echo two >b && make_zip x.zip a b
  start_coordinator --log-level info
  start_worker w1
  expect 0 mr run wordcount 'x.zip!/a' -o first
  mr describe j1 --spec >job.toml
  for earlier in --like=j1 --spec=job.toml; do
    local again=(expect 0 mr run wordcount "$earlier" -o out --overwrite)
    "${again[@]}"
    gives one 1
    "${again[@]}" -I 'x.zip!/b'
    gives two 1
    "${again[@]}" -I x.zip
    gives one 1 two 1
  done
}

case_unused_names() {
  seq 9000 >a && cp a b && make_zip x.zip a b && tar -cf y.tar b
  job 0 wordcount 'x.zip!/a' 'y.tar!/a'
  tells 'is missing from its archive'
  job 0 wordcount 'x.zip!/{a,b}' --members b --split-size 4Ki
  tells 'members is ignored'
  ! grep 'is missing' message.txt || fail 'a member of another split counts as missing'
  job 6 wordcount a -f 's=x.zip!/a'
  tells 'Unpack the archive'
}

case_only_selected_members_are_checked() {
  echo one >a && echo cut >b.gz && make_zip x.zip a b.gz && cp x.zip y.zip
  local inputs=(-I 'left=x.zip!/a' -I 'right=y.zip!/b.gz' --skip-damaged-files)
  job 0 wordcount "${inputs[@]}"
  gives one 1
  rm -r out
  printf '[stage.%s]\nplugin = "wordcount"\ninput = [%s]\n' first '"a"' last '"@first", "@input"' >p.toml
  for _ in made fresh; do
    expect 0 mr make p.toml "${inputs[@]}" -o out --local=1
    gives one 2
  done
}

case_one_archive_with_two_tags() {
  printf '{"text": "%s", "n": %s}\n' one 1 two '"x"' >a.jsonl
  echo '{"text": "one"}' >b.jsonl
  make_zip x.zip a.jsonl b.jsonl
  expect 0 mr make --local=2 shuffle -I 'a=x.zip!/a.jsonl' -I 'b=x.zip!/b*.jsonl' -o mixed
  same <(sort mixed/part*) <(sort a.jsonl b.jsonl)
  expect 0 mr make --local=2 dedup 'x.zip!/a.jsonl' -I 'against=x.zip!/b.jsonl' -o clean
  same <(mr cat clean) <(tail -1 a.jsonl)
  for pattern in '*' ./a.jsonl; do
    expect 6 mr make --local=1 dedup 'x.zip!/a.jsonl' -I "against=x.zip!/$pattern" -o twice
    tells 'given twice'
  done
}

case_own_bytes() {
  echo one >example.zip
  job 0 wordcount example.zip
  gives one 1
  tar -cf a.tar example.zip
  same <(mr cat a.tar) a.tar
  head -c 1024 a.tar >cut.tar
  for option in --input-format=whole --input-compression=none; do
    job 0 wordcount cut.tar "$option" --skip-damaged-files
    same <(sorted_parts out) <(wordcount_oracle cut.tar)
  done
}

case_links_and_names() {
  mkdir d
  echo one >d/a && ln d/a d/hard && ln -s a d/soft && echo two >d/$'\xe4' && echo three >up
  tar -C d -Pczf a.tgz a hard soft $'\xe4' ../up
  job 0 wordcount a.tgz
  gives one 2 three 1 two 1
  tells 'left out as a link.*MR3328'
  expect 0 mr cat a.tgz --members '*'
  tells 'a.tgz!/soft is left out as a link'
  mkdir many && seq 600000 | split -l 1000 - many/ && cp -al many links
  tar --sort=name -cf many.tar many links
  same <(mr cat many.tar --members links) <(seq 600000)
  truncate -s 1M holes && echo data >>holes && truncate -s 6M holes
  tar -Scf sparse.tar holes
  same <(mr cat sparse.tar --members holes) holes
}

case_failures() {
  printf 'a\ngood\n' >x && tar -cf a.tar x
  printf 'a\nboom\n' >x && tar -rf a.tar x
  for plugin in segv_lines throw_lines; do
    job 1 "$plugins/$plugin.so" a.tar -P needle=boom --max-attempts 1
    tells 'a.tar!2/x line 2'
  done
  expect 0 mr replay last-m0 --export capsule
  expect 1 mr replay --capsule capsule
  says 'fails again: the same as before'
  job 0 "$plugins/segv_lines.so" a.tar -P needle=boom --skip-bad-records 1
  gives a 2 good 1
  grep -rq 'a.tar!2/x' out/_bad
}

case_damaged_and_make() {
  mkdir in
  echo one >a && tar -czf in/good.tgz a
  echo two >b && tar -cf b.tar b && head -c 1024 b.tar >in/cut.tar
  gzip b && truncate -s -2 b.gz && make_zip in/member.zip b.gz
  job 0 wordcount in --skip-damaged-files
  gives one 1
  tells 'left out 2 damaged files'
  rm -r out
  printf '[stage.count]\nplugin = "wordcount"\ninput = ["@input"]\nmembers = ["a", "b*"]\n' >p.toml
  local make=(expect 0 mr make p.toml in -o out --local=2 --skip-damaged-files)
  "${make[@]}"
  gives one 1
  cp out/_SUCCESS receipt
  "${make[@]}"
  same out/_SUCCESS receipt
  cp b.tar in/cut.tar
  "${make[@]}"
  gives one 1 two 1
  sed -i 's/"a", //' p.toml
  "${make[@]}"
  gives two 1
}

case_tables() {
  mkdir -p day=1 _delta_log
  printf 'n,text\n1,one\n' >a.csv && printf 'text;n\ntwo;2\n' >b.csv && echo Hello >README
  echo '{"n":3,"text":"three"}' | gzip >c.jsonl.gz
  make_zip a.zip README a.csv b.csv c.jsonl.gz
  job 0 wordcount a.zip --columns text
  gives one 1 three 1 two 1
  same <(mr cat a.zip --columns n --where 'n>1') <(printf '{"n":%s}\n' 2 3)
  expect 0 mr describe a.zip
  tells 'a.zip!/b.csv: CSV, 1 row'
  expect 0 mr describe 'a.zip!/c.*'
  tells '^[^ ]*c.jsonl.gz: JSON lines'
  expect 0 mr test wordcount a.zip --columns text
  cp a.csv day=1 && touch _delta_log/0.json
  for directory in day=1 _delta_log; do
    tar -cf a.tar a.csv "$directory"
    job 6 wordcount a.tar --columns text
    tells "a.tar!/.*Unpack the archive"
  done
  mkdir -p t _temporary && mv _delta_log t && gzip -k a.csv && cp b.csv b.csv.bak && cp b.csv _temporary
  tar -cf a.tar a.csv* b.csv.bak t _temporary
  job 0 wordcount a.tar --columns text --members '*.csv*'
  gives one 2
  for cause in 'read twice' 'as a backup' "a leading '_'"; do tells "$cause"; done
  job 0 wordcount a.tar --columns text --members _temporary
  gives two 1
}

case_sorting_and_own_reader() {
  seq 5000 >rows
  split -l 500 rows x && make_zip a.zip x??
  job 0 "$plugins/template_sort.so" a.zip -r 2 -P column=1
  same <(cat out/part*) <(tac rows)
  (($(wc -l <out/part-r-00000) / 1000 == 2)) || fail 'the sample has missed members'
  printf 00000003 >a && printf 00000004 >b && tar -cf a.tar a b
  job 0 "$plugins/formats.so:Cells" a b
  mv out expected
  job 0 "$plugins/formats.so:Cells" a.tar --members '*'
  same <(sorted_parts out) <(sorted_parts expected)
}

case_parquet() {
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'this build lacks Apache Arrow'
  head -c 6000000 /dev/urandom | base64 -w 999 | sed 's/.*/{"id":1,"text":"&"}/' >a.jsonl
  job 0 "$plugins/readers.so:Typed" a.jsonl --per-file
  tar -cf a.tar out
  same <(mr cat a.tar --columns id,text) a.jsonl
  job 6 wordcount a.tar --columns text --task-memory 16Mi
  tells 'a quarter of --task-memory'
}

case_names_from_other_programs() {
  echo one >$'Zu\xcc\x88rich.txt' && echo two >Zurich.txt && make_zip a.zip Zu*
  for pattern in Zürich.txt 'Zü*'; do same <(mr cat a.zip --members "$pattern") <(echo one); done
  same <(mr cat a.zip --members 'Z[uü]rich.txt') <(echo two)
  # pandas names the member like the archive.
  mkdir d && printf 'word,n\none,1\n' >d/p.csv.tar.gz && tar -C d -czf p.csv.tar.gz p.csv.tar.gz
  job 0 wordcount p.csv.tar.gz --columns word
  gives one 1
  same <(mr cat p.csv.tar.gz --columns n) <(echo '{"n":1}')
}

case_one_member_of_a_remote_zip() {
  mkdir files && head -c 20M /dev/urandom >a.bin && cp a.bin c.bin && echo one >b.txt
  python3 -c 'import zipfile as z; a = z.ZipFile("files/a.zip", "w"); [*map(a.write, ["a.bin", "b.txt", "c.bin"])]; a.close()'
  touch -d 2020-01-01 files/a.zip
  start_web_server "$work"
  job 0 wordcount "$web/ok/a.zip!/b.txt"
  gives one 1
  same <(mr cat "$web/ok/a.zip" --members b.txt) b.txt
  local bytes
  bytes=$(awk '{ sum += $1 } END { print sum }' responses)
  ((bytes < 3000000)) || fail "one small member has cost $bytes bytes"
}

case_rows_of_nulls_in_any_file() {
  printf 'a,b\n1,2\n,\n' >t.csv && cp t.csv part-m-00000.csv && make_zip a.zip t.csv
  for name in t.csv part-m-00000.csv a.zip; do
    same <(mr cat "$name" --columns a,b --keep-null-rows) <(printf '{"a":%s,"b":%s}\n' 1 2 null null)
  done
  expect 0 mr cat a.zip --columns a
  same out.txt <(echo '{"a":1}')
  tells 'left out 1 row .*--keep-null-rows'
}

run_cases
