# The targets and functions for plugins. A project that includes Millrace as a subdirectory gets
# only this file, so it must not look for libraries, set flags, or add tests or install rules.
cmake_minimum_required(VERSION 3.20...3.25)
include(${CMAKE_CURRENT_SOURCE_DIR}/../../scripts/cmake/MillracePlugins.cmake)

# The same layout as after installation: <mr/mr.hpp>, with the C ABI beside it as <mr/mr_abi.h>.
configure_file(../../common/abi/mr_abi.h mr/mr_abi.h COPYONLY)
add_library(mr_sdk INTERFACE)
add_library(mr::sdk ALIAS mr_sdk)
set_target_properties(mr_sdk PROPERTIES EXPORT_NAME sdk)
target_compile_features(mr_sdk INTERFACE cxx_std_20)
# As with find_package(mr), the warning flags of another project do not apply to these headers.
if(NOT CMAKE_PROJECT_NAME STREQUAL "millrace")
  set(MR_SDK_SYSTEM SYSTEM)
endif()
target_include_directories(mr_sdk ${MR_SDK_SYSTEM} INTERFACE
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}>)

# Tests of jobs link this. The test driver is header-only, too.
add_library(mr_test_driver INTERFACE)
add_library(mr::test ALIAS mr_test_driver)
set_target_properties(mr_test_driver PROPERTIES EXPORT_NAME test)
target_link_libraries(mr_test_driver INTERFACE mr_sdk)
