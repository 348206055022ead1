list(APPEND PIPELINE_SOURCES pipeline/pipeline_check.cc pipeline/pipeline_file.cc pipeline/references.cc
  pipeline/stage_options.cc pipeline/stage_reader.cc)
