target_sources(unit_submit PRIVATE views/pipeline_view_test.cc)
