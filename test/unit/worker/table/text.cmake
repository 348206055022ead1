mr_test(unit_worker_table_text
  SOURCES infer_columns_test.cc text_columns_test.cc
  DEPS mr_worker_table_text)
