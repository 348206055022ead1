# Defines the target mr_arrow if Apache Arrow is there.
set(MR_ARROW_DIR ${CMAKE_SOURCE_DIR}/build/tools/arrow CACHE PATH "Arrow's include/ and libraries, from scripts/setup")
file(GLOB MR_ARROW_LIBRARIES ${MR_ARROW_DIR}/libparquet.so.* ${MR_ARROW_DIR}/libarrow.so.*)
if(MR_ARROW_LIBRARIES)
  add_library(mr_arrow INTERFACE)
  target_include_directories(mr_arrow SYSTEM INTERFACE ${MR_ARROW_DIR}/include)
  target_link_libraries(mr_arrow INTERFACE ${MR_ARROW_LIBRARIES})
endif()
