# Slow variants of other tests. ctest reads this file, and disables them unless MR_FULL is set.
# slow(QUICK TEST…): QUICK is a test of the same kind that always runs.
function(slow QUICK)
  if("$ENV{MR_FULL}" STREQUAL "")
    set_tests_properties(${ARGN} PROPERTIES DISABLED ON)
  endif()
endfunction()

slow(simulation simulation_long)
slow(simulation_half_broken simulation_half_broken_long)
slow(simulation_members simulation_members_long)
slow(simulation_random_kills_2
  simulation_random_kills_2_long simulation_random_kills_3_long simulation_random_kills_4_long)
slow(raft_simulation_fresh raft_simulation_fresh_long)
slow(compat_rules compat_freeze)
slow(bench.main_rows bench.all_rows)
slow(system_new_wordcount
  system_new_chain system_new_csv system_new_empty system_new_join system_new_sort)
slow(system_network_connection_breaks_with_a_full_queue system_network_client_meets_a_paused_coordinator)
slow(system_network_name_of_a_dead_member_is_slow system_network_name_of_a_worker_is_slow)
slow(system_mrjob_guide
  system_mrjob_most_used_word system_mrjob_next_word_stats system_mrjob_word_freq_count)
slow(PageTest.Looks_FitEveryWidthAndAreReadable PageTest.Looks_FitEveryWidthAndAreReadableInTheDark)
slow(Budgets/MapMemoryTest.Attempt_StaysWithinTheBudgetWithTenTimesTheInput/Fold8MiB
  Budgets/MapMemoryTest.Attempt_StaysWithinTheBudgetWithTenTimesTheInput/Fold16MiB
  Budgets/MapMemoryTest.Attempt_StaysWithinTheBudgetWithTenTimesTheInput/Buffer16MiB)
slow(mutants_raft_core
  mutants_build mutants_common mutants_coordinator_core mutants_coordinator_server mutants_raft_group
  mutants_raft_log mutants_store mutants_submit mutants_waste mutants_worker)

# With MR_FULL, these tests compile the whole product on all processors. They run one at a time,
# because together they would make other tests miss their deadlines.
if(NOT "$ENV{MR_FULL}" STREQUAL "")
  set_tests_properties(system_aarch64 system_deb_build system_mixed_release system_portable
    system_readme_commands system_wheel check_tidy lint compat_paid_upgrade_from_0_3_0
    compat_paid_upgrade_from_0_4_0 PROPERTIES RESOURCE_LOCK compiler PROCESSORS 2)
endif()
