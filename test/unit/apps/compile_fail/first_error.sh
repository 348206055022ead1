#!/usr/bin/env bash
# first_error.sh COMPILER SOURCE HEADER OPTION…: compiles a source that the compiler must refuse. The
# first line of output with "error" must contain the text after "// expect: " in the source's first
# line. The second line may name more "// options: ". HEADER is the precompiled <mr/mr.hpp>.
set -euo pipefail
compiler=$1 source=$2 header=$3
shift 3
expected=$(sed -n '1s|^// expect: ||p' "$source")
[[ -n $expected ]] || { echo "$source: the first line must be // expect: TEXT"; exit 1; }
read -ra options < <(sed -n '2s|^// options: ||p' "$source") || true
if ((${#options[@]} == 0)) && grep -qx '#include <mr/mr.hpp>' "$source"; then options=(-include "$header"); fi
if output=$("$compiler" -std=c++20 "${options[@]}" -fsyntax-only "$@" "$source" 2>&1); then
  echo "$source: compiles, but must be refused: $expected"
  exit 1
fi
first=$(grep -m1 'error:' <<<"$output" || true)
if [[ $first != *"$expected"* ]]; then
  printf 'expected: %s\nfirst:    %s\n--- the whole output\n%s\n' "$expected" "$first" "$output"
  exit 1
fi
