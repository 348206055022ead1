mr_room(mr_test_world SOURCES world.cc DEPS mr_common_base)

# Whole clusters in virtual time, with the real cores, log and output code.
add_library(mr_test_sim OBJECT main.cc client.cc client_history.cc cluster.cc coordinator_disk.cc coordinator_group.cc journal.cc nemesis.cc network.cc operator.cc
  options.cc output_files.cc replay.cc worker_node.cc worker_tasks.cc
  ${CMAKE_SOURCE_DIR}/submit/request/leftovers.cc)
target_link_libraries(mr_test_sim PRIVATE mr_flags mr_test_group mr_test_linearizability mr_test_coordinator mr_test_support mr_coordinator_raft
  mr_worker_agent_core mr_worker_output CLI11::CLI11)
add_executable(mr_sim coordinator_node.cc $<TARGET_OBJECTS:mr_test_sim>)
set_target_properties(mr_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
target_link_libraries(mr_sim PRIVATE mr_flags mr_test_group mr_test_other_version mr_test_linearizability mr_test_coordinator mr_test_support mr_coordinator_server
  mr_coordinator_raft mr_worker_agent_core mr_worker_output CLI11::CLI11)
# --seconds is CPU time. Sanitizer builds are slower, so they run fewer seeds.
if(MR_SANITIZE)
  add_test(NAME simulation COMMAND mr_sim --seeds 1000 --seconds 55 --at-least 30)
  add_test(NAME simulation_members COMMAND mr_sim --members 3 --seeds 300 --seconds 55 --at-least 10)
else()
  add_test(NAME simulation COMMAND mr_sim --seeds 1500 --seconds 55 --at-least 500)
  add_test(NAME simulation_members COMMAND mr_sim --members 3 --seeds 300 --seconds 55 --at-least 100)
endif()
set_tests_properties(simulation simulation_members PROPERTIES LABELS "scenario" TIMEOUT 600 COST 600)

mr_room(mr_test_linearizability SOURCES linearizability.cc history_file.cc DEPS mr_common_base)
add_executable(mr_check check_main.cc)
set_target_properties(mr_check PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
target_link_libraries(mr_check PRIVATE mr_flags mr_test_linearizability)
mr_test(unit_linearizability SOURCES linearizability_test.cc DEPS mr_test_linearizability mr_common_base)

add_subdirectory(raft)
add_subdirectory(group)
