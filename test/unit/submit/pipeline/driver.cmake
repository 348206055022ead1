list(APPEND PIPELINE_TESTS pipeline/next_step_test.cc)
