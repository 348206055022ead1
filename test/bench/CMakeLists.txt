# Benchmarks. `scripts/bench` builds the target bench_programs in a release tree (where none of this
# is built by default) and runs everything. The Google Benchmark programs are run by hand
# (-DBUILD_TESTING=ON). Compare only ratios from the same run.

# The peers of scripts/bench: separate programs without any of the engine's code on the measured
# path.
function(mr_bench_program NAME SOURCE)
  add_executable(${NAME} ${SOURCE})
  set_target_properties(${NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  target_link_libraries(${NAME} PRIVATE mr_flags Threads::Threads ${ARGN})
  mr_optimise(${NAME} -O3)
  add_dependencies(bench_programs ${NAME})
endfunction()
add_custom_target(bench_programs)
add_dependencies(bench_programs programs)
mr_bench_program(peer_word_count peers/word_count.cc)
mr_bench_program(peer_word_count_tuned peers/word_count_tuned.cc)
mr_bench_program(peer_record_sort peers/record_sort.cc Boost::headers)
mr_bench_program(peer_socket_copy peers/socket_copy.cc)
mr_bench_program(peer_echo_server peers/echo_server.cc)
mr_bench_program(make_records peers/make_records.cc)
mr_bench_program(make_tables peers/make_tables.cc)
mr_bench_program(s3_tool s3_tool.cc mr_common_store)  # for test/system, too
# An optimised build of the tests' proxy, because gigabytes pass through it.
mr_bench_program(store_proxy ../system/helpers/store_faults.cc)
# Load generators that need the engine's own protocols.
mr_bench_program(control_plane_bench control_plane_bench.cc mr_common_net mr_common_wire)
target_sources(control_plane_bench PRIVATE zmtp_client.cc)
mr_bench_program(big_submission big_submission.cc mr_common_net mr_common_wire)
if(HTTPLIB_FOUND)
  mr_bench_program(viewers viewers.cc PkgConfig::HTTPLIB)  # for test/system/web
endif()
mr_bench_program(big_job big_job.cc mr_coordinator_server)  # writes the state that viewers look at
mr_bench_program(shuffle_bench shuffle_bench.cc mr_worker_shuffle mr_worker_run)
mr_bench_program(segment_bench segment_bench.cc mr_worker_shuffle mr_worker_run)
# Measures the other engines.
mr_bench_program(tree_use tree_use.cc mr_worker_agent_shell)

add_library(lake_jobs MODULE peers/lake_jobs.cc)
set_target_properties(lake_jobs PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
target_link_libraries(lake_jobs PRIVATE mr_sdk)
mr_optimise(lake_jobs -O2)
add_dependencies(bench_programs lake_jobs)

# scripts/bench --public compiles these itself. The targets give their flags to linters and editors.
foreach(NAME bursts group_q1 group_q3 group_q5 group_q6 group_q8 group_q10 join_big join_medium kmeans
    stations tpch_q6 tpch_q13 tpch_q18)
  add_library(public_${NAME} MODULE EXCLUDE_FROM_ALL public/jobs/${NAME}.cpp)
  target_link_libraries(public_${NAME} PRIVATE mr_sdk)
endforeach()
add_library(limits_job MODULE EXCLUDE_FROM_ALL limits/limits.cpp)
target_link_libraries(limits_job PRIVATE mr_sdk)
add_library(aggregate_jobs MODULE EXCLUDE_FROM_ALL aggregates/jobs.cpp)
target_compile_definitions(aggregate_jobs PRIVATE VALUE=Real REDUCE=Spread LOOP=kSpread)
target_link_libraries(aggregate_jobs PRIVATE mr_sdk)
add_executable(words_bench EXCLUDE_FROM_ALL words_bench.cc)  # test/bench/words compiles it itself
target_link_libraries(words_bench PRIVATE mr_sdk)

if(BUILD_TESTING)
  find_package(benchmark QUIET)  # the main tests do without it
endif()
if(benchmark_FOUND)
  add_executable(collector_bench collector_bench.cc)
  mr_optimise(collector_bench -O2)
  target_link_libraries(collector_bench PRIVATE mr_flags mr_test_c_jobs mr_worker_map benchmark::benchmark)
  add_test(NAME collector_bench.smoke COMMAND collector_bench --benchmark_min_time=0.001 --benchmark_filter=BufferAdd)
  set_tests_properties(collector_bench.smoke PROPERTIES TIMEOUT 120)
  add_executable(step_bench step_bench.cc)
  mr_optimise(step_bench -O2)
  target_link_libraries(step_bench PRIVATE mr_flags mr_test_coordinator benchmark::benchmark)
  add_test(NAME step_bench.smoke COMMAND step_bench --benchmark_min_time=0.001)
  set_tests_properties(step_bench.smoke PROPERTIES TIMEOUT 120)

  # Checks that every row runs, and that Millrace and the peers agree. Needs no network and judges
  # no speed.
  set(QUICK ${CMAKE_SOURCE_DIR}/scripts/bench --quick --runs 1 --build ${CMAKE_BINARY_DIR}
    --cache ${CMAKE_BINARY_DIR}/bench-cache --json ${CMAKE_BINARY_DIR}/bench-quick.json)
  add_test(NAME bench.main_rows COMMAND ${QUICK} --peers sort cpp gnu)
  add_test(NAME bench.all_rows COMMAND ${QUICK})
  set_tests_properties(bench.main_rows bench.all_rows PROPERTIES TIMEOUT 600 RESOURCE_LOCK bench)
  add_test(NAME bench.limits COMMAND ${CMAKE_SOURCE_DIR}/scripts/bench --build ${CMAKE_BINARY_DIR}
    --cache ${CMAKE_BINARY_DIR}/bench-cache --limits ship --hosts 2 --megabits 20)
  set_tests_properties(bench.limits PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
  # The same for --peers, with mock engines. With MR_FULL, it also installs and runs the real ones.
  add_test(NAME bench.peers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peers_test.sh ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
  set_tests_properties(bench.peers PROPERTIES TIMEOUT 1800)
endif()
