mr_room(mr_common_api SOURCES answers.cc pace.cc pipeline_answers.cc pipeline_report.cc pipeline_runs.cc query.cc task_table.cc
    worker_activity.cc
  DEPS mr_common_charts mr_common_json mr_common_options mr_common_wire)
