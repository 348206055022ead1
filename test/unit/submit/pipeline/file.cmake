list(APPEND PIPELINE_TESTS pipeline/pipeline_file_test.cc)
