include(${CMAKE_CURRENT_SOURCE_DIR}/columns.cmake OPTIONAL)
include(${CMAKE_CURRENT_SOURCE_DIR}/text.cmake OPTIONAL)
include(${CMAKE_CURRENT_SOURCE_DIR}/parquet.cmake OPTIONAL)
include(${CMAKE_CURRENT_SOURCE_DIR}/output.cmake)
