mr_tree_plugin(joins plugins/joins.cc)
mr_system_test(join_test.sh 300 parquet)
