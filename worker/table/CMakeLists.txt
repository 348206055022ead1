mr_room(mr_worker_table
  SOURCES batch_check.cc column_builder.cc convert.cc json_rows.cc schema.cc struct_text.cc
  DEPS mr_common_base)
add_subdirectory(text)
add_subdirectory(parquet)
