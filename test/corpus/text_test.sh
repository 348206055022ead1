#!/usr/bin/env bash
# The plugin `quality`, and how well `dedup` finds similar documents in real text. The comparisons
# with datatrove install it from PyPI, and run only with MR_FULL.
full=${MR_FULL:-}  # the next line removes it
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../system/lib.sh"
here=$source_dir/test/corpus

# Sets $pages to the directory with the Linux manuals.
need_pages() {
  local code=0
  pages=$("$here/linux-docs") || code=$?
  ((code != skipped_code)) || skip 'apt-get cannot download the Linux manuals'
  ((code == 0))
}

# Sets $datatrove to a Python that has it.
need_datatrove() {
  local dir=$source_dir/build/tools/datatrove-0.10.1
  [[ -n $full ]] || skip 'it installs datatrove from PyPI; set MR_FULL'
  datatrove=$dir/bin/python
  [[ ! -e $dir/complete ]] || return 0
  { /usr/bin/python3 -m venv "$dir" && "$dir/bin/pip" install -q 'datatrove[processing]==0.10.1' spacy orjson; } ||
    skip 'pip cannot install datatrove'
  touch "$dir/complete"
}

# Writes good.jsonl, and documents.jsonl with that line and three that each break another rule.
make_documents() {
  local prose
  prose="the and $(seq -f 'word%g' -s ' ' 60)"
  echo "{\"body\": \"$prose\",  \"n\": [1]}" >good.jsonl
  {
    echo '{"body": ""}'
    cat good.jsonl
    printf '{"body": "%s\\n%s"}\n' "$prose" "$prose"
    echo "{\"body\": \"${prose/the and/der und}\"}"
  } >documents.jsonl
}

quality() { mr run --local=1 quality documents.jsonl -o out "$@"; }

counters() {
  python3 -c '
import json
for name, value in sorted(json.load(open("out/_SUCCESS"))["counters"]["user"].items()):
    if not name.startswith(("warning.", "corpus.")):
        print(name.removeprefix("removed."), value)' | xargs
}

case_quality_counts_each_rule() {
  make_documents
  expect 0 quality -P text=body
  same good.jsonl out/part-m-00000*
  [[ $(counters) == 'quality.kept 1 max_repeated_lines 1 min_stop_words 1 min_words 1' ]] || fail "$(counters)"
  says '"corpus.documents": *4\b' out/_SUCCESS
  says '"corpus.removed_documents": *3\b' out/_SUCCESS
}

case_quality_takes_parameters() {
  make_documents
  expect 0 quality -P text=body -P stop_words=der,und,die -P min_words=0 -P max_words=inf
  same <(tail -1 documents.jsonl) out/part-m-00000*
  [[ $(counters) == 'quality.kept 1 min_stop_words 2 min_word_length 1' ]] || fail "$(counters)"
}

case_quality_refuses_mistakes() {
  make_documents
  expect 6 quality
  says "no column 'text'; it has body"
  expect 6 quality -P text=body -P max_repeated_lines=30
  says "parameter 'max_repeated_lines' of Quality is '30', which is not a number from 0 to 1"
  for param in max_words={-1,nan,49} min_word_length=11 min_stop_words=9 stop_words=der; do
    expect 6 quality -P text=body -P "$param"
    says "${param%=*}"
  done
}

case_quality_and_other_languages() {
  python3 - <<'PYTHON' >documents.jsonl
import json
print(json.dumps({"text": "我们的" + "".join(chr(0x4E00 + 7 * n) for n in range(200)) + "。"}))
print(json.dumps({"text": "der und " + " ".join(f"Wort{n}" for n in range(60))}))
PYTHON
  expect 0 quality
  says 'warning +documents that were removed, perhaps only for their language .*: 2   \[MR3422\]$'
  says 'warning +files of which over 90 % was removed .*: 1   \[MR3423\]$'
  expect 0 quality --overwrite -q
  says 'perhaps only for their language'
  expect 0 quality --overwrite -P stop_words=我们,的
  same <(head -1 documents.jsonl) out/part-m-00000*
  expect 0 quality --overwrite -P min_stop_words=0
  same documents.jsonl out/part-m-00000*
  ! grep warning err.txt || fail 'nothing was removed'
}

case_quality_guide_has_each_parameter() {
  expect 0 mr describe quality --json
  python3 - "$source_dir/docs/guide/quality.md" <<'PYTHON'
import json, sys
guide = open(sys.argv[1]).read()
(job,) = json.load(open("out.txt"))["jobs"]
assert len(job["params"]) == 25, job
for param in job["params"]:
    default = param["default"]
    shown = f"{float(default):,g}" if param["type"].startswith("float") else f"`{default}`"
    assert f"| `{param['name']}` | {shown} |" in guide, param
PYTHON
}

case_dedup_by_exact_shingles() {
  need_pages
  expect 0 mr make --local=2 dedup "$pages" -o clean -P id=id --until decide
  mr cat clean/_work/decide >removals.jsonl
  python3 "$here/exact_similarity.py" "$pages" removals.jsonl
}

# The two may keep different versions of a page, so the names are compared without the version.
case_dedup_agrees_with_datatrove() {
  need_datatrove
  need_pages
  python3 "$here/resize.py" sample 6 "$pages" sample
  expect 0 "$datatrove" "$source_dir/test/bench/peers/engines/datatrove_peer.py" dedup sample theirs
  expect 0 mr make --local=2 dedup sample -o ours -P fold_digits=true
  python3 - <<'PYTHON'
import glob, json
def ids(pattern):
    return {json.loads(line)["id"] for path in glob.glob(pattern) for line in open(path, "rb")}
ours, theirs = (
    {name.partition("/")[2] for name in ids("sample/*") - ids(kept)}
    for kept in ("ours/part-*", "theirs/kept/*")
)
print(f"pages that lose a copy: {len(ours)} here, {len(theirs)} in datatrove, {len(ours & theirs)} in both")
assert len(theirs) > 100 and len(ours & theirs) >= 0.95 * len(theirs), theirs - ours
assert len(ours) <= 1.05 * len(theirs), ours - theirs
PYTHON
}

case_quality_agrees_with_datatrove() {
  need_datatrove
  need_pages
  python3 "$here/resize.py" sample 12 "$pages" sample
  "$datatrove" "$here/gopher_agreement.py" "$bin/mrsubmit" sample "$data/kjv/01-pentateuch.txt"
}

# The generator still makes the committed tables.
case_unicode_table() {
  apt-get download unicode-data >/dev/null 2>&1 || skip 'apt-get cannot download unicode-data'
  compgen -G 'unicode-data_15.0.0-*' >/dev/null || skip 'this system has another version of Unicode'
  dpkg-deb -x unicode-data_*.deb files
  "$source_dir/apps/corpus/make_unicode_table.py" files/usr/share/unicode .
  for table in corpus/unicode_{table,forms}.hpp sdk/include/mr/detail/unicode_properties.hpp; do
    same "$source_dir/apps/$table" "$table"
  done
}

run_cases
