add_compile_definitions(_GLIBCXX_ASSERTIONS)
add_compile_options(-g1)  # for source lines in failure reports
mr_precompile_sdk(mr_test_sdk_headers)

# mr_test_plugin(NAME SOURCE [COMPILE_OPTION…]): like mr_tree_plugin, but quick to compile, and with bounds
# checks. Without options, it gets precompiled headers.
function(mr_test_plugin NAME SOURCE)
  mr_tree_plugin(${NAME} ${SOURCE})
  target_compile_options(plugin_${NAME} PRIVATE ${ARGN})
  if(NOT ARGN)
    target_precompile_headers(plugin_${NAME} REUSE_FROM mr_test_sdk_headers)
  endif()
endfunction()

# See README.md.
foreach(NAME crash segv deep throw hang oom exit mtiming rtiming jobcount early_exit slow partial_sums uneven identity_worker)
  mr_test_plugin(${NAME} ${NAME}.cc)
endforeach()
mr_test_plugin(bad-output bad_output.cc)

foreach(NAME tpch_q1 tpch_q3 pagerank_lookup gradient_descent)
  mr_test_plugin(${NAME} ${CMAKE_SOURCE_DIR}/apps/examples/${NAME}.cpp)
endforeach()
# What `mrsubmit new` copies. The tests system_new_* build the tests of these plugins; a developer
# can build one with the target template_NAME_test.
foreach(NAME wordcount join sort csv chain empty table table-join pagerank)
  set(TEMPLATE ${CMAKE_SOURCE_DIR}/apps/templates/${NAME})
  mr_test_plugin(template_${NAME} ${TEMPLATE}/my_job.cpp)
  add_executable(template_${NAME}_test EXCLUDE_FROM_ALL ${TEMPLATE}/my_job_test.cpp)
  target_link_libraries(template_${NAME}_test PRIVATE mr::test GTest::gtest_main)
endforeach()

# A word count that stops at gates, for tests that need to act while a task runs.
mr_test_plugin(gated gated.cc)
# A job that tells from which file its code is mapped.
mr_test_plugin(own_mapping own_mapping.cc)
# A job that uses a given amount of CPU time and memory.
mr_test_plugin(burning burning.cc)
# Jobs that copy and filter tables with any columns.
add_library(plugin_copy_rows MODULE copy_rows.c)
set_target_properties(plugin_copy_rows PROPERTIES PREFIX "" OUTPUT_NAME copy_rows LIBRARY_OUTPUT_DIRECTORY ${MR_PLUGIN_DIR})
target_link_libraries(plugin_copy_rows PRIVATE mr_flags mr::sdk)
# A job that saves a checkpoint after each line.
add_library(plugin_checkpointing MODULE checkpointing.c)
set_target_properties(plugin_checkpointing PROPERTIES PREFIX "" OUTPUT_NAME checkpointing LIBRARY_OUTPUT_DIRECTORY ${MR_PLUGIN_DIR})
target_link_libraries(plugin_checkpointing PRIVATE mr_flags mr::sdk)
# A job with a different result each time.
mr_test_plugin(chance chance.cc)
# A job that writes all kinds of output files.
mr_test_plugin(several_outputs several_outputs.cc)
# A job that reports where its tasks run.
mr_test_plugin(surroundings surroundings.cc)
# A job that crashes, with and without debug information.
mr_test_plugin(segv_lines segv.cc -g)
mr_test_plugin(segv_bare segv.cc -g0)
# A job that fails in any way in each phase, with debug information.
mr_test_plugin(failing failing.cc -g)
# Jobs with keys of other types than strings, for a debugger too.
mr_test_plugin(typed_keys typed_keys.cc -g -O0)
# A job that throws, with debug information.
mr_test_plugin(throw_lines throw.cc -g)
# A job that repeats its input as keys, counters, log lines and errors.
mr_test_plugin(echoing echoing.cc)
# A job that kills its worker.
mr_test_plugin(poison poison.cc)
# A job that reports the environment of its tasks.
mr_test_plugin(environment environment.cc)
# A job that runs shell commands.
mr_test_plugin(commands commands.cc)
# A job that searches the memory of its tasks.
mr_test_plugin(own_memory own_memory.cc)
# A job that damages its own process.
mr_test_plugin(misuse misuse.cc)
# A job that writes long logs.
mr_test_plugin(chatty chatty.cc)
# A job that fails, its fixed version, and a similar but incompatible one.
mr_test_plugin(mendable mendable.cc)
mr_test_plugin(mendable_fixed mendable.cc)
target_compile_definitions(plugin_mendable_fixed PRIVATE MENDED)
mr_test_plugin(mendable_other mendable.cc)
target_compile_definitions(plugin_mendable_other PRIVATE MENDED OTHER_TYPE)
# Builds of one job with compatible and incompatible map outputs.
function(mr_contract_plugin NAME)
  mr_test_plugin(contract_${NAME} contract.cc)
  target_compile_definitions(plugin_contract_${NAME} PRIVATE ${ARGN})
endfunction()
mr_contract_plugin(sum)
mr_contract_plugin(again ANOTHER_BUILD)
mr_contract_plugin(max REDUCE=Max)
mr_contract_plugin(count REDUCE=Count)
mr_contract_plugin(first GROUP=mr::First<1>)
mr_contract_plugin(own OWN_PARTITION)
mr_contract_plugin(own_again OWN_PARTITION ANOTHER_BUILD)
# Plugins that fail to load or to unload.
mr_test_plugin(unloads_badly global_trouble.cc)
mr_test_plugin(never_loads global_trouble.cc)
target_compile_definitions(plugin_never_loads PRIVATE NEVER_LOADS)
# Jobs that break the laws, also with AddressSanitizer, which cannot be combined with others.
mr_test_plugin(unlawful unlawful.cc)
if(NOT MR_SANITIZE)
  # the compiler warns of more in instrumented code
  mr_test_plugin(unlawful_asan unlawful.cc -g -fsanitize=address -Wno-error)
  target_link_options(plugin_unlawful_asan PRIVATE -fsanitize=address)
endif()
# A job that uses columns by name, a declared side file, lists and JSON.
mr_test_plugin(shops shops.cc)
# Jobs that show their records in each input format.
mr_test_plugin(formats formats.cc)
# Jobs that read rows, and fail or wait at one of them.
mr_test_plugin(table_input table_input.cc)
# Jobs that show the values which each reader finds in a table.
mr_test_plugin(readers readers.cc)
# Jobs that write rows.
mr_test_plugin(table_outputs table_outputs.cc)
# Jobs that copy columns of each type.
mr_test_plugin(typed_columns typed_columns.cc)
mr_test_plugin(doubtful doubtful.cc -O0)
# Jobs whose parameters choose their columns. The tables are tiny, so optimising would not pay.
mr_test_plugin(random_tables random_tables.cc -O0)
# Jobs with rows, as stages of chains.
mr_test_plugin(table_stages table_stages.cc)
# Jobs with rows, for the commands that examine tables.
mr_test_plugin(table_tools table_tools.cc)
mr_test_plugin(data_checks data_checks.cc)
# A job that reads web archives.
mr_test_plugin(warc_jobs warc_jobs.cc)
# Jobs as stages of pipelines.
mr_test_plugin(make_stages make_stages.cc)
# Jobs with counters of doubles.
mr_test_plugin(real_sums real_sums.cc)
# Joins and lookups.
mr_test_plugin(joins joins.cc)
mr_test_plugin(keyed_join keyed_join.cc)
mr_test_plugin(target_attribute target_attribute.cpp)
mr_test_plugin(all_aggregates all_aggregates.cpp)
mr_test_plugin(static_join static_join.cc)
# Jobs that fold and sort rows, for test/equivalence.
mr_test_plugin(table_folds table_folds.cc)
# A job for each way from emit() to reduce().
mr_test_plugin(shuffle_paths shuffle_paths.cc)
# Jobs with tagged inputs and side tables.
mr_test_plugin(side_tables side_tables.cc)
# Small stages for pipelines, whose code a test can change without a compiler.
mr_test_plugin(pipeline_steps pipeline_steps.cc)
# Jobs whose records show the versions that produced them.
mr_test_plugin(histories histories.cc -O0)
# A job with a total order of long keys.
mr_test_plugin(long_keys long_keys.cc)
