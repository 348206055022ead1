mr_test(unit_worker_table
  SOURCES batch_check_test.cc column_builder_test.cc convert_test.cc json_rows_test.cc schema_test.cc
  DEPS mr_worker_table)
