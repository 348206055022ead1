mr_test(unit_layouts SOURCES layout.cc layout_test.cc released_layouts_test.cc
  DEPS mr_coordinator_core mr_coordinator_replica mr_test_support mr_worker_run mr_worker_shuffle msgpackc-cxx)
