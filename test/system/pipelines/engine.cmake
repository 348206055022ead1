# Jobs with counters of doubles.
mr_tree_plugin(real_sums plugins/real_sums.cc)
mr_system_test(real_counter_test.sh 120)
mr_system_test(work_directory_test.sh 120)
