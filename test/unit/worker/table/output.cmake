mr_test(unit_worker_row_sinks SOURCES ../userjob/row_sinks_test.cc
  DEPS mr_worker_userjob mr_worker_output mr_test_c_jobs mr_test_support)
if(TARGET parquet_module)
  add_dependencies(unit_worker_row_sinks parquet_module)
endif()
