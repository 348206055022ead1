#!/usr/bin/env bash
# Runs the tests of Python jobs with the lowest versions of Python and of the packages that each
# pyproject.toml allows. They come from conda-forge and PyPI, so this runs only with MR_FULL.
full=${MR_FULL:-}  # lib.sh unsets it
home=$HOME         # has the settings of pip and micromamba
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# lowest PROJECT_FILE EXTRA_OR_REQUIREMENT…: prints NAME==VERSION for Python, and then for each dependency.
lowest() {
  python3 - "$source_dir/$1" "${@:2}" <<'END'
import re, sys, tomllib
project = tomllib.load(open(sys.argv[1], "rb"))["project"]
extras = [project["optional-dependencies"].get(name, [name]) for name in sys.argv[2:]]
bounds = {}
for wanted in sum(extras, ["python" + project["requires-python"], *project.get("dependencies", [])]):
    bound = re.match(r"([\w-]+) *>= *([\d.]+)", wanted) or sys.exit(f"{wanted} has no lower bound")
    bounds.setdefault(bound[1], []).append(bound[2])
for name, versions in bounds.items():
    print(name, max(versions, key=lambda text: [*map(int, text.split("."))]), sep="==")
END
}

# Sets $tree to a view of the checkout whose build/tools has these versions, and puts their Python
# first in PATH. The installation is kept for the next run.
use_lowest() {
  local versions place python
  [[ -n $full ]] || skip 'runs with scripts/test --full'
  command -v micromamba >/dev/null || skip 'there is no micromamba, which gets the old Python'
  python3 -c 'import tomllib' 2>/dev/null || skip 'reading pyproject.toml needs Python 3.11'
  lowest "$@" | tee versions.txt
  mapfile -t versions <versions.txt
  place=$source_dir/build/tools/lowest-$(md5sum <versions.txt | cut -c 1-8)
  python=$place/env/bin/python3
  mkdir -p "$place"
  exec 8<"$place"
  flock 8  # cases with equal bounds share it
  if [[ ! -e $place/python-jobs/versions ]]; then
    HOME=$home expect 0 micromamba create -y -q -p "$place/env" --override-channels -c conda-forge "${versions[0]/==/=}" pip
    HOME=$home expect 0 "$python" -m pip install -q --upgrade --no-compile --only-binary :all: \
      --target "$place/python-jobs" "${versions[@]:1}" pandas duckdb
    # Some tests ask for pyarrow without pandas. Old versions of it need NumPy.
    mkdir -p "$place/python"
    ln -sf "$place"/python-jobs/{pyarrow,numpy,duckdb,_duckdb}* "$place/python"
    cp versions.txt "$place/python-jobs/versions"
  fi
  exec 8<&-
  tree=$work/tree
  mkdir -p "$tree/build"
  ln -s "$source_dir"/{README.md,apps,data,docs,test} "$tree"
  ln -s "$place" "$tree/build/tools"
  PATH=$place/env/bin:$PATH
}

# passes SCRIPT [CASE…]: a skipped case would prove nothing.
passes() {
  TMPDIR=$original_tmpdir "$source_dir/test/system/$1" "$tree" "$build_dir" "${@:2}" | tee result.txt
  says ' 0 failed, 0 skipped$' result.txt
}

case_wheel() {
  use_lowest pyproject.toml arrow
  passes sdk/tutorial_test.sh python
  passes python/python_make_test.sh readme guide make code_that_travels state_of_the_program
  passes python/python_tasks_test.sh
  passes python/python_schema_test.sh
}

# These libraries need a newer Python. The test writes its tables with the last two packages.
case_table_formats() {
  use_lowest pyproject.toml delta iceberg 'python>=3.11' 'pyiceberg-core>=0.10.1' 'SQLAlchemy>=2.1.10'
  passes inputs/lakes_test.sh delta iceberg jobs
}

case_module_alone() {
  use_lowest apps/sdk/python/pyproject.toml arrow notebook
  passes python/python_make_test.sh readme guide main_with_arguments options_of_stream
}

# pip keeps an old cloudpickle in a new Python, whose bytecode it may not know.
case_cloudpickle_in_a_newer_python() {
  local path=$PATH
  use_lowest pyproject.toml arrow
  mkdir -p mixed/python-jobs
  ln -s "$source_dir/build/tools/python" mixed/
  ln -s "$source_dir"/build/tools/python-jobs/* mixed/python-jobs/
  rm mixed/python-jobs/cloudpickle*
  cp -r "$tree"/build/tools/python-jobs/cloudpickle* mixed/python-jobs/
  ln -sfn "$work/mixed" "$tree/build/tools"
  PATH=$path passes python/python_make_test.sh state_of_the_program code_that_travels
}

run_cases
