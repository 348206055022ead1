#!/usr/bin/env bash
# The columns of Python jobs: one schema for all inputs, declared types, and names.
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# python_schema FILE CLASS: runs a class of tests in the folder tasks.
python_schema() {
  command -v python3 >/dev/null || skip 'python3 is not installed'
  [[ -d $source_dir/build/tools/python/pyarrow ]] || skip 'scripts/setup --tests installs pyarrow'
  PYTHONPATH=$source_dir/apps/sdk/python:$source_dir/build/tools/python${more_packages:-} \
    PATH=$bin:$PATH python3 "$source_dir/test/system/python/tasks/$1_test.py" "$2"
  wait_for 10 'all processes end' no_leftovers
}
case_inferred_types() { python_schema input_schema Inferred; }
case_files_of_several_types() { python_schema input_schema Files; }
case_declared_types() { python_schema input_schema Declared; }
case_names() { python_schema input_schema Names; }
case_divided_row_groups() { python_schema slow_records RowGroups; }
case_files_as_rows() { python_schema slow_records Files; }
case_misread_input() { python_schema misread_input MisreadInput; }
case_csv_as_people_save_it() { python_schema csv_variants Variants; }
case_csv_escapes() { PLUGINS=$plugins python_schema csv_dialects Escapes; }
case_csv_formulas() { PLUGINS=$plugins python_schema csv_dialects Formulas; }
case_rows_of_totals() { PLUGINS=$plugins python_schema data_checks Totals; }
case_optional_columns() { PLUGINS=$plugins python_schema data_checks OptionalColumns; }
case_codes_with_one_cause() { PLUGINS=$plugins python_schema data_checks DividedCodes; }
case_tables_that_evolve() { python_schema evolved_tables Evolved; }
case_nested_columns() {
  more_packages=:$source_dir/build/tools/python-jobs python_schema nested_columns Nested
}
case_joins() { python_schema joins Joins; }
case_tags_and_lookups() { python_schema joins Tables; }
case_a_task_knows_itself() { python_schema joins Tasks; }

run_cases
