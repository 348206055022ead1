mr_room(mr_worker_agent_spawn
  SOURCES keeper_process.cc process_tree.cc spawner.cc spawner_process.cc
  DEPS mr_worker_sandbox mr_worker_userjob)
