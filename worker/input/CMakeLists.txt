add_subdirectory(deletes)
mr_room(mr_worker_input
  SOURCES archive/archive_reader.cc archive/member_env.cc archive/member_walker.cc archive/zip_directory.cc
    block_cache.cc byte_source.cc column_reader.cc csv_reader.cc csv_row.cc damage_reader.cc decode_ahead.cc deletes_prefetch.cc excerpt.cc file_input.cc file_rows.cc input_buffer.cc
    cached_inputs.cc file_cache.cc
    input_iterator.cc input_prefetch.cc lake_file.cc line_reader.cc multiline_reader.cc optional_columns.cc parquet_rows.cc prefetcher.cc range_rows.cc record_reader.cc row_reader.cc same_input.cc side_reader.cc stanza_reader.cc table_reader.cc
    text_reader.cc text_rows.cc warc_rows.cc
  DEPS mr_common_codec mr_common_io mr_common_options mr_common_output mr_common_parts mr_common_wire mr_common_abi mr_worker_parquet
    mr_worker_deletes mr_worker_table mr_worker_table_text mr_worker_table_warc mr_worker_userjob
  PRIVATE mr_common_json mr_sdk PkgConfig::ISAL Threads::Threads)
