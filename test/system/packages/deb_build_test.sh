#!/usr/bin/env bash
# Builds the packages twice, in two directories: both must be equal, byte for byte. Takes half an hour,
# so it runs only with MR_FULL.
full=${MR_FULL:-}
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

case_two_places() {
  [[ -n $full ]] || skip 'runs with scripts/test --full'
  command -v lintian >/dev/null || skip 'there is no lintian'
  mkdir -p elsewhere/build/tools
  [[ ! -d $source_dir/build/tools/arrow ]] || cp -aL "$source_dir/build/tools/arrow" elsewhere/build/tools
  tar -c -C "$source_dir" --exclude=./build . | tar -x -C elsewhere
  expect 0 "$source_dir/scripts/package" --out here
  expect 0 env CCACHE_DISABLE=1 elsewhere/scripts/package --out there
  local package
  for package in here/*.deb; do cmp "$package" "there/${package##*/}"; done
}

run_cases
