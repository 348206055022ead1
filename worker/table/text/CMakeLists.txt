# The SDK has its own mr::Duration, so nothing here may include common/base/clock.h, and this
# library cannot join a unit that does.
mr_room(mr_worker_table_text
  SOURCES csv_columns.cc csv_sample.cc decide_schema.cc exact_values.cc field_kinds.cc
    infer_columns.cc inferred_csv.cc json_columns.cc json_members.cc line_selection.cc partition_columns.cc
    row_editor.cc text_values.cc totals_row.cc
  DEPS mr_worker_table
  PRIVATE mr_sdk)
mr_room(mr_worker_table_result SOURCES result_column.cc result_json.cc result_table.cc
  DEPS mr_worker_table_text mr_common_json PRIVATE mr_sdk)
