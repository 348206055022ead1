#!/usr/bin/env bash
# mr_check accepts a correct history, and refuses wrong and malformed ones.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# judge CODE LINE…: mr_check must end with CODE for a file with these lines.
judge() {
  printf '%s\n' "${@:2}" >history.txt
  expect "$1" "$build_dir/test/mr_check" history.txt
}

case_unknown_outcome_stays_open() {
  judge 0 '# late' '1..? submit job a 0 = ?' '2..3 status job a 0 = 0' '4..5 status job a 0 = 7'
  says '^1 of 1 histories are linearizable \(3 operations, 1 with an unknown outcome\)$' out.txt
}

case_lost_job() {
  judge 1 '# lost' '1..2 submit job a 0 = 7' '3..4 status job a 0 = 0'
  says '^lost is not linearizable: the operations on job a$' out.txt
}

case_stale_setting() {
  judge 1 '# stale' '1..2 swap priority 2 = ?' '3..4 status priority 0 = 0'
}

case_histories_are_independent() {
  judge 1 '# one' '1..2 submit a 0 = 7' '3..4 submit b 0 = 7'
  judge 0 '# one' '1..2 submit a 0 = 7' '# two' '3..4 submit b 0 = 7'
}

case_malformed_file() {
  local line
  for line in '1..2 submit a 0 = x' '2..1 submit a 0 = 7' '1..2 guess a 0 = 7' '1..2 submit a 0 ='; do
    judge 2 '# malformed' "$line"
    says 'line 2: expected'
  done
  judge 2 '1..2 submit a 0 = 7'
  judge 2 '# empty'
  expect 2 "$build_dir/test/mr_check" missing.txt
}

run_cases
