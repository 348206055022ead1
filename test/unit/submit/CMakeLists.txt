mr_test(unit_submit
  SOURCES config/command_line_test.cc config/config_files_test.cc config/config_keys_test.cc config/settings_test.cc config/store_settings_test.cc gen/data_files_test.cc
          doctor/cluster_checks_test.cc doctor/finding_test.cc doctor/here_test.cc gen/kinds_test.cc gen/tera_test.cc history/answers_test.cc history/kept_run_test.cc
          history/known_plugins_test.cc history/local_history_test.cc history/process_mark_test.cc local/janitor_test.cc local/new_directory_test.cc project/project_test.cc
          request/chain_test.cc request/failing_input_test.cc request/hot_keys_test.cc request/streaming/hadoop_arguments_test.cc
          request/streaming/hadoop_definitions_test.cc request/inputs/input_content_test.cc request/inputs/input_files_test.cc request/inputs/input_objects_test.cc request/inputs/input_pages_test.cc request/job_request_test.cc
          request/inputs/many_objects_test.cc request/even_cuts_test.cc request/sample_plan_test.cc views/planning_progress_test.cc
          request/leftovers_test.cc request/sizing_test.cc request/table_job_test.cc request/plugin/plugin_copy_test.cc request/plugin/plugin_info_test.cc request/plugin/ship_test.cc request/streaming/sort_fields_test.cc
          request/job_variables_test.cc request/streaming/stream_request_test.cc views/json_views_test.cc
          replay/capsule_test.cc replay/export_test.cc replay/range_test.cc replay/verdict_test.cc
          verify/output_check_test.cc verify/rerun_check_test.cc views/export_file_test.cc views/law_report_test.cc views/line_diff_test.cc views/log_filter_test.cc views/output_reader_test.cc views/pipeline_view_test.cc views/progress_test.cc views/redaction_test.cc views/report_test.cc views/saved_job_test.cc views/top_screen_test.cc views/top_workers_test.cc views/trace_test.cc
          watch/events_test.cc watch/interrupt_rules_test.cc watch/outage_test.cc watch/task_echo_test.cc
  DEPS mr_submit mr_test_support mr_test_trace nlohmann_json::nlohmann_json zstd::libzstd_shared ZLIB::ZLIB)
# A separate program, because the commands block the signals that they watch.
mr_test(unit_submit_commands
  SOURCES commands/cat_test.cc commands/config_test.cc commands/counters_test.cc commands/doctor_test.cc commands/drain_test.cc commands/events_test.cc commands/help_test.cc
          commands/gc_test.cc commands/kill_test.cc commands/local_runs_test.cc commands/logs_test.cc commands/ls_test.cc commands/replay_test.cc commands/report_test.cc commands/run_test.cc
          commands/set_test.cc commands/shared_test.cc commands/status_test.cc commands/tasks_test.cc commands/timeline_test.cc commands/top_test.cc
          commands/verify_test.cc commands/wait_test.cc
  DEPS mr_submit)
# A separate program, because it links the SDK.
mr_test(unit_submit_params SOURCES request/plugin/param_text_test.cc DEPS mr_submit mr::sdk)
mr_test(unit_pipeline
  SOURCES pipeline/batches_test.cc pipeline/freshness_test.cc pipeline/next_step_test.cc pipeline/pipeline_file_test.cc
    pipeline/recipe_test.cc pipeline/removal_test.cc
  DEPS mr_submit_pipeline mr_test_support)
