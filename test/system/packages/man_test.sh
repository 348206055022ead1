#!/usr/bin/env bash
# Tests what the build makes from the tables of options: manual pages, the example configuration, and
# completion scripts.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# Sets `pages` to all manual pages that are installed.
find_pages() {
  [[ -e $build_dir/man/mrsubmit.1 ]] || skip 'the build has made no manual pages (target manual)'
  pages=("$build_dir"/man/*.[1578] "$source_dir"/packaging/man/*.[1578])
}

case_pages_are_correct() {
  command -v mandoc >/dev/null || skip 'there is no mandoc'
  local pages
  find_pages
  mandoc -T lint -W warning "${pages[@]}" >remarks.txt 2>&1 || true
  [[ ! -s remarks.txt ]] || fail "mandoc remarks: $(head -20 remarks.txt)"
  printf '%s\n' "${pages[@]##*/}" >names.txt
  # Other programs, such as ssh, have pages elsewhere.
  sed -nE 's/\\-/-/g; s/^\.(It )?Xr (mr[^ ]+|millrace) ([1-8]).*/\2.\3/p' "${pages[@]}" | sort -u >references.txt
  same references.txt <(sort names.txt | grep -xFf references.txt)
}

case_pages_fit_a_terminal() {
  command -v man >/dev/null || skip 'there is no man'
  local pages page
  find_pages
  for page in "${pages[@]}"; do
    MANWIDTH=80 MANPAGER=cat man -l "$page" >page.txt 2>remarks.txt || fail "man cannot show $page"
    [[ ! -s remarks.txt ]] || fail "man remarks on $page: $(cat remarks.txt)"
    if LC_ALL=C.UTF-8 grep -nE '^.{81}' page.txt; then fail "$page has lines of more than 80 columns"; fi
  done
}

case_man_finds_error_codes() {
  command -v man >/dev/null || skip 'there is no man'
  local pages
  find_pages
  mkdir -p man/man7
  cp "$build_dir/man/mr-errors.7" man/man7
  expect 0 man -M "$work/man" -K -w MR1001
  says '/mr-errors\.7' out.txt
}

# mentioned FILE, described FILE: print the long options in a text: all of them, or only those that a
# line begins with. Others may belong to other programs.
mentioned() { grep -oE -- '(^|[^a-z0-9-])--[a-z][a-z0-9-]*' "$1" | sed 's/^[^-]//' | sort -u; }
described() { sed -nE 's/^ +(-[A-Za-z], )?(--[a-z][a-z0-9-]*).*/\2/p' "$1" | sort -u; }

# check_options PAGE HELP: what one of them describes, the other must have, too.
check_options() {
  local page=$1 help=$2 missing
  # Letters in bold are printed twice, with a backspace in between. Lines are not wrapped, so that
  # only descriptions of options begin with one.
  mandoc -T ascii -O width=1000 "$page" | sed 's/.\x08//g' >page.txt
  missing=$(comm -23 <(described "$help") <(mentioned page.txt))
  [[ -z $missing ]] || fail "$page lacks ${missing//$'\n'/ }"
  missing=$(comm -23 <(described page.txt) <(mentioned "$help"))
  [[ -z $missing ]] || fail "the help lacks options of $page: ${missing//$'\n'/ }"
}

case_pages_have_the_options_of_the_help() {
  command -v mandoc >/dev/null || skip 'there is no mandoc'
  local pages page name program command
  find_pages
  for page in "$build_dir"/man/mrsubmit*.1; do
    name=${page##*/} name=${name%.1} command=()
    [[ $name == mrsubmit ]] || command=("${name#mrsubmit-}")
    "$bin/mrsubmit" "${command[@]}" --help >help.txt
    check_options "$page" help.txt
  done
  "$bin/mrworker" --help >help.txt
  check_options "$build_dir/man/mrworker.8" help.txt
  "$bin/mrcoordinator" --help >help.txt
  for command in bootstrap inspect export restore; do "$bin/mrcoordinator" "$command" --help >>help.txt; done
  check_options "$build_dir/man/mrcoordinator.8" help.txt
  # Scripts have pages that are written by hand.
  for page in "$source_dir"/packaging/man/*.1; do
    [[ -e $page ]] || continue
    name=${page##*/} name=${name%.1}
    program=$(find "$source_dir/packaging" -name "$name" -type f -perm -u+x)
    [[ -n $program ]] || fail "$page describes no program in packaging/"
    "$program" --help >help.txt
    check_options "$page" help.txt
  done
}

# All programs accept the example, as it is and with each default in place.
case_example_configuration() {
  # A word in capitals stands for a value that has no default.
  sed -E '/^#[A-Za-z0-9-]+ = "?[A-Z[]/b; s/^#(\[|[a-z0-9-]+ = )/\1/' "$source_dir/packaging/mr.toml" >full.toml
  grep -q '^split-size = "auto"$' full.toml || fail 'no key is in force'
  local file
  for file in "$source_dir/packaging/mr.toml" full.toml; do
    expect 0 mr config check "$file"
    expect 0 mr --config "$file" config show
    expect 0 "$bin/mrcoordinator" --config "$file" --check-config
    expect 0 "$bin/mrworker" -c tcp://127.0.0.1:1 --config "$file" --check-config
  done
  # There, the word before = is the name of a table, too.
  echo 'coordinator = "tcp://head:4610"' >client.toml
  expect 0 "$bin/mrcoordinator" --config client.toml --check-config
}

# Each line: the words after "mrsubmit", of which the last one is completed, and the result. As in a
# shell, = and : are words of their own, and "" is an empty word.
completions() {
  cat <<'TEXT'
expl | explain
sub | submit
--conn | --connect-timeout
--color "" | auto always never
--color = ne | never
--color never ls --state f | finishing failed
-c tcp : //head : 4610 ls --state que | queued
--cluster p | prod
nonsense "" |
list --state que | queued
tasks --phase r | reduce
logs --stream "" | log output
timeline --format c | csv
kill --re | --reason
explain --col | --color
attach --on-int | --on-interrupt
status la | last
explain la | last
replay la | last
run --redu | --reducers
run --shuffle-codec z | zstd
run --priority u | urgent
run --sandbox "" | basic full
run --like la | last
run wordc | wordcount
run wordcount bo | books
run wordcount -o bo | books
run wordcount -P "" | lower= words=
run --local grep --param pat | pattern=
run -r 2 wordcount books --then topk -P "" | k=
run ./wordcount -P "" |
run --then top | topk
stream --redu | --reduce --reducers
describe wordc | wordcount
gen t | text tera tsv
new --template c | csv chain
completion "" | bash zsh fish
help exit | exit-codes
help describ | describe
help MR1001 | MR1001
config redu | reducers
config get s3.reg | s3.region
TEXT
}

# complete_all TABLE: prints the table with the results of the script.
complete_all() {
  # shellcheck disable=SC2016  # the inner shell expands
  PATH="$bin:$PATH" bash --norc -c '
    source "$1"
    while IFS="|" read -r line _; do
      read -ra words <<<"$line"
      COMP_WORDS=(mrsubmit "${words[@]//\"\"/}") COMP_CWORD=${#words[@]} COMPREPLY=()
      _mrsubmit
      echo "$line|${COMPREPLY[*]/#/ }"
    done' - "$build_dir/completions/mrsubmit" <"$1" | sed 's/  */ /g'
}

case_bash_completes() {
  find_pages
  mkdir -p here/books
  cd here
  printf '[cluster.prod]\ncoordinator = "tcp://head:4610"\n' >mr.toml
  completions >expected.txt
  complete_all expected.txt >completed.txt
  same expected.txt completed.txt
  # shellcheck disable=SC2016  # the inner shell expands
  bash --norc -c 'source "$1"; COMP_WORDS=(mrworker --auth ""); COMP_CWORD=2; _mrworker; echo "${COMPREPLY[@]}"
                  COMP_WORDS=(mrworker --slo); COMP_CWORD=1; _mrworker; echo "${COMPREPLY[@]}"' - \
    "$build_dir/completions/mrworker" >completed.txt
  same completed.txt <(printf '%s\n' 'auto curve none' --slots)
}

# Names are missing if the coordinator takes too long to answer.
all_known() { cmp expected.txt <(complete_all expected.txt); }
case_jobs_and_workers_are_completed() {
  find_pages
  start_coordinator
  start_worker w1
  expect 0 mr run --detach "$plugins/wordcount.so" "$source_dir/LICENSE" -o out
  printf '%s\n' 'status j | j1' 'run --like j | j1' 'drain w | w1' 'drain --undo w | w1' >expected.txt
  wait_for 20 'jobs and workers are known' all_known
  stop_cluster
}

silent_and_quick() {
  local started=${EPOCHREALTIME/./}
  mr -c tcp://127.0.0.1:1 __complete workers '' >out.txt 2>&1
  ((${EPOCHREALTIME/./} - started < 300000))
}
case_completion_does_not_wait() {
  wait_for 20 'an answer within 300 ms without a coordinator' silent_and_quick
  [[ ! -s out.txt ]] || fail "not silent: $(cat out.txt)"
}

case_zsh_completes() {
  command -v zsh >/dev/null || skip 'there is no zsh'
  find_pages
  # compadd is the command that gets the candidates.
  # shellcheck disable=SC2016  # the inner shell expands
  PATH="$bin:$PATH" expect 0 zsh -f -c '
    autoload -U compinit && compinit -D && source "$1"
    compadd() { print -r -- "${(q)@}" }
    words=(mrsubmit run wordcount -P "") CURRENT=5 PREFIX=""
    _mrsubmit_words params' - "$build_dir/completions/_mrsubmit"
  same out.txt <(echo "-S '' -- lower= words=")
  [[ ! -s err.txt ]] || fail "zsh remarks: $(cat err.txt)"
}

case_fish_completes() {
  command -v fish >/dev/null || skip 'there is no fish'
  find_pages
  # completes LINE EXPECTED
  completes() {
    PATH="$bin:$PATH" expect 0 fish --no-config -c "source '$build_dir/completions/mrsubmit.fish'; complete -C '$1'"
    [[ $(cut -f1 out.txt | paste -sd' ') == "$2" && ! -s err.txt ]] || fail "fish completes '$1' to: $(cat out.txt err.txt)"
  }
  completes 'mrsubmit expl' explain
  completes 'mrsubmit run wordcount -P ' 'lower= words='
  completes 'mrsubmit tasks --phase ' 'map reduce'
}

case_unknown_shells_are_refused() {
  expect 2 mr completion tcsh
  says 'bash, zsh, fish'
}

run_cases
