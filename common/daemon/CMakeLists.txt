# A separate library, because only programs need it.
mr_room(mr_common_daemon SOURCES audit_log.cc config_table.cc daemon_options.cc http_options.cc process.cc service_notify.cc
  DEPS mr_common_base mr_common_http mr_common_io mr_common_options PRIVATE mr_common_arguments)
