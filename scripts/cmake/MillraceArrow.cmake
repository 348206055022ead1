# Defines the target mr_arrow if Apache Arrow is there: the system's, or else that of scripts/setup.
set(MR_ARROW_DIR ${CMAKE_SOURCE_DIR}/build/tools/arrow CACHE PATH "Apache Arrow's headers and libraries, from scripts/setup")
set(MR_PARQUET_DIR lib/millrace/parquet)  # in the build directory and in an installation

# The module implements interfaces of libparquet, which change between its major versions.
find_package(Parquet 27...<28 CONFIG QUIET)
file(GLOB MR_ARROW_LIBRARIES CONFIGURE_DEPENDS ${MR_ARROW_DIR}/libparquet.so.* ${MR_ARROW_DIR}/libarrow.so.*)
if(TARGET Parquet::parquet_shared)
  add_library(mr_arrow INTERFACE)
  target_link_libraries(mr_arrow INTERFACE Parquet::parquet_shared)
elseif(MR_ARROW_LIBRARIES)
  add_library(mr_arrow INTERFACE)
  target_include_directories(mr_arrow SYSTEM INTERFACE ${MR_ARROW_DIR}/include)
  target_link_libraries(mr_arrow INTERFACE ${MR_ARROW_LIBRARIES})
  # The module loads copies of Arrow's libraries from its own directory. Binding their internal
  # symbols in advance makes them load faster.
  find_package(Python3 3.8 QUIET COMPONENTS Interpreter)
  set(MR_BIND_SCRIPT ${CMAKE_CURRENT_LIST_DIR}/bind_symbols.py)
  set(MR_COPY_ARROW ${CMAKE_COMMAND} -E copy)
  if(Python3_FOUND)
    set(MR_COPY_ARROW ${Python3_EXECUTABLE} ${MR_BIND_SCRIPT})
  endif()
  file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/${MR_PARQUET_DIR})
  list(TRANSFORM MR_ARROW_LIBRARIES REPLACE ".*/" ${CMAKE_BINARY_DIR}/${MR_PARQUET_DIR}/ OUTPUT_VARIABLE MR_ARROW_COPIES)
  foreach(LIBRARY COPY IN ZIP_LISTS MR_ARROW_LIBRARIES MR_ARROW_COPIES)
    add_custom_command(OUTPUT ${COPY} COMMAND ${MR_COPY_ARROW} ${LIBRARY} ${COPY} DEPENDS ${LIBRARY} ${MR_BIND_SCRIPT} VERBATIM)
  endforeach()
  add_custom_target(mr_arrow_copies DEPENDS ${MR_ARROW_COPIES})
  add_dependencies(mr_arrow mr_arrow_copies)
  install(FILES ${MR_ARROW_COPIES} DESTINATION ${MR_PARQUET_DIR} COMPONENT parquet)
  install(FILES ${CMAKE_SOURCE_DIR}/packaging/arrow-changes.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/millrace-parquet/arrow
    COMPONENT parquet)
  install(DIRECTORY ${MR_ARROW_DIR}/licenses/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/millrace-parquet/arrow
    COMPONENT parquet)
else()
  message(STATUS "Apache Arrow is missing, so Parquet is left out; scripts/setup gets it")
endif()
