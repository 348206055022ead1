# Small stages for pipelines, whose code a test can change without a compiler.
mr_tree_plugin(pipeline_steps plugins/pipeline_steps.cc)
mr_system_test(pipeline_edits_test.sh 900)
mr_system_test(pipeline_watch_test.sh 120)
