mr_room(mr_common_api SOURCES answers.cc pace.cc query.cc task_table.cc
  DEPS mr_common_charts mr_common_json mr_common_options mr_common_wire)
