list(APPEND PIPELINE_TESTS pipeline/batches_test.cc pipeline/freshness_test.cc pipeline/recipe_test.cc
  pipeline/removal_test.cc)
