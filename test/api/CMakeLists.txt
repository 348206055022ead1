# docs/api.yaml against what the programs say: api_check is called by test/system/web/api_schema_test.sh.
mr_room(mr_test_api SOURCES api_document.cc DEPS mr_common_json PRIVATE yaml-cpp)
# At -Og, g++ 12 gives a false warning in <regex>.
target_compile_options(mr_test_api PRIVATE $<${MR_GCC}:-Wno-maybe-uninitialized>)
mr_test(unit_test_api SOURCES api_document_test.cc DEPS mr_test_api mr_common_io mr_common_wire)

add_executable(api_check api_check.cc)
target_link_libraries(api_check PRIVATE mr_flags mr_test_api mr_common_io PkgConfig::HTTPLIB)
