# Only app_library.cc uses Boost.DLL. It is header-only: with std::filesystem, it links no Boost
# library.
mr_room(mr_worker_plugin
  SOURCES app_library.cc describe.cc elf_file.cc global_variables.cc plugin_gate.cc sanitizer.cc
  DEPS mr_common_json mr_worker_table mr_worker_userjob
  PRIVATE Boost::headers OpenSSL::Crypto PkgConfig::LIBELF ${CMAKE_DL_LIBS})
mr_compile_alone(mr_worker_plugin app_library.cc COMPILE_DEFINITIONS BOOST_DLL_USE_STD_FS)
