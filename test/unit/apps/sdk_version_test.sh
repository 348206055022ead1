#!/usr/bin/env bash
# sdk_version_test.sh VERSION_FILE VERSION: find_package(mr 0.1) must accept this release and every
# later one. A later release is the build's own version file with another number.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
version_file=$1 version=$2
mkdir "$work/package"
touch "$work/package/mrConfig.cmake"

# finds INSTALLED WANTED
finds() {
  sed "s/\"$version\"/\"$1\"/" "$version_file" >"$work/package/mrConfigVersion.cmake"
  echo "cmake_minimum_required(VERSION 3.20)
    find_package(mr $2 REQUIRED PATHS $work/package NO_DEFAULT_PATH)" >"$work/find.cmake"
  cmake -P "$work/find.cmake"
}

for installed in "$version" 0.2.0 0.10.3 1.0.0; do finds "$installed" 0.1; done
if finds 0.2.0 0.3 2>/dev/null; then
  echo 'sdk_version: 0.2.0 was accepted for a project that needs 0.3' >&2
  exit 1
fi
