# Pure: no clock, file, socket, thread or randomness in here.
mr_room(mr_coordinator_core
  SOURCES attempt_logs.cc audit.cc backups.cc bad_records.cc can_run.cc client_requests_changes.cc client_requests.cc coordinator_core.cc
    core_context.cc describe.cc event_log.cc explain.cc failure_groups.cc findings.cc finish_work.cc history.cc hot_groups.cc input_list.cc input_uploads.cc job_details.cc job_facts.cc job_memory.cc job_run.cc job_summary.cc lifecycle_attempts.cc lifecycle_differences.cc
    lifecycle_jobs.cc manifest.cc map_comparisons.cc
    map_outputs.cc output_owners.cc packed_list.cc path_probes.cc permit.cc plugin_abi.cc plugin_use.cc published_files.cc durable_records/records.cc recovery.cc reruns.cc
    scheduler.cc scheduler_queue.cc scheduler_room.cc shares.cc source_feed.cc split_plan.cc split_planner.cc state.cc suspects.cc takeovers.cc task_pool.cc
    task_pool_recovery.cc totals.cc trail.cc views.cc watches.cc worker_health.cc worker_sessions.cc worker_sessions_lost.cc
    worker_table.cc
  DEPS mr_common_base mr_common_json mr_common_options mr_common_wire
  PRIVATE msgpackc-cxx zstd::libzstd_shared)
