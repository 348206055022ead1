set(CMAKE_FIND_LIBRARY_SUFFIXES .so)
pkg_check_modules(LIBELF REQUIRED IMPORTED_TARGET libelf)
# Only app_library.cc uses Boost.DLL. It is header-only: with std::filesystem, it links no Boost
# library.
mr_room(mr_worker_plugin
  SOURCES app_library.cc describe.cc elf_file.cc plugin_gate.cc sanitizer.cc
  DEPS mr_common_json mr_worker_userjob
  PRIVATE Boost::headers PkgConfig::LIBELF ${CMAKE_DL_LIBS})
set_source_files_properties(app_library.cc PROPERTIES COMPILE_DEFINITIONS BOOST_DLL_USE_STD_FS SKIP_UNITY_BUILD_INCLUSION ON)
