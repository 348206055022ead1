list(APPEND PIPELINE_SOURCES pipeline/batch_list.cc pipeline/batches.cc pipeline/freshness.cc pipeline/recipe.cc
  pipeline/removal.cc pipeline/stored_output.cc)
