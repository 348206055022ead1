# A group of coordinators on the real log, with the clients and workers of test/sim/group, all in virtual time.
mr_room(mr_test_group SOURCES group.cc clients.cc load.cc member.cc member_disk.cc DEPS mr_test_world mr_test_coordinator mr_test_support mr_coordinator_replica)
mr_test(simulation_group SOURCES hand_over_test.cc timing_test.cc upgrade_test.cc DEPS mr_test_group mr_test_other_version mr_coordinator_server)
