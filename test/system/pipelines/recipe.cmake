mr_system_test(reuse_test.sh 120)
