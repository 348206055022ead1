mr_room(mr_worker_attempt
  SOURCES attempt/attempt_runner.cc attempt/attempt_variables.cc attempt/copier.cc attempt/copy_writer.cc attempt/earlier_work.cc attempt/finish_attempt.cc
    attempt/attempt_warnings.cc attempt/checkpoints.cc attempt/explanation.cc attempt/job_files.cc attempt/job_user.cc
    attempt/serve.cc attempt/side_files.cc attempt/task_secrets.cc attempt/time_use.cc
  DEPS mr_worker_diagnosis mr_worker_map mr_worker_output mr_worker_reduce)
mr_room(mr_worker_tools
  SOURCES tools/brief_reads.cc tools/capsule.cc tools/column_import.cc tools/collect.cc tools/forked_process.cc tools/law_check.cc tools/law_run.cc
    tools/law_sample.cc tools/recorded_columns.cc tools/replay.cc tools/sample.cc tools/sample_visits.cc
    tools/table_conditions.cc tools/table_inspect.cc tools/table_pieces.cc
    tools/table_members.cc tools/table_optional.cc tools/table_print.cc
  DEPS mr_worker_attempt
  PRIVATE mr_sdk)
# The throws of plugins reach cxa_throw.cc only if it is exported. The compiler knows this function, so
# it is compiled alone. Debuggers look for mr_replay_stop.
mr_program(mrtask SOURCES main.cc cxa_throw.cc operator_new.cc DEPS mr_worker_tools mr_worker_table_result mr_common_daemon mr_common_parts)
mr_compile_alone(mrtask cxa_throw.cc)
mr_compile_alone(mrtask operator_new.cc COMPILE_OPTIONS -O2)  # it needs tail calls in every build
target_link_options(mrtask PRIVATE -Wl,--export-dynamic-symbol=mr_replay_stop,--export-dynamic-symbol=__cxa_throw)
