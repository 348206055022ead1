#!/usr/bin/env bash
# scripts/test counts passed, failed and skipped tests. It runs here in a tiny project, with the real ctest.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# project EXIT_CODE…: a project with one test for each exit code.
project() {
  mkdir scripts
  cp "$source_dir/scripts/test" scripts/
  ln -s /bin/true scripts/setup
  echo '{"version": 6, "configurePresets": [{"name": "dev", "generator": "Ninja", "binaryDir": "build/dev"}]}' >CMakePresets.json
  printf 'cmake_minimum_required(VERSION 3.25)\nproject(tiny NONE)\nenable_testing()\n' >CMakeLists.txt
  local code number=0
  for code in "$@"; do
    number=$((number + 1))
    echo "add_test(NAME t$number COMMAND sh -c \"exit $code\")"
    echo "set_tests_properties(t$number PROPERTIES SKIP_RETURN_CODE 77)"
  done >>CMakeLists.txt
}

case_skipped_tests_are_not_passed() {
  project 0 77 0 77 0
  expect 0 scripts/test --quick
  same <(tail -1 out.txt) <(echo '3 passed, 0 failed, 2 skipped')
}

case_disabled_tests_count_as_skipped() {
  project 0 0 1 77
  echo 'set_tests_properties(t3 PROPERTIES DISABLED ON)' >>CMakeLists.txt
  expect 0 scripts/test --quick
  same <(tail -1 out.txt) <(echo '2 passed, 0 failed, 2 skipped')
}

case_a_failure_fails() {
  project 0 1 77
  expect 1 scripts/test --quick
  same <(tail -1 out.txt) <(echo '1 passed, 1 failed, 1 skipped')
}

case_only_skipped_tests_fail() {
  project 77
  expect 1 scripts/test --quick
  same <(tail -1 out.txt) <(echo '0 passed, 0 failed, 1 skipped')
}

run_cases
