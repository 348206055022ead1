# One file per top-level folder; each room has one test program: test/unit/<room>/*_test.cc.
add_subdirectory(common)
add_subdirectory(apps)
add_subdirectory(worker)
add_subdirectory(coordinator)
add_subdirectory(layouts)
add_subdirectory(paper)
add_subdirectory(submit)
