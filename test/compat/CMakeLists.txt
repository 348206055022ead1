# One test for each corpus. SHA256SUMS lists them oldest first, and each test leaves the calls that
# the next release has too to the test of that release.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS corpus/SHA256SUMS)
file(STRINGS corpus/SHA256SUMS LINES REGEX "[.]tar[.]gz$")
list(REVERSE LINES)
set(NEXT "")
foreach(LINE IN LISTS LINES)
  string(REGEX REPLACE "^.* (.*)[.]tar[.]gz$" "\\1" REVISION "${LINE}")
  set(CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${REVISION}.tar.gz)
  add_test(NAME compat_${REVISION} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CORPUS} ${NEXT}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  # All corpora use the same directory.
  set_tests_properties(compat_${REVISION} PROPERTIES TIMEOUT 900
    RESOURCE_LOCK compat ENVIRONMENT MR_BUILD=${CMAKE_BINARY_DIR})
  set(NEXT ${CORPUS})
endforeach()

# A sample of the programs in the supplements, or all of them with MR_FULL.
add_test(NAME compat_programs COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check-programs
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
add_test(NAME compat_failures COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/failures_test.py)
set_tests_properties(compat_programs compat_failures PROPERTIES TIMEOUT 3600
  ENVIRONMENT MR_BUILD=${CMAKE_BINARY_DIR})
set_tests_properties(compat_programs PROPERTIES TIMEOUT 7200)  # with MR_FULL, over 300 programs

# With MR_FULL, the last two build a real release.
foreach(CASE from_this_build from_0_3_0 from_0_4_0)
  mr_script_test(compat_paid_upgrade_${CASE} paid_upgrades_test.sh 3600 ${CASE})
endforeach()

add_test(NAME compat_python_modules COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python_modules_test.py)
set_tests_properties(compat_python_modules PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  ENVIRONMENT MR_BUILD=${CMAKE_BINARY_DIR})

add_test(NAME compat_rules COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/rules_test.py)
add_test(NAME compat_formats COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/formats_test.py)
set_tests_properties(compat_rules compat_formats PROPERTIES TIMEOUT 60)

# This build must pass the check of its own corpus, or it cannot be released. Only a release can be
# frozen: the corpus holds plugins, and debug information would name the source tree.
add_test(NAME compat_freeze COMMAND bash -ec [[
  test "$0" = Release || { echo 'skipped: needs the preset release'; exit 77; }
  out=$(mktemp -d)
  trap 'rm -r "$out"' EXIT
  test/compat/freeze "$MR_BUILD" . "$out"
  test/compat/check "$out"/*.tar.gz]] $<CONFIG> WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(compat_freeze PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77
  RESOURCE_LOCK compat ENVIRONMENT MR_BUILD=${CMAKE_BINARY_DIR})

# ctest gives the label of a folder only to the tests that run in that folder.
get_property(COMPAT_TESTS DIRECTORY PROPERTY TESTS)
set_property(TEST ${COMPAT_TESTS} APPEND PROPERTY LABELS compat)
