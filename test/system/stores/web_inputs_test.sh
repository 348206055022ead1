#!/usr/bin/env bash
# URLs as inputs: their names, lists and secrets. http_client_test.sh covers the protocol.
# shellcheck disable=SC2016,SC2119  # tasks expand the variables; the daemons need no options
# shellcheck source=test/system/python/python_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../python/python_lib.sh"

signed='X-Amz-Credential=me&X-Amz-Signature=CANARY'

# Serves the files below web/files at $web, and with a password at $login.
start_web() {
  mkdir -p web/files
  echo one >web/files/part-09.txt
  echo two >web/files/part-10.txt
  printf 'word,n\none,1\n' >web/files/t.csv
  touch -d 2020-01-01 web/files/*
  start_web_server "$work/web"
  web+=/ok
  login=http://ann:CANARY@${web#http://}
}

# counts 'WORD N …' ARGUMENT…
counts() {
  expect 0 mr run --local=1 wordcount -o - "${@:2}"
  same <(sort out.txt | xargs) <(echo "$1")
}

# Like expect, but no output and no file outside web/ may then have the secret.
hides() {
  expect "$@"
  ! grep -srla -D skip --exclude-dir=web CANARY . || fail "a secret was stored by: ${*:2}"
}

case_names() {
  start_web
  counts 'one 1 two 1' "$web/part-{09..10}.txt"
  expect 0 mr cat "$web/part-09.txt#top"
  prints_nothing sed '/ \/ok\/part-[01][09].txt /d' web/requests
  expect 6 mr run --local=1 wordcount "$web/part-{09..11}.txt" -o out
  says 'part-11.txt'
  expect 6 mr run --local=1 wordcount "$web/*.txt" -o out
  says 'lists no files'
  mkdir web/files/d http:
  echo odd >'web/files/d/a b'
  echo local >http:/x
  counts 'local 1 odd 1' "$web/d//a%20b" http:/x
  says ' /ok/d//a%20b ' web/requests
  expect 2 mr run --local=1 wordcount http:/x -o "$web/out"
  says 'can only be read'
  expect 2 mr run --local=1 wordcount http:/x -o out --copy-dir "$web/out"
  says 'can only be read'

  echo braces >'a{1..3}'
  counts 'braces 1' 'a{1..3}'
  counts 'one 2' "$web/part-09.txt?sv=1&sig=a" "$web/part-09.txt?sv=1&sig=b"
  says 'sig=a' web/requests
  says 'sig=b' web/requests
  mkdir web/files/lang=en
  cp web/files/t.csv web/files/lang=en
  counts 'en 1' "$web/./lang=en/t.csv?a=b/c" --columns lang

  echo '<!DOCTYPE html><p>Sign in' | tee web/files/page.csv >web/files/page
  expect 6 mr run --local=1 wordcount "$web/page.csv" -o -
  says 'is an HTML page'
  expect 0 mr run --local=1 wordcount "$web/page" -o -
  says 'is an HTML page'
}

case_lists() {
  local line
  start_web
  printf 'part-%s.txt\n' 09 10 | gzip >web/files/paths.gz
  counts 'one 1 two 1' --input-list "$web/paths.gz" --input-base "$web"
  counts 'one 1 two 1' --input-list web/files/paths.gz --input-base "$web/?sv=1&sig=2"
  says ' /ok/part-10.txt\?sv=1&sig=2 ' web/requests
  for line in web/port "$work/web/port" "file://$work/web/port" s3://bucket/key; do
    echo "$line" >web/files/list
    AWS_EC2_METADATA_DISABLED=true MR_S3_ENDPOINT=http://127.0.0.1:1 \
      expect 2 mr run --local=1 wordcount --input-list "$web/list" -o out
    says 'a remote list cannot name'
  done
  seq -f "$web/part-09.txt?n=%g" 1000 >list
  counts 'one 3' --input-list list --limit 3
  ! grep 'n=101 ' web/requests || fail 'a trial looks at all URLs'
}

case_list_cannot_use_the_users_secrets() {
  local line base name
  start_web
  mkdir web/files/public
  echo open >web/files/public/a..b
  base=$login/public
  expect 6 mr run --local=1 wordcount "$base" -o -
  name=$(grep -om1 'mr-[^/]*' err.txt)/ok/part-09.txt
  for line in {..,%2e%2E,'.{.,}'}/part-09.txt "HTTP://$name" \
    "http://{/,}$name" hf://datasets/me/private/a; do
    echo "$line" >web/files/list
    touch -d 2020-01-01 web/files/list
    HF_ENDPOINT=http://127.0.0.1:1 expect 2 mr run --local=1 wordcount --input-list "$web/list" --input-base "$base" -o -
    says 'a remote list cannot name'
  done
  printf '%s\n' ./a..b "$web/none/.././part-{09..10}.txt?sig=own" >web/files/list
  counts 'one 1 open 1 two 1' --input-list "$web/list" --input-base "$base"
  ! grep -F ./ web/requests || fail 'a dot segment was sent'
}

case_malformed_names_show_no_secret() {
  local line
  start_web
  for line in "# $web/a?$signed" "'$login/a'" "my tag$tab$web/a?$signed" "t=$web/a?$signed"; do
    echo "$line" >web/list
    hides 2 mr run --local=1 wordcount --input-list web/list --input-base "$web" -o -
    hides 6 mr run --local=1 wordcount "$line" -o -
    says 'remove the text'
  done
  hides 6 mr run --local=1 wordcount "http://127.0.0.1:/a?user=me@127.0.0.1:1/&$signed" -o -
  says 'no valid host and port'
}

case_encoded_partitions() {
  start_web
  mkdir -p 'web/files/c=a%3Ab/d=x y'
  cp -p web/files/t.csv 'web/files/c=a%3Ab/d=x y'
  local url=$web/c%3Da%253Ab/d%3dx%20y/t.csv
  counts 'x 1 y 1' "$url" --where c=a:b --columns d
  same <(mr cat "$url" --columns c,d) <(echo '{"c":"a:b","d":"x y"}')
}

case_braces_in_a_query() {
  start_web
  expect 6 mr run --local=1 wordcount "$web/part-09.txt?page={1..3}" -o -
  says 'braces in its query'
  counts 'one 1' "$web/part-09.txt?q=%7B1,2}"
}

case_members_and_queries() {
  start_web
  python3 -m zipfile -c web/files/a.zip web/files/*
  touch -d 2020-01-01 web/files/a.zip
  hides 2 mr run --local=1 wordcount "$web/a.zip?$signed!/t.csv" -o -
  says 'Write ARCHIVE!/MEMBER'
  expect 2 mr run --local=1 wordcount "$web/a.zip!/*?.txt" -o -
  says 'begins the query'
  counts 'one 1 two 1' "$web/a.zip!/part-"{09,10}".txt?$signed"
}

case_inline_side_file() {
  use_python default
  start_web
  printf '%s\n' 'import millrace' 'class Side(millrace.Job):' \
    '    def map(self, line): yield line, open(self.side("s")).read()' 'Side.main()' >job.py
  hides 2 python3 job.py web/port --inline -f "s=$web/t.csv?$signed"
  says 'side file s is a URL'
}

# Both slots download the side file, and one of them finishes while the other task reads it.
case_copy_of_a_side_file_is_not_replaced() {
  start_web
  expect 0 mr stream --local=2 web/files/part-* --per-file -f "s=${web/ok/staggered}/t.csv" -r 0 -o - \
    --map 'stat -Lc %i "$MR_SIDE_S"; sleep 1; stat -Lc %i "$MR_SIDE_S"'
  same <(sort -u out.txt | wc -l) <(echo 1)
}

case_git_lfs_pointer() {
  start_web
  printf 'version https://git-lfs.github.com/spec/v1\nsize 9\n' >web/files/t.csv
  expect 6 mr run --local=1 wordcount "$web/t.csv" -o -
  says 'pointer of Git LFS'
}

case_cat_of_braces() {
  start_web
  same <(mr cat "$login/part-{09..10}.txt") <(cat web/files/part-*)
  same <(mr cat "$web/{t,none}.csv" --columns n) <(echo '{"n":1}')
  ! mr cat "$web/part-{09..11}.txt" 2>err.txt || fail 'a missing file was ignored'
  says 'part-11.txt does not exist'
}

case_long_range() {
  start_web
  echo word | tee web/files/{000000..000099} >/dev/null
  counts 'word 3' "$web/{000000..232319}" --limit 3
  expect 6 mr run --local=1 wordcount "$web/{000000..232319}" -o -
  says '000100 does not exist'
  ! grep /001000 web/requests || fail 'the requests went on after a missing file'
}

case_file_named_like_a_range() {
  echo number | tee x{1..3} >/dev/null
  counts 'number 3' 'x{1..3}'
  echo dots | tee x1..3 yz1..3 t=1..9999999 >1..3a
  counts 'dots 4' 'x{1..3}' '?z{1..3}' '1..3{a,b}' -I 't={1..9999999}'
}

case_secrets_are_stored_nowhere() {
  local command url
  start_web
  start_coordinator --audit-file audit.log --log-level debug
  start_worker w1 --log-level debug
  # More than fit into the job's secrets. Each needs its own signature.
  seq -f "$web/part-09.txt?$signed%g" 12 >web/list
  hides 0 mr stream --input-list web/list -I "t=$login/part-10.txt" -f "s=$web/t.csv?key=CANARY" \
    --map 'cat - "$MR_SIDE_S"; env' -r 0 -o out
  same <(sorted_parts out | grep -cx one) <(echo 12)
  says "part-10.txt .* Basic $(printf ann:CANARY | base64)" web/requests
  same <(grep -o 'part-09[^ ]*' web/requests | sort -u) <(grep -o 'part-09.*' web/list | sort)
  for command in status describe events tasks; do hides 0 mr "$command" j1 --json; done
  hides 0 mr report j1 -o report.html

  url="$login/t.csv?$signed"
  hides 0 mr describe "$url"
  hides 0 mr cat "$url" --columns n
  says '"n":1' out.txt
  printf '1\t2\t3\n' >web/files/t.csv
  hides 0 mr run template_sort "$url" -r 2 -o sorted
  hides 8 mr replay j2-m0
  says 'Set MR_SECRET_URLS.*may differ'
  MR_SECRET_URLS=${url}new hides 0 mr replay j2-m0
  MR_SECRET_URLS=$url hides 0 mr replay j2-m0 --export capsule
  hides 0 mr replay --capsule capsule
  MR_SECRET_URLS=$url hides 0 mr verify sorted --rerun 1
  hides 1 mr stream --local=1 "$url" --map false -r 0 --max-attempts 1 -o failed
  hides 6 mr run wordcount "$login/missing?$signed" -o failed
  hides 6 mr run wordcount "${login/CANARY/CANARY/x}/missing" -o failed
  hides 2 mr run wordcount "${url/http/htp}" -o failed
  hides 2 mr run wordcount "$url" -f "$url" -o failed
  hides 2 mr run wordcount "$url" -o "$url"
  hides 2 mr cat "$url" "$url"
}

case_headers() {
  local line
  start_web
  local server=${web%/ok}
  local url=$server/token/part-09.txt
  expect 6 mr run --local=1 wordcount "$url" -o -
  says MR_HTTP_HEADERS
  start_coordinator --audit-file audit.log --log-level debug
  start_worker w1 --log-level debug
  export MR_HTTP_HEADERS="$server X-Token: CANARY"
  counts 'one 1' "$url"
  same <(mr cat "$server/token/t.csv" --columns n) <(echo '{"n":1}')
  mr stream "$url" -f "s=$server/token/t.csv" --map 'cat - "$MR_SIDE_S"; env' -r 0 -o out
  same <(sorted_parts out | grep -c ^one) <(echo 2)
  expect 0 mr report j1 -o report.html
  ! grep -srla -D skip --exclude-dir=web CANARY . || fail 'the token was stored, or shown to user code'

  echo "$MR_HTTP_HEADERS" >web/headers
  MR_HTTP_HEADERS=web/headers counts 'one 1' "$url"
  # Neither the target of a redirect nor another name of the same server gets the header.
  : >web/responses
  counts 'one 1' "$server/away/part-09.txt"
  ! grep " $(<web/port2) CANARY" web/responses || fail 'the token has followed a redirect'
  expect 6 mr run --local=1 wordcount "${url/127.0.0.1/localhost}" -o -
  echo "$url" >web/files/list
  expect 2 mr run --local=1 wordcount --input-list "${web/127.0.0.1/localhost}/list" -o -
  says 'a remote list cannot name'
  for line in 'X-Token: CANARY' "$server CANARY" "$web X-Token: CANARY" "$server Range: CANARY"; do
    MR_HTTP_HEADERS=$line expect 2 mr cat "$url"
    says MR_HTTP_HEADERS
    ! grep CANARY err.txt || fail 'the message shows the token'
  done
}

case_repeated_headers() {
  local header
  start_web
  local server=${web%/ok} given='^(cookie|x-tag|authorization|user-agent):'
  for header in 'Cookie: a=1' 'X-Tag: one' 'Authorization: old' 'cookie: b=2' 'X-Tag: two' 'Authorization: new' 'User-Agent: me'; do
    echo "$server $header"
  done >web/given
  MR_HTTP_HEADERS=web/given counts 'one 1' "$server/away/part-09.txt"
  same <(grep -iE "$given" "web/headers-$(<web/port)" | sort) \
    <(printf '%s\n' 'Authorization: new' 'Cookie: a=1; b=2' 'User-Agent: me' 'X-Tag: one' 'X-Tag: two')
  same <(grep -iE "$given" "web/headers-$(<web/port2)") <(echo 'User-Agent: millrace')
}

case_dead_links() {
  start_web
  local inputs=("$web/part-{08..11}.txt" --skip-damaged-files -o out --local=1)
  expect 0 mr run wordcount "${inputs[@]}"
  same <(sorted_parts out) <(printf '%s\t1\n' one two)
  says 'left out 2 damaged files'
  same <(grep -rhos 'part-[0-9]*.txt does not exist' out | sort -u) <(printf 'part-%s.txt does not exist\n' 08 11)
  rm -r out
  printf '[stage.count]\nplugin = "wordcount"\ninput = ["@input"]\n' >p.toml
  expect 0 mr make p.toml "${inputs[@]}"
  echo one >web/files/part-11.txt
  expect 0 mr make p.toml "${inputs[@]}"
  same <(sorted_parts out) <(printf 'one\t2\ntwo\t1\n')
  expect 6 mr run wordcount "$web/part-09.txt" "${web/ok/token}/part-10.txt" --skip-damaged-files -o denied --local=1
}

case_trial_opens_few_files() {
  start_web
  printf 'word,n\none,1\n' | tee web/files/{000..199}.csv >/dev/null
  touch -d 2020-01-01 web/files/*
  counts 'one 3' "$web/{000..199}.csv" --columns word --limit 3
  # Each of the first 100 URLs is probed for its size.
  ! cut -d' ' -f2 web/requests | sort | uniq -d | grep -v '/0[01]' || fail 'a later file was read'
}

case_new_signature_keeps_the_output() {
  start_web
  printf '%s\n' '[params]' 'more = ""' '[stage.count]' 'plugin = "wordcount"' \
    'input = ["@input", "@params.more"]' >p.toml
  build() {
    hides 0 mr make --local=1 p.toml "$web/part-09.txt?$1" -P "more=$web/part-10.txt?$1" \
      -f "s=$web/t.csv?$1" -o out
  }
  build "${signed}1"
  cp out/_SUCCESS first
  build "${signed}2"
  same out/_SUCCESS first
  echo three >web/files/part-10.txt
  build "${signed}3"
  same <(sorted_parts out) <(printf '%s\t1\n' one three)
}

case_python() {
  use_python default
  start_web
  echo t.csv >web/files/list
  cat >job.py <<'PY'
import sys, millrace
class Words(millrace.Job):
    columns = ["word"]
    def map(self, row):
        yield row["word"], 1
if __name__ == "__main__":
    web = sys.argv[1]
    options = dict(input_list=web + "/list", input_base=web, local=1, wait=False)
    millrace.make(Words, web + sys.argv[2], "out", **options).wait()
PY
  hides 0 python3 job.py "$login" "/t.csv?$signed"
  same <(mr cat out | grep -c '"one"') <(echo 2)
  hides 1 python3 job.py "$login" "/missing?$signed"
  sed -i 's/row\["word"\]/1 \/ 0/' job.py
  expect 1 python3 job.py "$web" /t.csv
  ! mr replay last-m0 >out.txt 2>&1 || fail 'the replay has not failed'
  says 'of job [^,]+, in Python' out.txt
}

case_changed_side_file_marks_a_plain_job() {
  start_web
  start_coordinator
  expect 0 mr stream "$web/part-09.txt" -f "s=$web/t.csv" --map cat -r 0 -o out --detach
  echo two,2 >>web/files/t.csv
  start_worker w1
  expect 0 mr wait j1
  says 'possibly mixes.*/t.csv .*MR3202' <(cat out.txt err.txt)
  says 'changed_files' out/_SUCCESS
}

case_only_the_sandbox_fetches() {
  start_web
  start_coordinator
  # The job is submitted first, so that all later requests come from the worker.
  expect 0 mr stream "$web/part-09.txt" -f "s=$web/t.csv" --map cat -r 0 -o changed --max-attempts 1 --detach --deny MR3202
  echo two,2 >>web/files/t.csv
  expect 0 mr run segv "$web/part-10.txt" -P needle=two -o crashed --max-attempts 1 --detach
  : >web/requests
  echo 'default login worker password secret' >"$HOME/.netrc"
  start_worker w1
  expect 1 mr wait j1
  says 'side file .* has changed' <(cat out.txt err.txt)
  expect 1 mr wait j2
  # The examination of the crash would read the input again.
  same <(grep -c part-10 web/requests) <(echo 1)
  ! grep Basic web/requests || fail "the worker's password was sent"
}

case_advice_for_google_works() {
  mkdir -p s3/bucket
  echo word >s3/bucket/a.txt
  spawn mock python3 "$source_dir/test/system/helpers/s3_mock.py" "$work/s3"
  wait_for 20 'the mock listens' test -s s3/port
  expect 2 mr run --local=1 wordcount gs://b/a.txt -o out
  sed -n "s,https://storage.googleapis.com,http://127.0.0.1:$(<s3/port),p" err.txt >advice
  says '^ *export MR_S3_ENDPOINT=http://127' advice
  eval "$(<advice)"
  AWS_EC2_METADATA_DISABLED=true counts 'word 1' "$(grep -o 's3://.*' err.txt)"
}

run_cases
