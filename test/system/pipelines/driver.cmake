# Jobs as stages of pipelines.
mr_tree_plugin(make_stages plugins/make_stages.cc)
mr_system_test(make_test.sh 120)
