mr_system_test(man 120 MAIN example_configuration)
mr_system_test(readme 300)
set_tests_properties(system_readme_commands PROPERTIES TIMEOUT 3600)  # with MR_FULL, it builds a release
mr_system_test(release 60)
mr_system_test(site 600)
# One test each, because their cases share the packages, and a bare Debian.
mr_script_test(system_deb deb_test.sh 1800)  # with MR_FULL, it installs in a bare system
mr_script_test(system_deb_build deb_build_test.sh 7200)
mr_script_test(system_wheel wheel_test.sh 3600)
mr_script_test(system_portable portable_test.sh 7200)
mr_system_test(portability 300 MAIN glibc_symbols)
# One test, because its cases share a build for aarch64.
mr_script_test(system_aarch64 aarch64_test.sh 7200)
