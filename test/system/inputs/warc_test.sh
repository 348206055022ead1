#!/usr/bin/env bash
# Web archives as a source of rows. warc_records.py makes them, and compares the rows with warcio.
samples=${MR_WARC_SAMPLES:-}  # lib.sh unsets it
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

pages=$plugins/warc_jobs.so:pages
export PYTHONPATH=$source_dir/build/tools/python:$source_dir/test/system/inputs

records() { python3 -m warc_records "$@"; }
needs_module() {
  [[ -d $source_dir/build/tools/python/$1 ]] || skip "there is no $1; scripts/setup --tests gets it"
}
# Runs the Python code on standard input, with the functions of warc_records.py.
with_records() { { echo 'from warc_records import *'; cat; } | python3 -; }
# Like says, for a message that may be wrapped.
tells() {
  tr -s ' \n' ' ' <err.txt >message.txt
  says "$1" message.txt
}

# Writes a.warc with the pages 0 to 299, each after its request, and their sizes to expected.txt.
some_pages() {
  with_records <<'PYTHON'
with open("a.warc", "wb") as file:
    for i in range(300):
        file.write(record(b"GET / HTTP/1.1\r\n\r\n", str(i), "request"))
        file.write(record(response(gzip.compress(NOISE[: i * 50]), "Content-Encoding: gzip"), str(i)))
PYTHON
  for i in {0..299}; do printf 'http://a.example/%s\t%s\n' "$i" $((i * 50)); done | sort >expected.txt
}

case_wget_and_warcio() {
  needs_module warcio
  command -v wget >/dev/null || skip 'there is no wget'
  records record site
  records compare "$bin/mrsubmit" site.warc.gz
  gzip -dc site.warc.gz >plain
  records compare "$bin/mrsubmit" plain
}

case_common_crawl_samples() {
  [[ -n $samples ]] || skip 'set MR_WARC_SAMPLES to a checkout of commoncrawl/whirlwind-python'
  needs_module warcio
  for file in "$samples"/whirlwind.warc{,.wet,.wat}{,.gz}; do records compare "$bin/mrsubmit" "$file"; done
}

case_unusual_records() {
  needs_module pyarrow
  records unusual "$bin/mrsubmit"
}

case_damaged_files() {
  records damaged "$bin/mrsubmit"
  some_pages
  sed '0,/Content-Length: 18/s//Content-Length: 17/' a.warc | gzip >length.warc.gz
  gzip <a.warc | head -c 9000 >cut.warc.gz
  expect 1 mr run --local=1 "$pages" length.warc.gz -o out --skip-bad-records 100
  tells 'length\.warc\.gz is not valid WARC: the record at byte 0 \(after decompression\) has a wrong Content-Length of 17'
  ! grep -q 'failed [0-9]* times' message.txt || fail 'the task was tried again'
  expect 1 mr run --local=1 "$pages" cut.warc.gz -o out2 --skip-bad-records 100
  tells 'cut\.warc\.gz is damaged near byte 9000.*ends in the middle'
}

case_any_name_and_compression() {
  some_pages
  mkdir in
  cp a.warc in/plain.jsonl
  zstd -q <a.warc >in/b.warc.zst
  with_records <<'PYTHON'
import bz2, lzma
data = Path("a.warc").read_bytes()
Path("in/c").write_bytes(bz2.compress(data, 1))
Path("in/d.xz").write_bytes(lzma.compress(data, preset=0))
PYTHON
  # A file without a WARC suffix is cut into splits, and the first split gets all its records.
  expect 0 mr run --local=2 "$pages" in -o out --split-size 500k
  same <(sorted_parts out) <(awk -v OFS='\t' '{ print $1, 4 * $2 }' expected.txt)
  expect 0 mr run --local=1 "$pages" a.warc -o one --split-size 10k -r 0
  same <(ls one) <(printf '_SUCCESS\npart-m-00000\n')
  same <(sorted_parts one) expected.txt
}

case_commands() {
  some_pages
  mkdir in
  gzip <a.warc >in/a.warc.gz
  cp a.warc in/b
  expect 0 mr describe a.warc
  says '/a\.warc: WARC, ' out.txt
  says 'mr::Binary body;' out.txt
  expect 0 mr describe in --json
  says '"format":"warc","files":2' out.txt
  expect 0 mr cat in --columns status,url --limit 2
  same out.txt <(printf '{"status":%s,"url":"http://a.example/0"}\n' null 200)
  expect 6 mr run --local=1 wordcount in --columns txt -o out
  tells "a\.warc\.gz has no column 'txt'; it has type, url, date, id, content_type, status, body, text"
  expect 6 mr run --local=1 wordcount a.warc --columns body -o out
  tells '--columns needs a column of text'
  expect 0 mr test "$pages" in/a.warc.gz
  expect 1 mr test "$pages" a.warc -P throw_at=http://a.example/3
  cat out.txt >>err.txt
  tells 'a\.warc row 8\b'
}

case_text_as_lines() {
  with_records <<'PYTHON'
texts = [record(text, kind="conversion") for text in [b"a b", b"b\nc", b"", b"c"] * 2000]
texts[6001] = record(b"x" * 3_000_000, kind="conversion")
texts[7001] = record(b"whale", kind="conversion")
Path("a.wet").write_bytes(record(b"software: none", kind="warcinfo") + b"".join(texts))
PYTHON
  expect 0 mr run --local=1 --json wordcount a.wet --columns text -o out --task-memory 16Mi --skip-bad-records 1
  same <(sorted_parts out) <(printf 'a\t2000\nb\t3998\nc\t3998\nwhale\t1\n')
  says '"null_values":1\b' out.txt
  expect 1 mr run --local=1 segv a.wet --columns text -P needle=whale -o crashed --max-attempts 1
  says 'a\.wet row 7,003\b'
  expect 0 mr run --local=1 --json segv a.wet --columns text -P needle=whale -o skipped --task-memory 16Mi --skip-bad-records 2
  says '"skipped_records":2\b' out.txt
  # The job declares that text is never null, so it does not get the warcinfo record.
  expect 0 mr run --local=1 "$plugins/table_input.so:sizes" a.wet -o sizes
  same <(sorted_parts sizes) <(printf 'bytes\t3013999\n')
}

case_pages_are_no_text() {
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'there is no Parquet module'
  local command
  some_pages
  for command in 'run quality' 'make dedup' 'run wordcount --columns text'; do
    # shellcheck disable=SC2086  # several words
    expect 6 mr $command a.warc -o out --local=1 --skip-bad-records 100%
    tells 'a\.warc has no text: .*WET files.*extract the text'
  done
  expect 0 mr cat a.warc --columns text --limit 1
  with_records <<<'open("a.warc", "ab").write(record(b"tea", kind="conversion"))'
  expect 0 mr run --local=1 wordcount a.warc --columns text -o out
  same <(sorted_parts out) <(printf 'tea\t1\n')
}

case_a_filter_writes_parquet() {
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'there is no Parquet module'
  some_pages
  gzip a.warc
  expect 0 mr run --local=1 "$plugins/copy_rows.so:KeepOdd" a.warc.gz -o odd
  same <(mr cat odd/part-m-00000.parquet) <(mr cat a.warc.gz | sed -n 'p;n')
  expect 0 mr run --local=1 "$plugins/copy_rows.so:Copy" a.warc.gz -o all
  same <(mr cat all) <(mr cat a.warc.gz)
}

case_failures_name_the_row() {
  some_pages
  for how in throw_at crash_at; do
    expect 1 mr run --local=1 "$pages" a.warc -o "$how" -P "$how=http://a.example/277" --max-attempts 1
    says 'a\.warc row 556\b'
    says 'url\\?":\\?"http://a\.example/277'
    expect 0 mr replay last-m0 --export "$how-capsule"
    expect 0 mr run --local=1 "$pages" a.warc -o "$how-skipped" -P "$how=http://a.example/277" --skip-bad-records 1
    same <(sorted_parts "$how-skipped") <(grep -v /277 expected.txt)
    says '"row":556\b' <(cat "$how-skipped"/_bad/*)
  done
  rm a.warc
  expect 1 mr replay --capsule throw_at-capsule
  says 'a\.warc row 556\b'
}

case_large_records_need_little_memory() {
  with_records <<'PYTHON'
bomb = gzip.compress(gzip.compress(bytes(10 << 20)) * 1000)  # 10 GiB
with gzip.open("a.warc.gz", "wb", compresslevel=1) as file:
    file.write(record(response(bomb, "Content-Encoding: gzip, gzip"), "bomb"))
    file.write(record(response(bytes(200 << 20)), "large"))
    file.write(record(response(chunked(gzip.compress(NOISE * 17, 0), 1 << 16), "Content-Encoding: gzip", "Transfer-Encoding: chunked"), "fits"))
PYTHON
  expect 1 mr run --local=1 "$pages" a.warc.gz -o failed --task-memory 96Mi
  tells '1 of 4 attempts'
  tells 'a\.warc\.gz row 1, the body decompresses to more than the limit of 12\.0 MiB, an eighth of --task-memory'
  expect 0 mr run --local=1 --json "$pages" a.warc.gz -o out --task-memory 96Mi --skip-bad-records 2
  same <(sorted_parts out) <(printf 'http://a.example/fits\t11900000\n')
  says 'example/large.*the record has 200\.0 MiB, more than the limit' <(cat out/_bad/*)
  peak=$(grep -o '"peak_memory_bytes":[0-9]*' out.txt | tail -n 1 | cut -d: -f2)
  echo "peak memory: $peak bytes"
  ((peak <= 96 << 20)) || [[ $build_dir == *san ]] || fail 'the task has exceeded its memory'
}

# Its files begin with a warcinfo record, which has no text.
case_corpus_tools_read_wet() {
  [[ -e $build_dir/lib/millrace/parquet/parquet.so ]] || skip 'there is no Parquet module'
  with_records <<'PYTHON'
info = record(b"software: none", "info", "warcinfo")
pages = [record(story(i % 2).encode(), str(i), "conversion") for i in range(3)]
Path("a.warc.wet.gz").write_bytes(b"".join(map(gzip.compress, [info, *pages[:2], info, pages[2], info])))
PYTHON
  expect 0 mr make --local dedup a.warc.wet.gz -o clean
  same <(mr cat clean --columns url) <(printf '{"url":"http://a.example/%s"}\n' 0 1)
  says '3 documents: 2 kept, 1 removed'
  same <(mr cat clean/_work/decide --columns position,kept_position) <(echo '{"position":4,"kept_position":1}')
  expect 0 mr make --local shuffle a.warc.wet.gz -o shuffled -P parts=1
  says '3 rows: 3 written'
  same <(mr cat shuffled --columns url | sort) <(printf '{"url":"http://a.example/%s"}\n' 0 1 2)
}

run_cases
