mr_room(mr_worker_table
  SOURCES column_builder.cc schema.cc
  DEPS mr_common_base)
add_subdirectory(text)
add_subdirectory(parquet)
