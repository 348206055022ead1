#!/usr/bin/env bash
# After any failure, only the tasks without a result run again. The checks are in resume_test.py.
# shellcheck source=test/system/s3_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../s3_lib.sh"

run_test() {
  PATH=$bin:$PATH PYTHONPATH=$source_dir/test/support:$source_dir/apps/sdk/python python3 "$source_dir/test/system/pipelines/resume_test.py" "Resume.test_$1"
}
# in_a_store TEST [FAULT]
in_a_store() {
  start_s3
  [[ $# == 1 ]] || break_s3 "$2"
  OUT=s3://box/out run_test "$1"
  clean_s3_output s3://box/out 4
}

case_two_failures() { run_test two_failures; }
case_map_only() { run_test map_only; }
case_nothing_stale_is_reused() { run_test nothing_stale_is_reused; }
case_changed_inputs() { run_test changed_inputs; }
case_changed_mapper() { run_test changed_mapper; }
case_unfinished_output() { run_test unfinished_output; }
case_discarded_batch() { run_test discarded_batch; }
case_random_keys() { run_test random_keys; }
case_signals() { run_test signals; }
case_same_cluster() { run_test same_cluster; }
case_dead_worker() { run_test dead_worker; }
case_new_cluster() { run_test new_cluster; }
case_copy_dir() { run_test copy_dir; }
case_forgotten_copy_dir() { run_test forgotten_copy_dir; }
case_failed_commit() { run_test failed_commit; }
case_sort_on_fewer_slots() { run_test sort_on_fewer_slots; }
case_chain() { run_test chain; }
case_python_partitions() { run_test python_partitions; }
case_new_cluster_in_a_store() { in_a_store new_cluster; }
case_killed_commit_in_a_store() { in_a_store killed_commit hold-complete; }

run_cases
