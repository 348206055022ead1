# CPack reads this file when it makes the packages, so that version and dates are those of the
# commit that is packaged, not of the one that was configured.
set(PROJECT_VERSION ${CPACK_PACKAGE_VERSION})
get_filename_component(ABOVE ${CPACK_MILLRACE_SOURCE_DIR} DIRECTORY)
function(git_says VARIABLE)
  # Only this tree's own repository counts, not one that it was unpacked in.
  execute_process(COMMAND env TZ=UTC GIT_CEILING_DIRECTORIES=${ABOVE} git -C ${CPACK_MILLRACE_SOURCE_DIR} ${ARGN}
    OUTPUT_VARIABLE OUTPUT OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  set(${VARIABLE} "${OUTPUT}" PARENT_SCOPE)
endfunction()

git_says(TAG describe --tags --exact-match --match v${PROJECT_VERSION})
git_says(COMMIT log -1 --format=%cd.%h --date=format-local:%Y%m%d --abbrev=10)
git_says(SECONDS log -1 --format=%ct)
if(COMMIT AND NOT TAG)
  string(APPEND PROJECT_VERSION "~git${COMMIT}")
endif()
# CPack and the compressors take all dates from this variable. Without git, the sources are a
# release that was unpacked, whose files have the dates of the release.
if(NOT DEFINED ENV{SOURCE_DATE_EPOCH})
  if(NOT SECONDS)
    file(TIMESTAMP ${CPACK_MILLRACE_SOURCE_DIR}/CMakeLists.txt SECONDS %s)
  endif()
  set(ENV{SOURCE_DATE_EPOCH} ${SECONDS})
endif()

set(CPACK_DEBIAN_PACKAGE_VERSION ${PROJECT_VERSION}-1)
set(CPACK_DEBIAN_DEBUG_PACKAGE_DEPENDS "millrace (= ${CPACK_DEBIAN_PACKAGE_VERSION})")
set(CPACK_DEBIAN_PARQUET_PACKAGE_DEPENDS "millrace (= ${CPACK_DEBIAN_PACKAGE_VERSION})")
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS "millrace (= ${CPACK_DEBIAN_PACKAGE_VERSION})")
set(CPACK_DEBIAN_PYTHON_PACKAGE_DEPENDS "millrace (= ${CPACK_DEBIAN_PACKAGE_VERSION}), python3:any")
set(CPACK_DEBIAN_PYTHON_PACKAGE_RECOMMENDS python3-cloudpickle)  # for classes from notebooks
if(CPACK_MILLRACE_WITHOUT_DEBUG)
  list(REMOVE_ITEM CPACK_COMPONENTS_ALL debug)
endif()
