pkg_check_modules(BROTLI REQUIRED IMPORTED_TARGET GLOBAL libbrotlidec)
mr_room(mr_common_codec
  SOURCES bgzf_reader.cc byte_source.cc bzip2.cc bzip2_reader.cc decompress.cc file_head.cc file_window.cc gzip.cc http_coding.cc lz4.cc
    part_source.cc snappy.cc xz.cc zstd.cc
  DEPS mr_common_io mr_common_wire
  PRIVATE BZip2::BZip2 LibLZMA::LibLZMA PkgConfig::BROTLI PkgConfig::ISAL PkgConfig::LZ4 PkgConfig::SNAPPY zstd::libzstd_shared)
# A separate library, so that the HTTP server does not depend on all decompressors.
mr_room(mr_common_gzip SOURCES gzip_writer.cc DEPS mr_common_base PRIVATE PkgConfig::ISAL)
