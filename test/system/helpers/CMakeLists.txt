# Programs that the system tests of several subjects call.
add_executable(json_lines json_lines.cc)
target_link_libraries(json_lines PRIVATE mr_flags nlohmann_json::nlohmann_json)

# Between a client of S3 and its server.
add_executable(store_faults store_faults.cc)
target_link_libraries(store_faults PRIVATE mr_flags)

# For dedup_oracle.py.
add_executable(print_signatures print_signatures.cc)
target_link_libraries(print_signatures PRIVATE mr_flags mr::sdk)

# For tables/readers.py.
add_executable(read_in_test_host read_in_test_host.cc)
target_link_libraries(read_in_test_host PRIVATE mr_flags mr::test)
mr_optimise(read_in_test_host COLD)

add_executable(append_entry append_entry.cc)
target_link_libraries(append_entry PRIVATE mr_flags mr_coordinator_raft mr_common_wire mr_common_io)

add_executable(old_release old_release.cc)
target_link_libraries(old_release PRIVATE mr_flags mr_coordinator_replica mr_test_old_layout)

add_executable(pose_as_member pose_as_member.cc)
target_link_libraries(pose_as_member PRIVATE mr_flags mr_coordinator_replica mr_common_net)

# The coordinator of the next version.
add_executable(next_mrcoordinator $<TARGET_OBJECTS:mrcoordinator>)
set_target_properties(next_mrcoordinator PROPERTIES LINKER_LANGUAGE CXX OUTPUT_NAME mrcoordinator
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test/next)
target_link_libraries(next_mrcoordinator PRIVATE mr_flags mr_test_other_version mr_coordinator_options)

add_executable(hold_process hold_process.cc)
target_link_libraries(hold_process PRIVATE mr_flags)

# Preloaded into a daemon to make its disk hang.
add_library(slow_disk SHARED slow_disk.cc)
target_link_libraries(slow_disk PRIVATE ${CMAKE_DL_LIBS})

# Preloaded into user-mode Linux, whose stacks have no room for lazy binding.
add_library(pad_registers SHARED pad_registers.cc)
target_link_libraries(pad_registers PRIVATE ${CMAKE_DL_LIBS})
target_link_options(pad_registers PRIVATE LINKER:-z,now)
