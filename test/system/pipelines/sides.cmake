# Jobs with tagged inputs and side tables.
mr_tree_plugin(side_tables plugins/side_tables.cc)
mr_system_test(side_table_test.sh 300 parquet)
