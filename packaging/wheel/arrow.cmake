# pip builds in a fresh clone or an unpacked archive, where scripts/setup has not put Apache Arrow.
# It also hides the build's messages, so no one would notice a wheel without Parquet.
if(NOT MR_ARROW_DIR OR MR_ARROW_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/tools/arrow")
  # pip hides itself from the build through PYTHONPATH. An active environment may have no pip at all.
  foreach(SEARCH_PATH "$ENV{PATH}" "/usr/bin:$ENV{PATH}")
    execute_process(COMMAND env -u PYTHONPATH "PATH=${SEARCH_PATH}" bash ${CMAKE_SOURCE_DIR}/scripts/setup --arrow
      RESULT_VARIABLE MR_SETUP_STATUS)
    if(MR_SETUP_STATUS EQUAL 0)
      return()
    endif()
  endforeach()
  file(READ ${CMAKE_SOURCE_DIR}/build/tools/arrow.log MR_SETUP_LOG)
  message(FATAL_ERROR "scripts/setup could not get Apache Arrow, which Parquet needs:\n${MR_SETUP_LOG}")
endif()
