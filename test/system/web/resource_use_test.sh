#!/usr/bin/env bash
# Tests the values of what workers report about their resources, and the verdict on what has limited
# a job, with jobs that compute, sleep, write and fetch. Other programs may keep the machine busy.
# shellcheck disable=SC2016  # tasks expand
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

cluster() {
  start_coordinator --http "127.0.0.1:$(claim_port)"
  page=$(sed -n 's/.*"http": *"\([^"]*\)".*/\1/p' cluster.json)
  printf 'to be or not to be\n' >in.txt
}

# holds PATH CONDITION: a Python expression about the API's answer `a` must be true. total(NAME) is
# the integral of a rate over a worker's history.
holds() {
  curl -fsS "$page/api/v1$1" >answer.json
  python3 -c '
import datetime, json, sys
a = json.load(open("answer.json"))
def total(name):
    at = [datetime.datetime.fromisoformat(time[:-1]).timestamp() for time in a["history"]["at"]]
    return sum((end - begin) * (rate or 0) for begin, end, rate in zip(at, at[1:], a["history"][name][1:]))
sys.exit(not eval(sys.argv[1]))' "($2)" || fail "not true of $1: $2: $(cat answer.json)"
}
becomes() { wait_for 20 "$2" holds "$@" || holds "$@"; }
has_samples() { becomes "/workers/$1" 'a["resources"]'; }

case_computing() {
  cluster
  start_worker w1 --http 127.0.0.1:0 --scratch "$work/one,$work/two"
  start_worker idle
  has_samples w1
  has_samples idle
  expect 0 mr drain idle
  expect 0 mr run "$plugins/burning.so" in.txt -o out -r 1 -P cpu_ms=2500 -P memory=200000000
  holds /jobs/j1 'a["limited_by"] == "cpu" and a["time_use"]["attempts"] == 2'
  holds /jobs/j1 '2.5 <= a["time_use"]["cpu_s"] <= a["cpu_s"] + 0.1 and a["peak_memory_bytes"] > 2e8'
  local cpu_ms
  cpu_ms=$(python3 -c 'import json; print(json.load(open("answer.json"))["cpu_s"] * 1000)')
  # The task process has ended by now, and its time is counted once.
  becomes /workers/w1/activity "total('cpu_millicores') > 0.85 * $cpu_ms and a['history']['cpu_millicores'][-1] < 100"
  holds /workers/w1/activity "total('cpu_millicores') < 1.3 * $cpu_ms"
  holds /workers/w1/activity '2e8 < max(a["history"]["memory_bytes"]) < 6e8'
  # Another worker on the host sees the same machine, but is not charged for the job.
  becomes /workers/idle/activity "total('host_cpu_millicores') > 0.85 * $cpu_ms > 2 * total('cpu_millicores')"
  holds /workers/idle/activity 'max(a["history"]["memory_bytes"]) < 2e8'
  holds /workers/w1/activity 'len(a["history"]["at"]) <= 2 + sum(
    sign * datetime.datetime.fromisoformat(a["history"]["at"][i][:-1]).timestamp() for sign, i in [(1, -1), (-1, 0)])'
  # Both scratch directories are in one file system.
  holds /workers/w1 "a['resources']['scratch_total_bytes'] == $(df -B1 --output=size . | tail -1)"
  holds /workers/w1 "a['resources']['host_memory_total_bytes'] == 1024 * $(awk '/^MemTotal/ { print $2 }' /proc/meminfo)"

  expect 0 mr top --count 1
  says '^w1 +[0-9]+\.[0-9] +[0-9.]+[KMG] +[0-9.]+[MGT] ' out.txt
  curl -fsS "$page/metrics" >metrics.txt
  says '^mr_reported_cpu_used_cores\{worker="w1",host="[^"]+"\} 0\.[0-9]{3}$' metrics.txt
  local own
  own=$(grep -oE 'status page http://[0-9.:]+' w1.log | grep -oE 'http.*')
  curl -fsS "$own/" "$own/metrics" >own.txt
  says '^CPU +0\.[0-9]{2} of [0-9.]+ cores; host: ' own.txt
  says '^mr_worker_resident_bytes [1-9][0-9]{5,}$' own.txt

  # The verdict is stored with the job, and the history is not.
  crash_coordinator
  kill -KILL "$worker"
  revive_coordinator --http "${page#http://}"
  becomes /jobs/j1 'a["limited_by"] == "cpu" and a["time_use"]["cpu_s"] >= 2.5'
  becomes /workers/w1/activity 'a["history"]["at"] and max(a["history"]["memory_bytes"]) < 2e8'
}

# Two tasks share one core, so each waits for it for about half of its time.
case_too_few_cores() {
  cluster
  within=(taskset -c "$(taskset -cp $$ | grep -oE '[0-9]+$')")
  start_worker w1 --slots 2
  within=()
  cp in.txt more.txt
  expect 0 mr run "$plugins/burning.so" in.txt more.txt --split-size 19 -o out -r 1 -P cpu_ms=700
  holds /jobs/j1 'a["limited_by"] == "cpu" and a["time_use"]["cpu_wait_s"] > 0.5 > a["time_use"]["other_s"]'
  becomes /workers/w1 'a["resources"]["cpu_limit_millicores"] <= 1000'
}

case_sleeping() {
  cluster
  start_worker w1
  expect 0 mr run "$plugins/slow.so" in.txt -o out -r 1 -P map_ms=2000
  holds /jobs/j1 'a["limited_by"] == "none" and 1.9 < a["time_use"]["other_s"] < 3'
}

# The engine's thread sleeps while the job's process computes.
case_child_process() {
  cluster
  start_worker w1
  expect 0 mr stream in.txt -o out -r 0 --map 'python3 -c "
import time
while time.process_time() < 0.6: pass"'
  holds /jobs/j1 'a["time_use"]["cpu_s"] > 0.5'
}

case_slow_disk() {
  cluster
  within=(env LD_PRELOAD="$build_dir/test/libslow_disk.so" SLOW_DISK="$work/hang" ASAN_OPTIONS=verify_asan_link_order=0)
  start_worker w1 --sandbox off
  within=()
  has_samples w1
  touch hang
  expect 0 mr run --detach "$plugins/wordcount.so" in.txt -o out -r 0
  wait_for 20 'the task runs' holds /workers/w1/activity 'a["running"]'
  holds /jobs/j1 'a["limited_by"] == "unknown" and a["time_use"] is None'
  sleep 2
  rm hang
  expect 0 mr wait j1
  holds /jobs/j1 'a["limited_by"] == "disk" and a["time_use"]["disk_s"] > 1'
}

case_writing() {
  local device
  device=$(df --output=source . | tail -1)
  [[ $device == /dev/* && $device != /dev/loop* && -r /proc/diskstats ]] || skip 'the test directory is on no disk'
  cluster
  start_worker w1
  has_samples w1
  probe holds /workers/w1 'a["resources"]["host_disk_write_bytes_per_s"] is not None' || skip 'no disk is visible'
  expect 0 mr stream in.txt -o out -r 0 --map 'yes "$(printf %01000d 0)" | head -c 64000000'
  becomes /workers/w1/activity "total('host_disk_write_bytes_per_s') > 0.8 * 64e6"
}

# The worker that has the map output stands still while another one fetches it.
case_slow_peer() {
  cluster
  start_worker w1
  local holder=$worker
  mkdir gates
  expect 0 mr run --detach "$plugins/gated.so" in.txt -o out -r 1 --job-dir "$work/gates" -P gates=map --copy-maps off
  wait_for 20 'the map runs' bash -c 'ls gates/map-*'
  expect 0 mr drain w1
  touch gates/open-map
  becomes /jobs/j1 'a["phases"]["map"]["done"] == 1'
  kill -STOP "$holder"
  start_worker w2
  becomes /workers/w2/activity '[each["phase"] for each in a["running"]] == ["reduce"]'
  sleep 2.5
  kill -CONT "$holder"
  expect 0 mr wait j1
  # Waiting at the gate counts as other_s, and may exceed the network time.
  holds /jobs/j1 'a["time_use"]["network_s"] > 1.2 and (a["limited_by"] == "network" or a["time_use"]["other_s"] > 1)'
}

run_cases
