# Compiles many files together, as one unit. Most of a small file's compile time goes into headers and
# into templates that its neighbours instantiate too; a unit does that work once. The price: names in
# anonymous namespaces must be unique within a unit. CMake's UNITY_BUILD is not used, because it includes
# files by absolute paths, which keeps ccache from sharing objects between clones. A file with its own
# flags, or with names that conflict, is taken out with mr_compile_alone.
option(MR_UNITY "Compile many files together; OFF suits work on a single file" ON)

# clangd looks for the database at the root, and needs an entry for each file.
option(MR_LINK_DATABASE "Link compile_commands.json at the root of the sources" OFF)
if(MR_LINK_DATABASE)
  file(CREATE_LINK ${CMAKE_BINARY_DIR}/compile_commands.json ${CMAKE_SOURCE_DIR}/compile_commands.json SYMBOLIC)
endif()

# mr_unit(NAME PART…): the parts are compiled as the one library mr_unit_NAME. A part is a library, or the
# name of an earlier unit. Every other target is a unit by itself.
function(mr_unit NAME)
  set(ALL "")
  foreach(PART IN LISTS ARGN)
    list(APPEND ALL ${PART} ${MR_PARTS_OF_${PART}})
  endforeach()
  set(MR_PARTS_OF_${NAME} ${ALL} PARENT_SCOPE)
  if(MR_UNITY)
    foreach(LIBRARY IN LISTS ALL)
      set(MR_UNIT_OF_${LIBRARY} mr_unit_${NAME} PARENT_SCOPE)
    endforeach()
  endif()
endfunction()

# A program links a unit whole, with its shared libraries. So mrtask's units must not contain ZeroMQ.
mr_unit(base mr_common_base mr_common_io mr_common_socket)
mr_unit(json mr_common_json mr_common_options mr_common_charts mr_common_api mr_common_page)
mr_unit(store mr_common_store mr_common_output)
mr_unit(daemon mr_common_daemon mr_common_http)
mr_unit(core mr_coordinator_state mr_coordinator_live mr_coordinator_components mr_coordinator_views
  mr_coordinator_scheduling mr_coordinator_requests mr_coordinator_core)
mr_unit(raft mr_coordinator_raft mr_coordinator_raft_core mr_coordinator_replica)
mr_unit(server mr_coordinator_migration mr_coordinator_web mr_coordinator_server mr_coordinator_options)
# Every record crosses these. As one unit they are optimised together, as a linker would do it.
set(MR_DATA_PATH mr_worker_userjob mr_worker_run mr_worker_input mr_worker_output mr_worker_map mr_worker_shuffle
  mr_worker_reduce)
if(NOT MR_SANITIZE)  # such builds need only a part of them
  mr_unit(data_path ${MR_DATA_PATH})
endif()
mr_unit(process mr_worker_sandbox mr_worker_plugin mr_worker_process mr_worker_diagnosis)
mr_unit(task mr_worker_attempt mr_worker_tools)
mr_unit(shell mr_worker_agent_spawn mr_worker_agent_shell mr_worker_web mr_worker_options)
mr_unit(request mr_submit_errors mr_submit_settings mr_submit_config mr_submit_local mr_submit_history
  mr_submit_inputs mr_submit_plugin mr_submit_streaming mr_submit_request)
mr_unit(views mr_submit_views mr_submit_gen mr_submit_project mr_submit_client mr_submit_watch mr_submit_replay
  mr_submit_verify mr_submit_doctor)
# A release is built once and not edited, so still larger units pay off.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  mr_unit(common json store daemon mr_common_gzip)
  mr_unit(coordinator core raft server)
  mr_unit(agent shell mr_worker_agent_core)
  mr_unit(submit request views mr_submit_pipeline mr_submit)
endif()

# Keeps SOURCE out of the unit of LIBRARY. PROPERTY VALUE… are further properties of the source.
function(mr_compile_alone LIBRARY SOURCE)
  mr_real_target(${LIBRARY} TARGET)
  set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/${SOURCE} TARGET_DIRECTORY ${TARGET}
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON ${ARGN})
endfunction()

# Sets TARGET to the target that compiles LIBRARY.
function(mr_real_target LIBRARY TARGET)
  set(${TARGET} ${LIBRARY} PARENT_SCOPE)
  if(MR_UNIT_OF_${LIBRARY})
    set(${TARGET} ${MR_UNIT_OF_${LIBRARY}} PARENT_SCOPE)
  endif()
endfunction()

# Writes a file that includes the given ones, and sets UNIT to its path.
function(mr_write_unit NAME UNIT)
  list(TRANSFORM ARGN REPLACE "(.+)" "#include \"\\1\"\n" OUTPUT_VARIABLE LINES)
  string(JOIN "" CONTENT ${LINES})
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/unity/${NAME}.cc CONTENT "${CONTENT}" @ONLY)
  set(${UNIT} ${CMAKE_BINARY_DIR}/unity/${NAME}.cc PARENT_SCOPE)
endfunction()

# Sets JOINED to the sources of TARGET that belong in its unit, relative to the root, and KEPT to the others.
function(mr_split_sources TARGET)
  get_target_property(SOURCES ${TARGET} SOURCES)
  get_target_property(FOLDER ${TARGET} SOURCE_DIR)
  set(JOINED "")
  set(KEPT "")
  foreach(SOURCE IN LISTS SOURCES)
    if(SOURCE MATCHES "^[$]<" OR NOT SOURCE MATCHES "[.]cc$")
      list(APPEND KEPT ${SOURCE})
      continue()
    endif()
    cmake_path(ABSOLUTE_PATH SOURCE BASE_DIRECTORY ${FOLDER} OUTPUT_VARIABLE PATH)
    get_source_file_property(ALONE ${PATH} DIRECTORY ${FOLDER} SKIP_UNITY_BUILD_INCLUSION)
    cmake_path(IS_PREFIX CMAKE_SOURCE_DIR ${PATH} NORMALIZE IN_TREE)
    cmake_path(IS_PREFIX CMAKE_BINARY_DIR ${PATH} NORMALIZE GENERATED)
    if(IN_TREE AND NOT GENERATED AND NOT ALONE)
      cmake_path(RELATIVE_PATH PATH BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
      list(APPEND JOINED ${PATH})
    else()
      list(APPEND KEPT ${SOURCE})
    endif()
  endforeach()
  return(PROPAGATE JOINED KEPT)
endfunction()

# mr_precompile(NAME HEADER…): a target that only precompiles these headers, and those that most of the
# engine includes. They are named in angle brackets, so that no absolute path reaches the compiler.
function(mr_precompile NAME)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/unity/empty.cc CONTENT "")
  add_library(${NAME} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/unity/empty.cc)
  target_link_libraries(${NAME} PRIVATE mr_flags)
  target_precompile_headers(${NAME} PRIVATE <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque>
    <functional> <future> <mutex> <set> <span> <thread> <nlohmann/json.hpp> <common/wire/codec.h> ${ARGN})
endfunction()
mr_precompile(mr_engine_headers)
if(BUILD_TESTING)
  mr_precompile(mr_test_headers <fstream> <gmock/gmock.h>)
  target_link_libraries(mr_test_headers PRIVATE mr_gtest)
endif()

# Gives precompiled headers to a target that uses the engine. The SDK has some of the engine's names, and
# mutants are compiled with other definitions, so neither gets them. Nor does a file that is compiled alone.
function(mr_use_precompiled_headers TARGET)
  get_target_property(LIBRARIES ${TARGET} LINK_LIBRARIES)
  if(NOT LIBRARIES MATCHES "mr_(common|coordinator|worker|submit|test|docgen)" OR LIBRARIES MATCHES "mr(::|_)sdk"
      OR "${TARGET}" MATCHES "_mutants$")
    return()
  endif()
  set(HEADERS mr_engine_headers)
  if(mr_gtest IN_LIST LIBRARIES)
    set(HEADERS mr_test_headers)
  endif()
  target_precompile_headers(${TARGET} REUSE_FROM ${HEADERS})
  # The headers were compiled with -fPIC, and a program would have -fPIE.
  set_target_properties(${TARGET} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  target_compile_options(${TARGET} PRIVATE -fPIC)
endfunction()

# Replaces the C++ sources of every target below FOLDER by a unit. Call it after all targets are defined.
function(mr_join_all_sources FOLDER)
  if(NOT MR_UNITY)
    return()
  endif()
  get_property(TARGETS DIRECTORY ${FOLDER} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(TARGET IN LISTS TARGETS)
    get_target_property(TYPE ${TARGET} TYPE)
    if(TYPE MATCHES "^(STATIC_LIBRARY|OBJECT_LIBRARY|EXECUTABLE)$")
      mr_use_precompiled_headers(${TARGET})
      mr_split_sources(${TARGET})
      if(JOINED MATCHES ";")
        mr_write_unit(${TARGET} UNIT ${JOINED})
        set_property(TARGET ${TARGET} PROPERTY SOURCES ${KEPT} ${UNIT})
      endif()
    endif()
  endforeach()
  get_property(FOLDERS DIRECTORY ${FOLDER} PROPERTY SUBDIRECTORIES)
  foreach(BELOW IN LISTS FOLDERS)
    mr_join_all_sources(${BELOW})
  endforeach()
endfunction()
