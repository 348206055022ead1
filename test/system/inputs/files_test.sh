#!/usr/bin/env bash
# Tests files as other programs and people write them: Hadoop's codecs, files that are not the text
# that they seem to be, outputs as inputs, lists, shipped archives and scripts, and rows for others.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

formats=$plugins/formats.so

count() { mr run --local=2 "$plugins/wordcount.so" -r 1 --max-attempts 1 "$@"; }
# printed TEXT: the last command must have printed this, with spaces for TABs and line ends.
printed() { [[ $(tr '\t\n' '  ' <out.txt) == "$1 " ]] || fail "not '$1': $(cat -A out.txt err.txt)"; }
# counted WORDS ARGUMENT…: wordcount must succeed with these words and counts.
counted() {
  expect 0 count "${@:2}" -o -
  printed "$1"
}
no_warning() { ! grep -E 'mrsubmit:|finding' err.txt || fail 'a warning without a reason'; }
# shipped CODE COMMAND OPTION…: runs the command once, in a task that has the shipped files.
shipped() {
  echo tea >in
  expect "$1" mr stream --local=1 --max-attempts 1 in -o - --reduce none --map "$2" "${@:3}"
}

# Hadoop 3.4.2 wrote these bytes, for "tea" five times and "coffee", and for no text.
hadoop_files() {
  printf 'x\x9c+IMT(A\xc5\x5c\xc9\xf9ii\xa9\xa9\x5c\0\x83\x16\t\x1f' >tea.deflate
  printf '\0\0\0\x1b\0\0\0\x12\x1b\x0ctea :\x04\0\x1c\ncoffee\n' >tea.snappy
  printf '\0\0\0\x1b\0\0\0\x10Ktea \x04\0\x80\ncoffee\n' >tea.lz4
  printf 'x\x9c\x03\0\0\0\0\x01' >empty.deflate
  printf '\0\0\0\0' >empty.snappy
}

case_hadoop_codecs() {
  hadoop_files
  cp tea.deflate a
  cat tea.snappy tea.snappy >b
  counted 'coffee 5 tea 25' {tea,empty}.{deflate,snappy} a b
  no_warning
  counted 'coffee 2 tea 10' b --input-compression snappy
  local codec
  for codec in deflate snappy; do
    head -c -1 "tea.$codec" >"cut.$codec"
    expect 1 count "cut.$codec" -o out
    says "cut.$codec is damaged .* ends in the middle"
  done
}

case_refused_by_name() {
  hadoop_files
  printf 'SEQ\x06\x19org.apache.hadoop.io.Text' >part-00000
  printf '\x8b\x01\x80tea\n\x03' >tea.br
  printf 't\0e\0a\0\r\0\n\0' >unmarked.txt
  local each
  for each in "tea.lz4:Hadoop's lz4" 'part-00000:a Hadoop SequenceFile' tea.br:brotli unmarked.txt:UTF-16; do
    expect 6 count "${each%:*}" -o out
    says "looks like ${each#*:}"
  done
}

case_truncated_bgzf() {
  echo 'tea tea' >in
  expect 0 count in -o packed --compress-output bgzf
  head -c -28 packed/part-r-00000.gz >cut.gz
  expect 1 count cut.gz -o out
  says 'cut.gz .* truncated'
  counted 'tea 1' cut.gz --input-compression gzip
}

# The command counts the threads that decompress for its task, while the task waits for it.
case_idle_slot_decompresses() {
  seq 1000000 | gzip -1 >a.gz
  cp a.gz b.gz
  # shellcheck disable=SC2016  # for the task's shell
  local threads='head -c 2M >/dev/null; grep -lx mr-decompress /proc/$PPID/task/*/comm | wc -l'
  local job=(-o - --reduce none --map "$threads; cat >/dev/null")
  expect 0 mr stream --local=2 a.gz "${job[@]}"
  printed 1
  expect 0 mr stream --local=1 a.gz "${job[@]}"
  printed 0
  # Two maps share one idle slot. Each waits until both are running, and until both have counted.
  local both="until [ \$(ls $PWD/met | grep -c \$step) = 2 ]; do sleep 0.05; done"
  local meet="touch $PWD/met/\$step.\$MR_TASK; $both"
  mkdir met
  expect 0 mr stream --local=3 a.gz b.gz --split-size 1Mi -o - --reduce none \
    --map "step=began; $meet; $threads; step=counted; $meet; cat >/dev/null"
  same <(sort out.txt | tr -d '\t') <(printf '0\n1\n')
}

case_doubtful_text() {
  printf '\0\0\0\x07tea\n' >binary
  printf 'tea\rcoffee\r' >mac
  printf '\xef\xbb\xbf' >mark
  gzip -k binary mac
  counted 'coffee 2 tea 4' binary binary.gz mac mac.gz mark --split-size 2
  says 'input file /.*/binary begins with binary data'
  says '2 files with binary data.*MR2014'
  says '2 files with CR as line end.*MR2021'
  says '1 file with data but no record.*MR2025'
  expect 0 mr logs last --all-attempts --grep 'input file'
  says '/mac.gz has CR .*delimited' out.txt
  counted 'coffee 1 tea 1' mac --input-format 'delimited:\r'
  no_warning
  echo name >header
  expect 0 count header --skip-header 1 -o out
  says '1 file with data but no record'
  printf 'a\r\nb\r\n' >windows
  : >empty
  gzip -k empty
  counted 'a 1 b 1' windows empty empty.gz --split-size 2
  no_warning
}

case_compressed_file_that_the_job_reads_itself() {
  { printf 00000001 | gzip; printf 00000002 | gzip; } >cells.gz
  expect 0 mr run --local=2 "$formats:Cells" cells.gz --input-compression gzip -o - -r 1
  printed 'parts 1 sum 3'
  expect 1 mr run --local=2 "$formats:Cells" cells.gz -o out --max-attempts 1
  says 'cells.gz is compressed.*--input-compression gzip'
}

case_output_as_the_shell_expands_it() {
  echo tea >in
  expect 0 count in -o out --then "$plugins/wordcount.so" --keep-stages
  mkdir out/_bad out/_temporary
  echo wrong | tee out/_bad/m0 >out/_temporary/part-r-00000
  counted 'tea 1' out/*
  no_warning
  expect 0 count out/_SUCCESS -o -
  says '^nonce' out.txt
  mkdir made
  echo '{"v":2,"type":"gen","kind":"text"}' >made/manifest.json
  echo mine >made/_index.md
  counted 'mine 1' made/*
}

case_incomplete_output_as_input() {
  echo tea >in
  expect 0 mr run --local=2 "$plugins/wordcount.so" in -o out -r 2
  expect 0 count out/part-r-00000 -o -
  no_warning
  echo more >out/part-r-00001
  expect 0 count out -o -
  says 'out may be incomplete: part-r-00001 has 5 bytes'
  rm out/part-r-00001
  expect 0 count out -o -
  says 'part-r-00001 is missing'
  rm out/_SUCCESS
  mkdir out/.millrace
  expect 0 count out -o -
  says 'has no _SUCCESS'
}

case_a_missing_empty_part_loses_nothing() {
  echo word >in.txt
  expect 0 mr run --local=2 "$plugins/wordcount.so" in.txt -o out -r 3
  find out -name 'part-*' -empty -delete
  expect 0 count out -o - --strict 0.5
  no_warning
}

case_patterns() {
  mkdir -p logs/day=1 logs/day=2
  local name
  for name in a b c day=1/d day=2/e café cafè '{f,g}'; do echo "x${name: -1}" >"logs/$name"; done
  counted 'xa 1 xb 1 xd 1' 'logs/{a,b,a,day={1,3}/*}'
  says 'no file matches logs/day=3/\*'
  mkdir photos && echo x >photos/a.jpg
  expect 0 count 'photos/*.{jpg,jpeg}' -o - --strict 0.5
  says MR3091
  counted 'x 1' 'logs/{f,g}'
  counted 'x 2 xa 1' 'logs/caf?' logs/a
  counted 'x 1' 'logs/caf[é]'
  expect 6 count 'logs/{y,z}' -o out
  says "'logs/\{y,z\}' matches no file"
  ln -s nowhere logs/day=2/link
  expect 6 count 'logs/day={1,2}' -o out
  says 'dangling'
}

case_lists_as_saved() {
  echo tea >a
  echo coffee >'b c'
  printf 'a \n  \n"b c"\n' >typed
  printf 'a\rb c\r' >mac
  counted 'coffee 2 tea 2' --input-list typed --input-list mac
  printf '\xff\xfea\0\r\0\n\0' >powershell
  expect 2 count --input-list powershell -o out
  says 'looks like UTF-16 text.*iconv'
}

case_toml_as_saved() {
  local each
  for each in '\xff\xfen\0=\0:UTF-16' 'name = “x”\n:typographic quote' 'name = "x"\rseed = 1\r:CR as line end'; do
    printf %b "${each%:*}" >job.toml
    expect 2 mr run --spec job.toml
    says "job.toml:1: .*${each##*:}"
  done
  printf '\xef\xbb\xbfcoordinator = "file:/a"\r\n' >notepad.toml
  expect 0 mr --config notepad.toml config set coordinator file:/b
  same notepad.toml <(printf '\xef\xbb\xbfcoordinator = "file:/b"\r\n')
}

case_hosts_as_saved() {
  printf '\xef\xbb\xbfnode1\r\nnode2:4 # fast\rnot/a/host\r\n' >hosts
  expect 2 "$source_dir/packaging/cluster/mr-cluster" status -H hosts
  says "'not/a/host' is not HOST"
}

case_links_in_archives() {
  mkdir -p env/{bin,cache,lib} outside
  echo secret >outside/file
  echo module >env/lib/m
  ln -s /opt/only-on-workers/python3 env/bin/python
  ln -s lib env/lib64
  ln -s "$work/outside" env/out
  ln -s . env/self
  tar -czf env.tgz -C env .
  shipped 0 'cd e; readlink bin/python lib64 out; cat lib64/m; ls -d cache' --ship-archive env.tgz#e
  printed "/opt/only-on-workers/python3 lib $work/outside module cache"
  # In a directory, only links that cannot be followed stay links.
  shipped 0 'cd env; readlink bin/python self; test -L out || cat out/file; ls -d cache' --ship env
  printed '/opt/only-on-workers/python3 . secret cache'
  same outside/file <(echo secret)
}

case_nothing_is_unpacked_through_a_link() {
  mkdir -p outside first second/out
  ln -s "$work/outside" first/out
  echo escaped >second/out/file
  tar -cf link.tar -C first out
  shipped 6 cat --ship-archive link.tar#e --ship second/out/file#e/out/file
  says 'two files are called e/out'
  tar -cf both.tar -C first out -C ../second out/file
  shipped 6 cat --ship-archive both.tar
  says 'cannot unpack'
  # The index of common/io/shipped_files.h, written by hand.
  printf 'l777 %d out\0%s\0' "$((${#work} + 8))" '644 0 out/file' >index
  { cat "$plugins/wordcount.so"; printf %s "$work/outside"; cat index; } >forged.so
  printf '%b\0\0\0\0\0\0\0MRFILES1' "\\x$(printf %x "$(wc -c <index)")" >>forged.so
  expect 1 mr run --local=1 ./forged.so in -o out --max-attempts 1
  says 'cannot create the shipped link out'
  prints_nothing ls outside
}

case_zip_from_powershell() {
  command -v unzip >/dev/null || skip 'there is no unzip'
  python3 - <<'PYTHON'
import zipfile
entry = zipfile.ZipInfo("lib\\m")
entry.create_system = 0
with zipfile.ZipFile("a.zip", "w") as archive:
    archive.writestr(entry, "module\n")
PYTHON
  shipped 0 'cat a/lib/m' --ship-archive a.zip#a
  printed module
}

case_scripts_from_windows() {
  printf '#!/bin/sh\r\ntr a-z A-Z\r\n' >upper
  printf '\xef\xbb\xbf#!/bin/sh\r\nsed s/$/S/\r\n' >plural
  printf 'cat\r\nwc -c <data\r\n' >plain.sh
  printf 'a\r\n' >data
  shipped 0 './upper | ./plural | sh plain.sh' --ship upper --ship plural --ship plain.sh --ship data
  printed 'TEAS 3'
  printf '#!/no/such/python\n' >lost
  shipped 1 ./lost --ship lost
  says 'interpreter'
}

case_broken_rows() {
  printf 'a\tb;c\nd;e\rf;whole words that are long;long enough for words\n;fine' >in
  fields() { expect 0 mr run --local=2 "$formats:Fields" in --input-format 'delimited:;' -o - "$@"; }
  fields -r 1
  says 'line break inside a key or value breaks 4 rows.*MR2015'
  says 'output-format jsonl'
  says $'^k\ta\tb\tv$' out.txt
  # A TAB in the last field shifts no other field.
  fields -r 0 -P as=value --quiet
  says 'breaks 3 rows'
  fields -r 1 --output-format jsonl
  no_warning
}

case_names_are_no_formulas() {
  echo tea >in
  expect 0 mr stream --local=1 in -o out --reduce none \
    --map 'cat; printf "reporter:counter:%s,n,-1\n" "=cmd()" @x "a;=b" >&2'
  expect 0 mr counters last --csv
  same <(grep -F '.n' out.txt) <(printf '%s,-1\n' "'=cmd().n" "'@x.n" '"a;=b.n"')
}

run_cases
