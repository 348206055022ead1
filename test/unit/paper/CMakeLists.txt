# One test per claim of the MapReduce paper.
mr_test(unit_paper SOURCES mapreduce_paper_test.cc mapreduce_paper_jobs_test.cc DEPS mr_test_coordinator mr::sdk)
# The SDK and the engine have names in common.
mr_compile_alone(unit_paper mapreduce_paper_jobs_test.cc)
