mr_room(mr_coordinator_migration SOURCES convert.cc old_records.cc state_directory.cc
  DEPS mr_common_base mr_common_io mr_common_options mr_common_wire mr_coordinator_core mr_coordinator_raft
    mr_coordinator_replica)
