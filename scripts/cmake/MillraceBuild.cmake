# The compiler flags of the whole tree, and one function per kind of target.
option(MR_WERROR "Treat warnings as errors" OFF)
option(MR_HARDENED "libstdc++ assertions" OFF)
set(MR_SANITIZE "" CACHE STRING "Sanitizers for everything, plugins too: address,undefined or thread")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_STANDARD 99)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(MR_PLUGIN_DIR ${CMAKE_BINARY_DIR}/plugins)

# With these settings, ccache shares objects between clones and handles precompiled headers. It learns
# a file's headers from the compiler (DEPEND), so that a miss costs no extra run of the preprocessor.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
    CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE_PROGRAM})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()

add_library(mr_flags INTERFACE)
# A release is compiled without warnings: they cost time, and g++ 12 gives false ones about optimised
# std::string code (GCC bugs 105329 and 105593).
target_compile_options(mr_flags INTERFACE $<$<BOOL:${MR_WERROR}>:-Werror>
  "$<$<NOT:$<CONFIG:Release>>:-Wall;-Wextra;$<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor>>"
  $<$<CONFIG:Release>:-Wno-stringop-overflow>)
target_compile_definitions(mr_flags INTERFACE _FILE_OFFSET_BITS=64
  $<$<BOOL:${MR_HARDENED}>:_GLIBCXX_ASSERTIONS>)
target_link_options(mr_flags INTERFACE -Wl,-z,now,-z,relro,--as-needed)
if(MR_SANITIZE)
  # vptr is off, because it needs the type information of hidden classes across shared objects.
  add_compile_options(-fsanitize=${MR_SANITIZE} -fno-sanitize=vptr -fno-sanitize-recover=undefined
    -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${MR_SANITIZE})
endif()

# What users install is stripped, and has its debug information in a package of its own. No path of
# this machine gets into either, so that all machines build the same bytes.
option(MR_PACKAGED "Compile for packages: hardened, and with debug information that is the same everywhere" OFF)
if(MR_PACKAGED)
  set(MR_PACKAGED_FLAGS -g1 -fstack-protector-strong -Wformat -Werror=format-security
    "-ffile-prefix-map=${CMAKE_SOURCE_DIR}=/usr/src/millrace" "-ffile-prefix-map=${CMAKE_BINARY_DIR}=/usr/src/millrace/build")
  add_compile_options(${MR_PACKAGED_FLAGS})
  add_link_options(${MR_PACKAGED_FLAGS})
  add_compile_definitions(_FORTIFY_SOURCE=2)
endif()

# The repository's own headers are included from its root: #include "common/base/result.h".
include_directories(${CMAKE_SOURCE_DIR})

# Optimisation above -O1 makes a file about half as slow again to compile. So in a release, only the code
# that a job spends its time in gets it. Plugins have CMake's -O3.
function(mr_optimise TARGET LIBRARY)
  set(LEVEL -O1)
  if(LIBRARY IN_LIST MR_DATA_PATH)
    set(LEVEL -O3)
  elseif(LIBRARY MATCHES "^mr_common_(base|codec)$")  # hashes and decompression
    set(LEVEL -O2)
  elseif(LIBRARY MATCHES "^mr_worker_table(_text)?$")  # loops over the values of columns
    set(LEVEL -O2)
  endif()
  target_compile_options(${TARGET} PRIVATE $<$<CONFIG:Release>:${LEVEL}>)
endfunction()

# mr_room(NAME SOURCES a.cc b.cc [DEPS x y] [PRIVATE z]): one static library per folder. If it is part
# of a unit (MillraceUnity.cmake), NAME is an alias of that. With MR_UNITY=OFF, the linker enforces the
# direction of the dependencies.
function(mr_room NAME)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;PRIVATE" ${ARGN})
  mr_real_target(${NAME} TARGET)
  if(NOT TARGET ${TARGET})
    add_library(${TARGET} STATIC)
    mr_optimise(${TARGET} ${NAME})
    target_link_libraries(${TARGET} PRIVATE mr_flags)
  endif()
  if(NOT TARGET ${NAME})
    add_library(${NAME} ALIAS ${TARGET})
  endif()
  target_sources(${TARGET} PRIVATE ${ARG_SOURCES})
  foreach(LIBRARY IN LISTS ARG_DEPS ARG_PRIVATE)
    if("${TARGET}" STREQUAL "${MR_UNIT_OF_${LIBRARY}}")
      continue()
    elseif(LIBRARY IN_LIST ARG_DEPS)
      target_link_libraries(${TARGET} PUBLIC ${LIBRARY})
    else()
      target_link_libraries(${TARGET} PRIVATE ${LIBRARY})
    endif()
  endforeach()
endfunction()

# All programs and bundled plugins, without the manual.
add_custom_target(programs)

# mr_program(NAME SOURCES main.cc DEPS ...): a program in bin/, installed.
function(mr_program NAME)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${NAME} ${ARG_SOURCES})
  mr_optimise(${NAME} ${NAME})
  target_link_libraries(${NAME} PRIVATE mr_flags ${ARG_DEPS})
  add_dependencies(programs ${NAME})
  install(TARGETS ${NAME} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime)
endfunction()

# mr_test(NAME SOURCES a_test.cc DEPS ... [LABELS unit] [TIMEOUT 180]): one GoogleTest program; each
# TEST becomes a ctest entry.
function(mr_test NAME)
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;DEPS;LABELS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 180)
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  add_executable(${NAME} ${ARG_SOURCES})
  set_target_properties(${NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  target_include_directories(${NAME} PRIVATE ${CMAKE_BINARY_DIR}/generated)
  target_link_libraries(${NAME} PRIVATE mr_flags mr_test_own_state ${ARG_DEPS} mr_gtest GTest::gtest_main)
  # Only one variable, because gtest_discover_tests takes no list here.
  set(ENVIRONMENT "ASAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/test/support/asan.supp")
  if(MR_SANITIZE MATCHES "thread")
    set(ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/test/support/tsan.supp")
  endif()
  gtest_discover_tests(${NAME} NO_PRETTY_VALUES DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
    PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}" ENVIRONMENT "${ENVIRONMENT}")
endfunction()
if(BUILD_TESTING)
  include(GoogleTest)
  # Test cases run once, so optimising them costs more time than it saves.
  add_library(mr_gtest INTERFACE)
  target_link_libraries(mr_gtest INTERFACE GTest::gmock)
  target_compile_options(mr_gtest INTERFACE -O0)
  # gold is part of binutils, and links the many test programs in less than half the time.
  if(NOT MR_FUZZ)
    target_link_options(mr_flags INTERFACE $<$<CONFIG:Debug>:-fuse-ld=gold>)
  endif()
  # The paths are in a separate header: as definitions, they would keep ccache from sharing tests
  # between clones.
  configure_file(${CMAKE_SOURCE_DIR}/test/support/paths.h.in
    ${CMAKE_BINARY_DIR}/generated/test/support/paths.h @ONLY)
endif()
