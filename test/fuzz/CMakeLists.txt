# Fuzz targets. Each becomes a program fuzz_NAME and a ctest entry fuzz.NAME.
#   any build       runs seeds, corpus/NAME and seeded mutations (fuzz_driver.cc)
#   preset "fuzz"   runs libFuzzer with clang, guided by coverage:
#                     cmake --preset fuzz && cmake --build build/fuzz
#                     build/fuzz/test/fuzz_run_reader -max_total_time=600 NEW_DIRECTORY \
#                       test/fuzz/corpus/run_reader
# If libFuzzer finds a failing input, add it to corpus/NAME together with the fix, under the name
# that libFuzzer gave it.
option(MR_FUZZ "Build the fuzz targets with libFuzzer (needs clang)" OFF)
add_custom_target(fuzzers)

add_library(mr_fuzz_main STATIC fuzz_driver.cc mutate.cc)
target_link_libraries(mr_fuzz_main PUBLIC mr_common_io PRIVATE mr_flags)

# mr_fuzz(NAME SOURCES NAME_fuzz.cc DEPS room…)
function(mr_fuzz NAME)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  set(TARGET fuzz_${NAME})
  set(CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${NAME})
  add_executable(${TARGET} ${ARG_SOURCES})
  set_target_properties(${TARGET} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  if(MR_FUZZ)
    target_sources(${TARGET} PRIVATE fuzz_libfuzzer.cc)
    target_link_options(${TARGET} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${TARGET} PRIVATE mr_flags ${ARG_DEPS})
    add_test(NAME fuzz.${NAME}
      COMMAND ${TARGET} -max_total_time=5 -rss_limit_mb=4096 -timeout=20 ${CMAKE_BINARY_DIR}/corpus/${NAME} ${CORPUS})
    file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/corpus/${NAME})
  else()
    target_link_libraries(${TARGET} PRIVATE mr_flags mr_fuzz_main ${ARG_DEPS})
    add_test(NAME fuzz.${NAME} COMMAND ${TARGET} --runs 3000 ${CORPUS})
  endif()
  set_tests_properties(fuzz.${NAME} PROPERTIES TIMEOUT 120 LABELS unit)
  add_dependencies(fuzzers ${TARGET})
endfunction()

mr_fuzz(aws_profiles SOURCES aws_profiles_fuzz.cc DEPS mr_common_store)
mr_fuzz(codec SOURCES codec_fuzz.cc DEPS mr_common_codec mr_worker_output mr_test_support)
mr_fuzz(csv SOURCES csv_fuzz.cc DEPS mr::sdk)
mr_fuzz(csv_rows SOURCES csv_rows_fuzz.cc DEPS mr_worker_input mr::sdk)
mr_fuzz(elf SOURCES elf_fuzz.cc DEPS mr_worker_diagnosis mr_test_support)
mr_fuzz(http SOURCES http_fuzz.cc DEPS mr_common_http)
mr_fuzz(job_spec SOURCES job_spec_fuzz.cc DEPS mr_coordinator_core mr_common_wire)
mr_fuzz(json SOURCES json_fuzz.cc DEPS mr::sdk)
mr_fuzz(key_files SOURCES key_files_fuzz.cc DEPS mr_common_net)
mr_fuzz(log_reader SOURCES log_reader_fuzz.cc DEPS mr_coordinator_raft mr_test_support)
mr_fuzz(old_layout SOURCES old_layout_fuzz.cc DEPS mr_coordinator_migration mr_common_net mr_test_old_layout)
mr_fuzz(peer SOURCES peer_fuzz.cc DEPS mr_coordinator_replica)
mr_fuzz(references SOURCES references_fuzz.cc DEPS mr_submit_pipeline)
mr_fuzz(requests SOURCES requests_fuzz.cc DEPS mr_test_coordinator)
mr_fuzz(run_reader SOURCES run_reader_fuzz.cc DEPS mr_worker_run mr_test_support)
mr_fuzz(s3_answer SOURCES s3_answer_fuzz.cc DEPS mr_common_store)
mr_fuzz(shuffle SOURCES shuffle_fuzz.cc DEPS mr_worker_shuffle)
mr_fuzz(snapshot SOURCES snapshot_fuzz.cc DEPS mr_test_coordinator)
mr_fuzz(streaming SOURCES streaming_fuzz.cc DEPS mr::sdk)
mr_fuzz(task SOURCES task_fuzz.cc DEPS mr_worker_tools)
mr_fuzz(text_columns SOURCES text_columns_fuzz.cc DEPS mr_worker_table_text)
mr_fuzz(warc SOURCES warc_fuzz.cc DEPS mr_worker_table_warc)
mr_fuzz(wire SOURCES wire_fuzz.cc DEPS mr_common_wire)
