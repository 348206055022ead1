mr_room(mr_worker_process
  SOURCES key_board.cc limits.cc log_mark.cc start_program.cc task_link.cc tool_process.cc
  DEPS mr_worker_plugin)
