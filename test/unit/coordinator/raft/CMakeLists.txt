# Compiled once; test/mutants links them too.
add_library(mr_test_raft_cases OBJECT entry_log_test.cc field_test.cc lab3.cc lab3a_test.cc lab3b_test.cc lab3c_test.cc lab3d_test.cc
  lessons_election_test.cc lessons_log_test.cc pending_reads_test.cc quorum_test.cc rules_test.cc snapshot_test.cc
  snapshot_transfer_test.cc)
target_link_libraries(mr_test_raft_cases PRIVATE mr_flags mr_test_raft mr_gtest)
mr_test(unit_coordinator_raft
  SOURCES $<TARGET_OBJECTS:mr_test_raft_cases> $<TARGET_OBJECTS:mr_test_raft_lab>
  DEPS mr_test_raft mr_coordinator_raft_core)
