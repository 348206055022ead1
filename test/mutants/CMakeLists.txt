# Mutation tests with known mistakes; see README.md. The affected libraries are compiled a
# second time, from copies that contain all mutants. In the programs below, these objects
# replace the real ones.
set(COPIES ${CMAKE_BINARY_DIR}/generated/mutants)
add_library(mr_mutants OBJECT mutated.cc)
target_link_libraries(mr_mutants PRIVATE mr_flags)

# Headers with mutants. Only sources that are copied, too, may include them.
set_property(DIRECTORY PROPERTY MR_COPIED common/wire/codec_fields.h)

# mr_mutant_objects(NAME SOURCES a.cc… LIBRARIES x…): compiles the mutated copies of these sources.
# Paths are relative to the repository's root.
function(mr_mutant_objects NAME)
  cmake_parse_arguments(ARG "" "" "SOURCES;LIBRARIES" ${ARGN})
  set_property(DIRECTORY APPEND PROPERTY MR_COPIED ${ARG_SOURCES})
  list(TRANSFORM ARG_SOURCES PREPEND mutants/)
  mr_write_units(${NAME} UNITS ${ARG_SOURCES})
  add_library(${NAME} OBJECT ${UNITS})
  add_dependencies(${NAME} mr_mutant_copies)
  target_include_directories(${NAME} BEFORE PRIVATE ${COPIES} ${CMAKE_BINARY_DIR}/generated)
  target_link_libraries(${NAME} PRIVATE mr_flags ${ARG_LIBRARIES})
  target_compile_definitions(${NAME} PRIVATE NDEBUG)  # no DCHECKs: the tests must notice
endfunction()

# Compiles a whole library from mutated copies, so that none of its real objects is linked.
function(mr_mutant_room ROOM)
  get_target_property(FOLDER ${ROOM} SOURCE_DIR)
  get_target_property(SOURCES ${ROOM} SOURCES)
  list(REMOVE_ITEM SOURCES own_version.cc)  # tests of other protocol versions replace it
  get_target_property(LIBRARIES ${ROOM} LINK_LIBRARIES)
  cmake_path(RELATIVE_PATH FOLDER BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
  list(TRANSFORM SOURCES PREPEND ${FOLDER}/)
  mr_mutant_objects(${ROOM}_mutants SOURCES ${SOURCES} LIBRARIES ${LIBRARIES})
endfunction()

set(OBJECTS $<TARGET_OBJECTS:mr_mutants>)
foreach(ROOM mr_common_base mr_common_io mr_common_output mr_common_wire mr_coordinator_state mr_coordinator_live
    mr_coordinator_components mr_coordinator_views mr_coordinator_scheduling mr_coordinator_requests mr_coordinator_core
    mr_coordinator_raft mr_coordinator_raft_core mr_submit_errors
    mr_worker_agent_core mr_worker_input mr_worker_output mr_submit_inputs mr_submit_settings)
  mr_mutant_room(${ROOM})
  list(APPEND OBJECTS $<TARGET_OBJECTS:${ROOM}_mutants>)
endforeach()
set(LIBRARIES mr_test_coordinator mr_test_support mr_coordinator_raft mr_worker_agent_core mr_worker_output mr_worker_input)

# The simulation of whole clusters.
mr_mutant_objects(mr_mutant_shell SOURCES test/sim/coordinator_node.cc LIBRARIES ${LIBRARIES})
mr_mutant_room(mr_coordinator_replica)
mr_mutant_room(mr_coordinator_server)
add_executable(mutant_sim $<TARGET_OBJECTS:mr_test_sim> $<TARGET_OBJECTS:mr_mutant_shell> $<TARGET_OBJECTS:mr_coordinator_replica_mutants>
  $<TARGET_OBJECTS:mr_coordinator_server_mutants> ${OBJECTS})
target_link_libraries(mutant_sim PRIVATE mr_flags mr_test_group mr_test_other_version mr_test_linearizability mr_coordinator_server ${LIBRARIES} CLI11::CLI11)

# The simulation of the consensus core.
mr_mutant_room(mr_test_raft)
add_executable(mutant_raft_sim $<TARGET_OBJECTS:mr_test_raft_main> $<TARGET_OBJECTS:mr_test_raft_mutants> ${OBJECTS})
target_link_libraries(mutant_raft_sim PRIVATE mr_flags ${LIBRARIES} mr_test_linearizability CLI11::CLI11)

# Unit tests and scenarios. Of the web server, they link only the health check.
mr_mutant_objects(mr_mutant_health SOURCES coordinator/web/health.cc LIBRARIES ${LIBRARIES} mr_coordinator_replica)
mr_mutant_room(mr_common_socket)
mr_mutant_room(mr_common_net)
mr_mutant_room(mr_worker_shuffle)
set(UNIT ${CMAKE_SOURCE_DIR}/test/unit)
add_executable(mutant_cases ${OBJECTS} $<TARGET_OBJECTS:mr_mutant_health> $<TARGET_OBJECTS:mr_test_raft_mutants>
  $<TARGET_OBJECTS:mr_common_socket_mutants> $<TARGET_OBJECTS:mr_common_net_mutants> $<TARGET_OBJECTS:mr_worker_shuffle_mutants>
  $<TARGET_OBJECTS:mr_test_raft_cases> $<TARGET_OBJECTS:mr_test_raft_lab> ${CMAKE_SOURCE_DIR}/test/scenario/scenario_test.cc
  ${UNIT}/coordinator/core/lessons_test.cc ${UNIT}/coordinator/core/components/history_test.cc ${UNIT}/coordinator/raft/log_storage_test.cc
  ${UNIT}/worker/agent/core/agent_core_test.cc ${UNIT}/worker/agent/core/agent_core_sources_test.cc
  ${UNIT}/worker/agent/core/agent_core_stop_test.cc
  ${UNIT}/worker/output/output_writer_test.cc ${UNIT}/worker/output/store_chaos_test.cc
  ${UNIT}/worker/output/store_output_test.cc ${UNIT}/common/wire/codec_test.cc
  ${UNIT}/common/io/sealed_file_test.cc ${UNIT}/common/base/content_test.cc ${UNIT}/common/base/output_test.cc ${UNIT}/submit/config/settings_test.cc ${UNIT}/common/base/location_test.cc ${UNIT}/submit/request/inputs/input_files_test.cc
  ${UNIT}/worker/input/record_reader_test.cc ${UNIT}/worker/input/input_test_util.cc
  ${UNIT}/common/io/env_posix_test.cc ${UNIT}/common/net/connection_owners_test.cc ${UNIT}/common/socket/handshakes_test.cc
  ${UNIT}/worker/shuffle/job_keys_test.cc ${UNIT}/coordinator/web/health_test.cc)
target_include_directories(mutant_cases PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(mutant_cases PRIVATE mr_flags ${LIBRARIES} mr_worker_shuffle mr_test_linearizability mr_coordinator_replica mr_test_other_version mr_submit_inputs
  mr_submit_settings zstd::libzstd_shared ZLIB::ZLIB mr_test_own_state GTest::gmock GTest::gtest_main)

# The tests of the server and its replica. They need the whole web server, so they link the real one.
add_executable(mutant_server_cases ${OBJECTS} $<TARGET_OBJECTS:mr_coordinator_replica_mutants> $<TARGET_OBJECTS:mr_coordinator_server_mutants>
  ${UNIT}/coordinator/replica/replica_limits_test.cc ${UNIT}/coordinator/server/leading_core_test.cc
  ${UNIT}/coordinator/server/server_group_test.cc ${CMAKE_SOURCE_DIR}/test/sim/group/hand_over_test.cc
  ${CMAKE_SOURCE_DIR}/test/sim/group/timing_test.cc)
target_link_libraries(mutant_server_cases PRIVATE mr_flags mr_test_group mr_test_memory_group mr_test_other_version mr_coordinator_server ${LIBRARIES}
  cppzmq mr_test_own_state GTest::gmock GTest::gtest_main)
set_target_properties(mutant_sim mutant_raft_sim mutant_cases mutant_server_cases PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

# Writes the copies. Unchanged copies are not rewritten, so they are not recompiled.
file(GLOB PATCHES ${CMAKE_CURRENT_SOURCE_DIR}/*.patch)
get_property(COPIED DIRECTORY PROPERTY MR_COPIED)
list(TRANSFORM COPIED PREPEND ${COPIES}/ OUTPUT_VARIABLE OUTPUTS)
list(TRANSFORM COPIED PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE ORIGINALS)
add_custom_command(OUTPUT ${OUTPUTS}
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/apply.pl ${COPIES} ${COPIED}
  DEPENDS apply.pl mutants.txt ${PATCHES} ${ORIGINALS}
  COMMENT "Putting known mistakes into copies of the sources" VERBATIM)
add_custom_target(mr_mutant_copies DEPENDS ${OUTPUTS})

foreach(PATCH IN LISTS PATCHES)
  cmake_path(GET PATCH STEM NAME)
  add_test(NAME mutants_${NAME} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants_test.sh ${CMAKE_BINARY_DIR}/test ${NAME})
  set_tests_properties(mutants_${NAME} PROPERTIES LABELS scenario TIMEOUT 1200 COST 1200)
endforeach()
