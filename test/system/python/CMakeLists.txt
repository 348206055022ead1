mr_system_test(python_make 600 MAIN main_with_arguments readme layers)
set_tests_properties(system_python_make_random_programs PROPERTIES TIMEOUT 3000)  # with MR_FULL, 500 programs
mr_system_test(python_api 180)
mr_system_test(python_steps 300)
mr_system_test(python_temporary 300)
set_tests_properties(system_python_temporary_random_connections PROPERTIES TIMEOUT 3000)  # with MR_FULL, 300 programs
mr_system_test(secrets 180)
mr_system_test(python_frames 300)
set_tests_properties(system_python_frames_columns_of_results PROPERTIES TIMEOUT 1200)  # with MR_FULL, 400 jobs
mr_system_test(python_process 300)
mr_system_test(python_calls 600)
mr_system_test(python_schema 180)
mr_system_test(python_values 900)
mr_system_test(python_tasks 600)
mr_system_test(python_libraries 1800)
mr_system_test(lowest_versions 1800)
