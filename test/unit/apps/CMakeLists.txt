# Tests of the plugin API, through the C ABI and with its own driver (<mr/test.hpp>), and of the
# bundled plugins as built.
mr_test(unit_apps SOURCES
  bundled_plugins_test.cc
  codec_test.cc
  emit_test.cc
  folds_test.cc
  formats_test.cc
  golden_keys_test.cc
  job_test.cc
  laws_test.cc
  number_test.cc
  out_json_test.cc
  params_test.cc
  part_sums_test.cc
  reduces_guide_test.cc
  simple_test.cc
  slips_test.cc
  test_driver_test.cc
  testing_plugins_test.cc
  text_test.cc
  value_text_test.cc
  second_unit.cc
  DEPS mr::sdk nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
target_compile_definitions(unit_apps PRIVATE MR_PROJECT_VERSION="${PROJECT_VERSION}")
mr_compile_alone(unit_apps laws_test.cc)
add_dependencies(unit_apps plugin_wordcount plugin_indexer plugin_grep plugin_terasort plugin_topk plugin_crash
  plugin_segv plugin_deep plugin_throw plugin_hang plugin_oom plugin_exit plugin_mtiming plugin_rtiming plugin_jobcount
  plugin_early_exit plugin_slow plugin_identity_worker plugin_bad-output)

# A program of its own, because it replaces operator new, and its plugin has jobs with rows.
mr_test(unit_apps_rows SOURCES aggregates_test.cc column_types_test.cc fold_table_test.cc reading_test.cc rows_test.cc
  standard_library_test.cc
  DEPS mr::sdk)
# A program of its own, because none of its jobs may call task().
mr_test(unit_apps_any_plan SOURCES any_plan_test.cc DEPS mr::sdk)
mr_test(unit_apps_joins SOURCES join_test.cc DEPS mr::sdk)
mr_test(unit_apps_shared_lookup SOURCES shared_lookup_test.cc DEPS mr::sdk)

# The examples of docs/api/cpp.rst. A program of its own, because it changes its working directory.
mr_test(unit_api_examples SOURCES api_examples_test.cc DEPS mr::sdk NOT_MAIN)
target_compile_definitions(unit_api_examples PRIVATE MR_SAMPLES="${CMAKE_SOURCE_DIR}/apps/templates/samples")

# The scanners, with vector instructions and with the portable code. These are two programs, because
# MR_PORTABLE_SCAN changes the SDK's inline functions.
set(SCANNER_TESTS allocations_test.cc csv_python_test.cc csv_row_test.cc fields_test.cc utf8_test.cc)
mr_test(unit_scanners SOURCES ${SCANNER_TESTS} DEPS mr::sdk)
add_executable(unit_scanners_portable ${SCANNER_TESTS})
target_compile_definitions(unit_scanners_portable PRIVATE MR_PORTABLE_SCAN)
target_include_directories(unit_scanners_portable PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(unit_scanners_portable PRIVATE mr_flags mr::sdk mr_gtest GTest::gtest_main)
add_test(NAME scanners_portable COMMAND unit_scanners_portable)
set_tests_properties(scanners_portable PROPERTIES TIMEOUT 180)
mr_main_tests(scanners_portable NEED unit_scanners_portable)

# A program of its own, because it replaces operator new.
mr_test(unit_apps_json SOURCES json_object_test.cc DEPS mr::sdk)
target_compile_definitions(unit_apps_json PRIVATE MR_JSON_CASES="${CMAKE_CURRENT_SOURCE_DIR}/json_cases.py")

# Words, MinHash, the parts of dedup and the Gopher rules of apps/corpus.
mr_test(unit_corpus_text SOURCES
  corpus_dedup_test.cc corpus_gopher_test.cc corpus_minhash_test.cc corpus_words_test.cc DEPS mr::sdk)

# The parts of the plugin "stream" that start no command.
mr_test(unit_streaming
  SOURCES streaming/child_test.cc streaming/lines_test.cc streaming/reporter_test.cc streaming/sort_fields_test.cc
  DEPS mr::sdk)

# Mistakes of plugin authors: the compiler's first error must be the text in the source's first
# line.
find_program(MR_CLANGXX NAMES clang++)
set(SUITES compile_fail)
set(COMPILERS ${CMAKE_CXX_COMPILER})
if(MR_CLANGXX)
  list(APPEND SUITES compile_fail_clang)
  list(APPEND COMPILERS ${MR_CLANGXX})
endif()
set(SDK_INCLUDES -I${CMAKE_SOURCE_DIR}/apps/sdk/include -I${CMAKE_BINARY_DIR}/sdk)
# Parsing the SDK would take most of each case's time, so it is precompiled once.
foreach(SUITE COMPILER IN ZIP_LISTS SUITES COMPILERS)
  file(CONFIGURE OUTPUT ${SUITE}.h CONTENT "#include <mr/mr.hpp>\n")
  add_test(NAME ${SUITE}.precompile
    COMMAND ${COMPILER} -std=c++20 ${SDK_INCLUDES} -x c++-header ${SUITE}.h -o ${SUITE}.h.gch)
  set_tests_properties(${SUITE}.precompile PROPERTIES TIMEOUT 120 FIXTURES_SETUP ${SUITE})
  add_test(NAME ${SUITE}.warnings COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compile_fail/warnings.sh ${COMPILER}
    ${CMAKE_CURRENT_SOURCE_DIR}/compile_fail/warnings.cc ${CMAKE_CURRENT_BINARY_DIR}/${SUITE}.h ${SDK_INCLUDES})
  set_tests_properties(${SUITE}.warnings PROPERTIES TIMEOUT 120 FIXTURES_REQUIRED ${SUITE})
endforeach()
foreach(SOURCE
    compile_fail/aggregates_name.cc
    compile_fail/aggregates_parts.cc
    compile_fail/aggregates_text.cc
    compile_fail/aggregates_then.cc
    compile_fail/column_type.cc
    compile_fail/combine_type.cc
    compile_fail/constructor.cc
    compile_fail/emit_by_value.cc
    compile_fail/filter_keep.cc
    compile_fail/group_of_text.cc
    compile_fail/input_format.cc
    compile_fail/join_key_kinds.cc
    compile_fail/join_no_columns.cc
    compile_fail/join_outer.cc
    compile_fail/join_reduce.cc
    compile_fail/join_signature.cc
    compile_fail/kv_of_set.cc
    compile_fail/lookup_find.cc
    compile_fail/lookup_key.cc
    compile_fail/map_private.cc
    compile_fail/map_row.cc
    compile_fail/map_signature.cc
    compile_fail/no_columns.cc
    compile_fail/no_map.cc
    compile_fail/no_reduce.cc
    compile_fail/not_a_job.cc
    compile_fail/old_standard.cc
    compile_fail/param_type.cc
    compile_fail/partition_signature.cc
    compile_fail/partition_tears_groups.cc
    compile_fail/reduce_by_value.cc
    compile_fail/reduce_columns.cc
    compile_fail/reduce_group.cc
    compile_fail/setup_signature.cc
    compile_fail/simple_signature.cc
    compile_fail/slip_reducer.cc
    compile_fail/sum_of_text.cc
    compile_fail/two_reduces.cc
    compile_fail/unknown_key.cc
    compile_fail/unknown_value_part.cc
    compile_fail/values_max_element.cc
    )
  get_filename_component(CASE ${SOURCE} NAME_WE)
  foreach(SUITE COMPILER IN ZIP_LISTS SUITES COMPILERS)
    add_test(NAME ${SUITE}.${CASE} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compile_fail/first_error.sh ${COMPILER}
      ${CMAKE_CURRENT_SOURCE_DIR}/${SOURCE} ${CMAKE_CURRENT_BINARY_DIR}/${SUITE}.h ${SDK_INCLUDES})
    set_tests_properties(${SUITE}.${CASE} PROPERTIES TIMEOUT 120 FIXTURES_REQUIRED ${SUITE})
  endforeach()
  mr_main_tests(compile_fail.precompile compile_fail.${CASE})
endforeach()
mr_main_tests(compile_fail.warnings)

# The examples in the guide must compile as they stand.
foreach(NAME cpp debugging joins pipelines reading tables testing web-archives)
  add_test(NAME guide_${NAME} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/readme_blocks_test.sh ${CMAKE_CXX_COMPILER}
    ${CMAKE_SOURCE_DIR}/docs/guide/${NAME}.md ${CMAKE_CURRENT_BINARY_DIR}/compile_fail.h
    ${CMAKE_SOURCE_DIR}/apps/sdk/include ${CMAKE_BINARY_DIR}/sdk)
  set_tests_properties(guide_${NAME} PROPERTIES TIMEOUT 300 FIXTURES_REQUIRED compile_fail)
endforeach()

# Tests the installed SDK outside of this tree, as a plugin author uses it.
add_test(NAME sdk_install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sdk_install_test.sh ${CMAKE_SOURCE_DIR}
  ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER} ${MR_CLANGXX})
set_tests_properties(sdk_install PROPERTIES TIMEOUT 900)
add_test(NAME sdk_version COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sdk_version_test.sh
  ${CMAKE_BINARY_DIR}/apps/mrConfigVersion.cmake ${PROJECT_VERSION})
set_tests_properties(sdk_version PROPERTIES TIMEOUT 60)

# Tests the SDK without an installation: as part of a CMake project, as a Go module and as a crate.
foreach(MODE subdirectory fetch)
  add_test(NAME sdk_subproject.${MODE} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sdk_subproject_test.sh
    ${CMAKE_SOURCE_DIR} ${CMAKE_CXX_COMPILER} ${MODE})
  set_tests_properties(sdk_subproject.${MODE} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
endforeach()
foreach(CASE go_header go rust)
  add_test(NAME sdk_package.${CASE} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sdk_package_test.sh ${CMAKE_SOURCE_DIR} ${CASE})
  set_tests_properties(sdk_package.${CASE} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
endforeach()
