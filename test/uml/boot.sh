#!/usr/bin/env bash
# boot.sh SOURCE_DIR BUILD_DIR TEST [INIT [CASE…]]: runs a script of test/system with a kernel of its
# own. User-mode Linux is a kernel that runs as an ordinary program. Its root directory is this
# machine's, which it cannot change. INIT is the first process: init.sh, or systemd.sh for a test that
# needs systemd.
set -euo pipefail

kernel=$(command -v linux.uml) || {
  echo 'skipped: there is no linux.uml; install the package user-mode-linux'
  exit 77
}
[[ ${4:-} != systemd.sh || -x /lib/systemd/systemd ]] || {
  echo 'skipped: there is no systemd'
  exit 77
}
memory=$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d)
trap 'rm -rf "$memory"' EXIT
log=$memory/log
cases=${*:5}
# The kernel passes on what it does not know: to init, as environment variables.
TMPDIR=$memory timeout 580 env "LD_PRELOAD=$2/test/libpad_registers.so" \
  "$kernel" mem=1G root=/dev/root rootfstype=hostfs ro loglevel=1 con=null con0=null,fd:1 \
  "init=$1/test/uml/${4:-init.sh}" "MR_SOURCE=$1" "MR_BUILD=$2" "MR_TEST=$3" "MR_CASES=${cases// /,}" </dev/null 2>&1 | tee "$log" || true
code=$(sed -n 's/^tests ended with \([0-9]*\).*/\1/p' "$log")
exit "${code:-1}"
