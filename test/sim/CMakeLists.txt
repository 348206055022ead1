mr_room(mr_test_world SOURCES world.cc DEPS mr_common_base)

# Whole clusters in virtual time, with the real cores, log and output code.
add_library(mr_test_sim OBJECT main.cc client.cc client_history.cc client_uploads.cc cluster.cc coordinator_disk.cc coordinator_group.cc journal.cc nemesis.cc network.cc operator.cc
  copy_store.cc fault_pairs.cc group_faults.cc half_broken.cc member_links.cc options.cc output_files.cc output_files_kept.cc overrides.cc replay.cc shrink.cc waste_check.cc
  worker_files.cc worker_node.cc worker_tasks.cc)
target_link_libraries(mr_test_sim PRIVATE mr_flags mr_test_group mr_test_linearizability mr_test_coordinator mr_test_support mr_coordinator_raft
  mr_worker_agent_core mr_worker_output mr_submit_request CLI11::CLI11)
add_executable(mr_sim coordinator_node.cc $<TARGET_OBJECTS:mr_test_sim>)
target_link_libraries(mr_sim PRIVATE mr_flags mr_test_group mr_test_other_version mr_test_linearizability mr_test_coordinator mr_test_support mr_coordinator_server
  mr_coordinator_raft mr_worker_agent_core mr_worker_output mr_submit_request CLI11::CLI11)
# --seconds is CPU time. Sanitizer builds are slower, so they run fewer seeds.
if(MR_SANITIZE)
  add_test(NAME simulation COMMAND mr_sim --seeds 1000 --seconds 55 --at-least 30)
  add_test(NAME simulation_members COMMAND mr_sim --members 3 --seeds 300 --seconds 55 --at-least 10)
else()
  add_test(NAME simulation COMMAND mr_sim --seeds 500 --seconds 15 --at-least 100)
  add_test(NAME simulation_members COMMAND mr_sim --members 3 --seeds 100 --seconds 15 --at-least 25)
  add_test(NAME simulation_long COMMAND mr_sim --pairs --seeds 1500 --seconds 300 --at-least 500)
  add_test(NAME simulation_members_long COMMAND mr_sim --members 3 --seeds 300 --seconds 300 --at-least 100)
  add_test(NAME simulation_half_broken_long COMMAND mr_sim --half-broken 10s --first 1 --seeds 1500 --seconds 300 --at-least 500)
  set_tests_properties(simulation_long simulation_half_broken_long simulation_members_long PROPERTIES TIMEOUT 900)
endif()
set_tests_properties(simulation simulation_members PROPERTIES TIMEOUT 600)

# A worker runs out of scratch space while it is too busy for a tick.
add_test(NAME simulation_busy_full_worker COMMAND mr_sim --seed 67135)
# One call fails while the cleanup asks whether a finished part is already kept.
add_test(NAME simulation_error_in_salvage COMMAND mr_sim --late-failures 1 --seed 102007632767056)
# A member never starts, so the group keeps its first version, and a map that is not deterministic fails its job.
add_test(NAME simulation_version_never_raised
  COMMAND mr_sim --members 5 --poison 0.02 --hang-disk 0.05 --asym 0.1 --corrupt 1 --seed 73513461)

# A few seeds in which one kind of fault is frequent.
function(mr_simulate NAME)
  add_test(NAME simulation_${NAME} COMMAND mr_sim ${ARGN} --seeds 60 --seconds 5 --at-least 2)
  set_tests_properties(simulation_${NAME} PROPERTIES TIMEOUT 600)
endfunction()
mr_simulate(large_submissions --members 3 --step-cost 1us,20ns,5us --slow-step 50 --inputs 400000 --expect-terms 1)
mr_simulate(five_members --members 5 --poison 0.02 --hang-disk 0.05 --asym 0.1 --corrupt 1)
mr_simulate(all_disks_damaged --members 3 --workers 4 --corrupt 3)
mr_simulate(hand_overs --members 3 --hand-over 0.2 --stop-all 0.05)
mr_simulate(paused_leaders --members 3 --pause-leader 0.1)
mr_simulate(slow_lookups --members 3 --slow-lookup 20)
mr_simulate(long_history --members 3 --old-jobs 20 --hand-over 0.1)
mr_simulate(small_scratch --workers 1 --small-scratch 1)
mr_simulate(unequal_scratch --small-scratch 0.7)
mr_simulate(upgrade --members 3 --mix old=HEAD,new=next --upgrade rolling)
mr_simulate(killers_among_random_kills --workers 3 --random-kills 30s --poison 0.3)
mr_simulate(late_failures --late-failures 1)
mr_simulate(limited_links --megabits 1)
mr_simulate(formed_reduces --workers 6 --forms 1)
mr_simulate(formed_reduces_members --members 3 --workers 4 --forms 1 --hand-over 0.1)
mr_simulate(gpus --gpus 2)
mr_simulate(gpus_members --members 3 --gpus 2)
# --first keeps all half-broken runs on fixed seeds. Their time limit ignores the rest before each suspect's trial,
# which about one seed in a thousand exceeds, such as 900000364.
mr_simulate(half_broken --half-broken 10s --first 1)
mr_simulate(half_broken_members --members 3 --half-broken 10s --first 1)
mr_simulate(churn --churn 6s)
mr_simulate(churn_members --members 3 --workers 4 --churn 12s)
mr_simulate(copies --only copies_all,damage_copy,cut_copy,fill_store,slow_store,dies_copying,crash_after_copy,crash_worker,stop_worker,drain)
foreach(WORKERS 2 3 4)
  mr_simulate(random_kills_${WORKERS} --workers ${WORKERS} --random-kills 120s)
  if(MR_SANITIZE MATCHES "thread")  # a simulation has one thread, so more seeds cannot show a race
    continue()
  endif()
  add_test(NAME simulation_random_kills_${WORKERS}_long COMMAND mr_sim --workers ${WORKERS} --random-kills 120s --seeds 2000 --seconds 600 --at-least 100)
  set_tests_properties(simulation_random_kills_${WORKERS}_long PROPERTIES TIMEOUT 1800)
endforeach()
# This run must fail: a leader that is busy for 8 s hands over. No other fault is needed for that.
add_test(NAME simulation_shrinks COMMAND mr_sim --members 3 --slow-step 8s --expect-terms 1 --first 2 --seeds 5 --failures 1)
set_tests_properties(simulation_shrinks PROPERTIES TIMEOUT 600
  PASS_REGULAR_EXPRESSION "smallest: [^\n]* --slow-step 8s --only slow_step_ms --seed")
mr_main_tests(simulation simulation_formed_reduces  simulation_random_kills_3 simulation_killers_among_random_kills simulation_hand_overs simulation_churn simulation_gpus simulation_half_broken NEED mr_sim)

mr_room(mr_test_linearizability SOURCES linearizability.cc history_file.cc DEPS mr_common_base)
add_executable(mr_check check_main.cc)
target_link_libraries(mr_check PRIVATE mr_flags mr_test_linearizability)
mr_test(unit_linearizability SOURCES linearizability_test.cc DEPS mr_test_linearizability mr_common_base)

mr_test(unit_simulated_sizing SOURCES sizing_test.cc DEPS mr_submit_request mr_test_coordinator)

mr_test(unit_simulated_balance SOURCES balance_test.cc balance_model.cc DEPS mr_test_coordinator)

mr_test(unit_simulated_relay SOURCES relay_test.cc relay_model.cc network.cc
  DEPS mr_test_world mr_coordinator_server mr_worker_agent_core mr_test_support)

add_subdirectory(raft)
add_subdirectory(group)
