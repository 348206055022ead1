list(APPEND PIPELINE_SOURCES pipeline/next_step.cc pipeline/recipe_outputs.cc pipeline/stage_sources.cc)
