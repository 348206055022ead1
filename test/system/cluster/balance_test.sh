#!/usr/bin/env bash
# The coordinator divides reduce tasks while a job runs, and workers prefetch their input.
# shellcheck disable=SC2119  # start_coordinator takes no options here
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

text=$source_dir/data/kjv/12-acts.txt
costly=(-P reduce_us=2000)

four_slots() {
  start_coordinator
  start_worker a --slots 4
  wait_for 20 'the worker is there' has_workers 1
}
has_workers() { mr status | grep -qE "$1 of $1 alive"; }
count_parts() { find "$1" -name 'part-*' | wc -l; }
# reduces_of EXPRESSION: prints it, with `reduces` as the reduce tasks of $job.
reduces_of() {
  mr tasks "$job" --json | python3 -c "import json, sys
reduces = [task for task in json.load(sys.stdin)['tasks'] if task['phase'] == 'reduce']
print($1)"
}
finished_reduces() { reduces_of "sum(task['state'] == 'completed' for task in reduces)"; }
three_reduces_are_done() { (($(finished_reduces) >= 3)); }

# counts_are_right OUTPUT [INPUT…]: in sorted parts without gaps.
counts_are_right() {
  local part number=0
  same <(sorted_parts "$1") <(wordcount_oracle "$text" "${@:2}")
  for part in "$1"/part-*; do
    [[ $part == "$(printf '%s/part-r-%05d' "$1" "$number")" ]] || fail "the parts have gaps: $(ls "$1")"
    number=$((number + 1))
    expect 0 env LC_ALL=C sort -c "$part"
  done
}

case_costly_reduce_is_divided() {
  four_slots
  expect 0 mr run "$plugins/uneven.so" "$text" -o out "${costly[@]}"
  counts_are_right out
  (($(count_parts out) >= 4)) || fail "four slots wrote $(count_parts out) parts"
  expect 0 mr explain last
  says 'The plan had 1 reduce task; by their sizes and times, [0-9]+ were formed' out.txt
  expect 0 mr status last --json
  says '"division": ?"The plan had' out.txt
  ! grep -qE '"retried": ?[1-9]' out.txt || fail 'a division counts as a retry'
  stop_cluster
}

case_reduce_whose_costly_keys_come_last_is_divided() {
  four_slots
  expect 0 mr run "$plugins/uneven.so" "$text" -o out -P reduce_us=30000 -P costly_from=t
  counts_are_right out
  (($(count_parts out) > 1)) || fail 'the reduce was not divided'
  stop_cluster
}

case_cheap_job_keeps_its_one_part_despite_a_slow_start() {
  four_slots
  expect 0 mr run "$plugins/uneven.so" "$text" -o out -P first_group_ms=1500
  counts_are_right out
  (($(count_parts out) == 1)) || fail "it wrote $(count_parts out) parts"
  stop_cluster
}

case_total_of_a_divided_reduce_warns() {
  four_slots
  expect 0 mr run "$plugins/uneven.so" "$text" -o out "${costly[@]}" -P total=true
  says 'finish\(\) has written'
  stop_cluster
}

case_plan_stays_where_it_is_given_or_seen() {
  four_slots
  expect 0 mr run "$plugins/uneven.so" "$text" -o given -r 2 -P reduce_us=1000
  expect 0 mr run "$plugins/wordcount.so" "$text" -o other -r 2
  same given/part-r-00001 other/part-r-00001
  expect 0 mr run "$plugins/uneven.so" "$text" -o no-backups --backup off -P reduce_us=600
  (($(count_parts no-backups) == 1)) || fail 'a running task was divided'
  stop_cluster
}

case_only_a_job_with_a_task_must_allow_any_plan() {
  expect 0 mr describe "$plugins/uneven.so" --json # has no Task
  says '"any_plan": ?true' out.txt
  expect 0 mr describe "$plugins/indexer.so" --json # calls task(), and declares kAnyPlan
  says '"any_plan": ?true' out.txt
  expect 0 mr describe "$plugins/partial_sums.so" --json # calls task()
  says '"any_plan": ?false' out.txt
}

case_dry_run_says_whether_the_plan_is_fixed() {
  local options=("$text" -o out --local=4 --dry-run)
  expect 0 mr run "$plugins/uneven.so" "${options[@]}"
  says 'they may be divided while the job runs' out.txt
  expect 0 mr run "$plugins/uneven.so" "${options[@]}" -r 2
  says 'their number is fixed by -r$' out.txt
  expect 0 mr run "$plugins/uneven.so" "${options[@]}" --skip-bad-records 1
  says 'their number is fixed by --skip-bad-records$' out.txt
  expect 0 mr run "$plugins/crash.so" "${options[@]}"
  says "their number is fixed by the job's code" out.txt
}

case_python_job_is_divided_unless_it_sees_its_task() {
  cat >job.py <<'PYTHON'
import time

import millrace


class Costly(millrace.Job):
    def map(self, line):
        yield int(line), 1

    def reduce(self, key, values):
        time.sleep(0.01)
        yield key, VALUE


Costly.main()
PYTHON
  seq 300 >in.txt
  four_slots
  export PYTHONPATH=$build_dir/share/millrace/python PATH=$bin:$PATH
  sed 's/VALUE/sum(values) + len(self.task.tag)/' job.py >blind.py
  expect 0 python3 blind.py in.txt -o blind
  same <(sort -n blind/part-*) <(seq -f $'%g\t1' 300)
  (($(count_parts blind) > 1)) || fail 'the reduce was not divided'
  sed 's/VALUE/self.task.index/' job.py >seeing.py
  expect 0 python3 seeing.py in.txt -o seeing
  same <(sort -n seeing/part-*) <(seq -f $'%g\t0' 300)
  stop_cluster
}

case_resume_and_replay_know_the_formed_tasks() {
  local kept options=("$plugins/uneven.so" "$text" -o out "${costly[@]}" -P "hold_word=$work/hold" -P "broken=$work/broken")
  touch hold broken
  four_slots
  expect 0 mr run --detach "${options[@]}"
  job=$(<out.txt)
  wait_for 60 'three reduces are done' three_reduces_are_done
  rm hold
  expect 1 mr wait "$job"
  kept=$(finished_reduces)
  expect 1 mr replay "$(reduces_of "next(task['id'] for task in reduces if task['state'] == 'failed')")"
  says 'it is broken'
  stop_cluster
  rm broken
  expect 0 mr run --local=2 "${options[@]}" --resume -r 1 --dry-run
  says 'repeating [0-9]+ finished tasks of an earlier job: its reduces were divided'
  expect 0 mr run --local=2 "${options[@]}" --resume --skip-bad-records 1
  counts_are_right out
  expect 0 mr counters last
  says "reused_reduce_tasks +$kept\$" out.txt
}

case_resume_with_more_memory_keeps_the_parts() {
  local options=(--local=1 "$plugins/partial_sums.so" in.txt -o out -r 3 --split-size 1Gi -P "fits=$work/fits")
  awk 'BEGIN { srand(1); for (i = 0; i < 2000000; i++) printf "%d\n", rand() * 10000000 }' >in.txt
  expect 1 mr run "${options[@]}" --memory 512Mi
  says 'kept 2 finished'
  touch fits
  expect 0 mr run "${options[@]}" --memory 2Gi --resume
  same <(cat out/part-* | awk '{ sum += $1 } END { print sum }') <(echo 1000000)
  expect 0 mr counters last
  says 'reused_reduce_tasks +2$' out.txt
}

case_job_with_a_recipe_repeats_its_parts() {
  four_slots
  expect 0 mr run --reuse "$plugins/uneven.so" "$text" -o out
  expect 0 mr run --reuse "$plugins/uneven.so" "$text" -o out "${costly[@]}"
  (($(count_parts out) > 1)) || fail 'the reduce was not divided'
  cksum out/part-* >before.txt
  expect 0 mr run --reuse "$plugins/uneven.so" "$text" -o out -P reduce_us=0
  says 'map' err.txt
  same before.txt <(cksum out/part-*)
  stop_cluster
}

cached_bytes() {
  local pid=worker_$1
  find "/proc/${!pid}/fd" -lname '/memfd:mr-prefetch*' -exec stat -L -c '%b * %B' {} + | awk '{ sum += $1 * $3 } END { print sum + 0 }'
}
all_have_prefetched() { (($(cached_bytes a) > 500000 && $(cached_bytes b) > 500000)); }
caches_are_empty() { (($(cached_bytes a) + $(cached_bytes b) == 0)); }

case_workers_prefetch_while_a_map_runs() {
  local name
  unshare --uts hostname test 2>/dev/null || skip 'workers cannot get host names of their own'
  start_coordinator
  for name in a b; do
    # shellcheck disable=SC2016  # for the inner shell
    within=(unshare --uts sh -c 'hostname "$0" && exec "$@"' "host-$name")
    start_worker "$name" --slots 2
  done
  within=()
  wait_for 20 'the workers are there' has_workers 2
  echo HOLD >last.txt
  touch hold
  expect 0 mr run --detach "$plugins/uneven.so" "$text" last.txt -o out -r 4 --split-size 8Ki --task-per-split \
    --backup off -P padding=1000 -P "hold_map=$work/hold"
  job=$(<out.txt)
  wait_for 60 'both workers have prefetched' all_have_prefetched
  [[ $(reduces_of "any(task['attempts'] for task in reduces)") == False ]] || fail 'a reduce occupies a slot'
  rm hold
  expect 0 mr wait "$job"
  counts_are_right out last.txt
  wait_for 20 'the caches are freed' caches_are_empty
  stop_cluster
}

run_cases
