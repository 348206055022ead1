#!/usr/bin/env bash
# Checks slow_tests.cmake against the tests that exist: each quick test runs by default, and each slow one
# runs only with MR_FULL.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../system/lib.sh"

# Prints the names of the enabled tests. It works in a folder of its own, because ctest overwrites its logs.
enabled() {
  echo "subdirs(\"$build_dir/test\")" >CTestTestfile.cmake
  ctest -N | sed -nE 's/^ *Test +#[0-9]+: ([^ ]+)$/\1/p'
}

case_lists() {
  local quick slow name
  enabled >default.txt
  MR_FULL=1 enabled >full.txt
  grep -v '^#' "$source_dir/test/slow/slow_tests.cmake" | tr '\n' ' ' | grep -oP ' slow\(\K[^)]+' >rows.txt
  while read -r quick slow; do
    grep -qxF "$quick" default.txt || fail "the quick test $quick does not run by default"
    for name in $slow; do
      grep -qxF "$name" full.txt || fail "there is no test $name"
      ! grep -qxF "$name" default.txt || fail "the slow test $name runs by default"
    done
  done <rows.txt
}

run_cases
