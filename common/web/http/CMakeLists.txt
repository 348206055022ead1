mr_room(mr_common_http
  SOURCES access.cc connection_table.cc gzip.cc http_address.cc http_message.cc http_server.cc metrics_text.cc
    peer_user.cc request_counts.cc router.cc socket.cc
  DEPS mr_common_base mr_common_socket
  PRIVATE Boost::headers Threads::Threads mr_common_gzip)
