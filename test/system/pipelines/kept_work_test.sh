#!/usr/bin/env bash
# A map-only job with a recipe keeps its finished tasks, and the same command runs only the others.
# shellcheck disable=SC2119  # start_coordinator and start_s3 take no options here
seed=${MR_SEED:-58}
# shellcheck source=test/system/s3_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"

# Sets $job to a job of six tasks that copies its input. Each task is listed in notes/calls. When
# as many are listed as notes/limit says, the next one fails, or hangs if notes/hang exists.
prepare() {
  mkdir notes
  seq 11 16 >in.txt
  echo one >side.txt
  cat >map.sh <<'MAP'
if [ -e "$NOTES/limit" ] && [ "$(wc -l <"$NOTES/calls")" -ge "$(cat "$NOTES/limit")" ]; then
  [ -e "$NOTES/hang" ] || exit 1
  touch "$NOTES/hangs"
  exec sleep 600
fi
echo "$MR_TASK" >>"$NOTES/calls"
echo 'reporter:counter:test,tasks,1' >&2
cat
MAP
  base=(stream --reuse in.txt --ship map.sh --map 'sh map.sh' --reduce none --env "NOTES=$work/notes" --max-attempts 1 --backup off)
  job=("${base[@]}" --split-lines 1 --file side=side.txt)
}
allow() {
  : >notes/calls
  echo "$1" >notes/limit
  rm -f notes/hang notes/hangs
}
computed() { [[ $(wc -l <notes/calls) == "$1" ]] || fail "seed $seed: $(wc -l <notes/calls) tasks have run instead of $1"; }
# fails_after TASKS ARGUMENT…, completes_with TASKS ARGUMENT…: mrsubmit runs exactly that many tasks.
fails_after() {
  allow "$1"
  expect 1 mr "${@:2}"
  computed "$1"
}
completes_with() {
  allow 99
  expect 0 mr "${@:2}"
  computed "$1"
}
is_copy() {
  expect 0 mr verify "$1"
  same <(mr cat "$1" | cut -f1 | sort) <(sort in.txt)
  if [[ $1 == s3:* ]]; then clean_s3_output "$1" 6; else clean_output "$1"; fi
}

# Succeeds if there was nothing left to kill.
kill_all_but_store() {
  local pid none=true
  while read -r pid _; do
    [[ $pid != "${store:-}" ]] || continue
    kill -KILL "$pid" 2>/dev/null || true
    none=false
  done < <(leftovers)
  "$none"
}

# interrupt_randomly OUT: each victim is killed after a random number of further tasks.
interrupt_randomly() {
  local victim finished count where client=''
  RANDOM=$seed
  for victim in local cluster workers; do
    finished=0
    where=(-o "$1-$victim")
    [[ $victim != local ]] || where+=(--local=1)
    for _ in 1 2; do
      count=$((1 + RANDOM % 2))
      finished=$((finished + count))
      allow "$count"
      touch notes/hang
      if [[ $victim != local ]]; then
        [[ $victim == workers && -n $client ]] || volatile=yes start_coordinator --worker-timeout 2s --heartbeat 200ms
        start_worker "w$victim$finished"
      fi
      # Without its workers, a job goes on, and so does its client.
      if [[ $victim != workers || -z $client ]]; then
        spawn client "$bin/mrsubmit" "${job[@]}" "${where[@]}"
        client=$spawned
      fi
      wait_for 30 'a task hangs' test -e notes/hangs
      computed "$count"
      if [[ $victim == workers ]]; then
        kill -KILL "$worker"
      else
        wait_for 20 'all processes end' kill_all_but_store
        client=''
      fi
    done
    if [[ $victim == workers ]]; then
      allow 99
      start_worker last
      wait_gone "$client" 60
      computed $((6 - finished))
    else
      [[ $victim == local ]] || { volatile=yes start_coordinator && start_worker fresh --slots 2; }
      completes_with $((6 - finished)) "${job[@]}" "${where[@]/--local=1/--local=2}"
      says "reusing $finished finished tasks"
    fi
    wait_for 20 'all processes end' kill_all_but_store
    is_copy "$1-$victim"
  done
}

case_killed_at_random() {
  prepare
  interrupt_randomly out
}

case_killed_at_random_in_a_store() {
  prepare
  start_s3
  store=$spawned
  interrupt_randomly s3://box/out
}

case_other_slots_get_the_same_splits() {
  prepare
  seq 1000000 1800000 >in.txt
  fails_after 2 "${base[@]}" -o out --local=1
  says 'kept 2 finished tasks; the same command'
  prints_nothing find out -name 'part-m-?????'
  allow 99
  expect 0 mr "${base[@]}" -o out --local=2
  says 'reusing 2 finished tasks'
  computed $(($(find out -name 'part-*' | wc -l) - 2))
  is_copy out
}

case_attach_knows_that_work_is_kept() {
  prepare
  start_coordinator
  start_worker w1
  allow 1
  expect 0 mr "${job[@]}" -o out --detach
  expect 1 mr attach "$(cat out.txt)"
  says 'kept 1 finished task;'
  stop_cluster
}

case_nothing_stale_is_reused() {
  prepare
  job+=(-o out --local=1)
  local change
  # The last two changes affect only the file's ctime, and not its size, mtime or content.
  for change in 'echo : >>map.sh' 'job+=(--env A=1)' 'echo two >side.txt' 'seq 21 26 >in.txt' \
    'touch -r in.txt in.txt' 'touch -r side.txt side.txt'; do
    fails_after 2 "${job[@]}"
    eval "$change"
    fails_after 1 "${job[@]}"
    says 'kept 1 finished task;'
    [[ $(find out/.millrace/kept -name '*.result' | wc -l) == 1 ]] || fail "stale work after $change"
    expect 0 mr gc out
    says '^freed .*/kept/.*\(1 finished task, ' out.txt
    prints_nothing ls -A out
  done
}

case_damage_overwriting_and_other_jobs() {
  prepare
  job+=(-o out --local=1)
  fails_after 4 "${job[@]}"
  local results=(out/.millrace/kept/*/m*.result) map
  echo >>"${results[0]}"
  map=${results[1]##*/m}
  prints_nothing find out/.millrace/kept -name 'part-*'
  sed -i 's/1/7/' out/.millrace/kept/*/*/"_part-m-0000${map%.result}.kept"
  completes_with 4 "${job[@]}"
  is_copy out
  grep -q '"test.tasks": 6' out/_SUCCESS || fail 'the counters of kept tasks are missing'

  seq 21 26 >in.txt
  fails_after 3 "${job[@]}"
  expect 0 mr verify out
  same <(sorted_parts out | cut -f1) <(seq 11 16)
  completes_with 3 "${job[@]}"
  is_copy out

  rm -r out
  fails_after 1 "${job[@]}"
  expect 0 mr run --local=1 wordcount map.sh -o out
  clean_output out
}

case_gc_and_overwriting_in_a_store() {
  prepare
  start_s3
  job+=(-o s3://box/out --local=1)
  fails_after 2 "${job[@]}"
  expect 0 mr gc s3://box/out
  no_s3_output s3://box/out
  completes_with 6 "${job[@]}"
  seq 21 26 >in.txt
  fails_after 3 "${job[@]}"
  expect 0 mr verify s3://box/out
  completes_with 3 "${job[@]}"
  is_copy s3://box/out
}

case_force_starts_from_zero() {
  prepare
  cat >p.toml <<TOML
[stage.copy]
plugin = "stream:stream"
reducers = 0
input = ["in.txt"]
ship = ["map.sh"]
env = ["NOTES=$work/notes"]
params = { map = "sh map.sh" }
split-lines = 1
max-attempts = 1
TOML
  job=(make --local=1 p.toml -o out)
  fails_after 2 "${job[@]}"
  fails_after 1 "${job[@]}" --force copy
  completes_with 5 "${job[@]}"
  is_copy out
}

# Writes job.py, whose job writes partitions with columns that differ
# between tasks, counts, and skips a record.
prepare_python() {
  local tools=$source_dir/build/tools
  [[ -d $tools/python/pyarrow ]] || skip 'scripts/setup --tests installs the Python packages'
  export PATH=$bin:$PATH PYTHONPATH=$source_dir/apps/sdk/python:$tools/python
  prepare
  cat >job.py <<PYTHON
import glob, pathlib, sys, time
import millrace

class Rows(millrace.Job):
    def map(self, line):
        notes = pathlib.Path("$work/notes")
        if line == "16" and (notes / "down").exists():
            while len(glob.glob("$work/out/.millrace/kept/*/*.result")) < 5:
                time.sleep(0.05)
            raise millrace.Fatal("the service is down")
        if line == "11":
            raise ValueError("a bad record")
        with open(notes / "calls", "a") as calls:
            print(line, file=calls)
        self.count("test", "rows")
        yield {"odd": int(line) % 2, "n": int(line), f"only{line}": 1}

if __name__ == "__main__":
    millrace.make(Rows, "in.txt", sys.argv[1], local=2, split_lines=1, skip_bad_records=1,
                  output_format="parquet", partition_by="odd", progress=False)
PYTHON
}

case_python_rows_equal_those_of_one_run() {
  prepare_python
  allow 99
  expect 0 python3 job.py whole
  touch notes/down
  expect 1 python3 job.py out
  prints_nothing find out -name '*.parquet'
  rm notes/down
  allow 99
  expect 0 python3 job.py out
  computed 1
  expect 0 mr verify out
  same <(mr cat whole) <(mr cat out)
  same <(cd whole && find . | sort) <(cd out && find . | sort)
  same <(grep -E '"(test.rows|mr.skipped_records)"' whole/_SUCCESS) <(grep -E '"(test.rows|mr.skipped_records)"' out/_SUCCESS)
}

run_cases "$@"
