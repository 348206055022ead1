# shellcheck shell=bash disable=SC2034,SC2154  # used by, and set by, scripts/bench and the other rows
# `scripts/bench --peers`: Millrace and other engines do the same work. scripts/bench sources this
# file. Each engine is installed on request, into the cache. What cannot be installed or does not
# run is left out, with the reason. The programs are in test/bench/peers/engines.

engine_names=(chdb polars duckdb datafusion spark hadoop dask ray)  # the fastest first
declare -A engine_versions=(
  [chdb]=4.5.1 [polars]=2.2.0 [duckdb]=2.0.1 [datafusion]=55.0.0 [spark]=4.3.0 [hadoop]=3.4.2 [dask]=2026.11.0 [ray]=2.61.0
)
declare -A engine_titles=(
  [chdb]='ClickHouse (chDB)' [polars]=Polars [duckdb]=DuckDB [datafusion]=DataFusion [spark]=Spark [hadoop]=Hadoop
  [dask]=Dask [ray]=Ray
)
engine_sources=$root/test/bench/peers/engines
engine_measures=(wall processor memory)  # seconds, seconds, MB

# ---- installing ----------------------------------------------------------------------------------

# Debian's Python, because version managers put scripts before theirs, which cost time in each run.
install_from_pypi() { /usr/bin/python3 -m venv "$1" && "$1/bin/pip" install --no-cache-dir --disable-pip-version-check "$2"; }

# install_from_maven DIR PROGRAM GROUP VERSION ARTIFACT…
install_from_maven() {
  local dir=$1 program=$2 group=$3 version=$4 artifact
  for artifact in "${@:5}"; do
    mvn -q -B -f "$engine_sources/pom.xml" -Dmaven.repo.local="$dir/maven" dependency:copy-dependencies -DoutputDirectory="$dir/jars" \
      -Dpeer.group="$group" -Dpeer.artifact="$artifact" -Dpeer.version="$version" || return 1
  done
  rm -rf "$dir/maven"
  javac -nowarn -cp "$dir/jars/*" -d "$dir/classes" "$engine_sources/$program.java"
}

# install_engine ENGINE DIR
install_engine() {
  local version=${engine_versions[$1]}
  case $1 in
    spark) install_from_maven "$2" SparkPeer org.apache.spark "$version" spark-core_2.13 ;;
    hadoop) install_from_maven "$2" HadoopPeer org.apache.hadoop "$version" hadoop-client hadoop-mapreduce-examples ;;
    dask) install_from_pypi "$2" "distributed==$version" ;;
    *) install_from_pypi "$2" "$1==$version" ;;
  esac
}

engine_directory() { echo "$cache/engines/$1-${engine_versions[$1]}"; }

# Returns 1 if the engine cannot be installed.
need_engine() {
  local dir
  dir=$(engine_directory "$1")
  [[ ! -e $dir/complete ]] || return 0
  rm -rf "$dir"
  mkdir -p "$dir"
  say "installing $1 ${engine_versions[$1]} into $dir"
  install_engine "$1" "$dir" >"$dir.log" 2>&1 || {
    leave_out "$1" "it cannot be installed, see $dir.log"
    return 1
  }
  touch "$dir/complete"
}

leave_out() {
  say "$1 is left out: $2"
  [[ ! -t 2 ]] || echo >&2  # the next step must not overwrite this line
}

# ---- running -------------------------------------------------------------------------------------

# run_candidate ROW CANDIDATE COMMAND…: one run, with a sample of each measure. Some engines write into
# the home directory.
run_candidate() {
  local row=$1 candidate=$2 values i
  shift 2
  prepare_machine
  HOME=$work "$peers/tree_use" "$work/use" timeout 3600 "$@" >"$work/log" 2>&1 </dev/null || return 1
  read -ra values <"$work/use"
  for i in "${!engine_measures[@]}"; do sample "$row" "$candidate.${engine_measures[i]}" "${values[i]}"; done
}

# run_engine ENGINE ROW WORK INPUT
run_engine() {
  local dir program
  dir=$(engine_directory "$1")
  case $1 in
    spark | hadoop)
      program=${1^}Peer
      run_candidate "$2" "$1" java --add-opens java.base/java.nio=ALL-UNNAMED --add-opens java.base/sun.nio.ch=ALL-UNNAMED \
        "-Djava.io.tmpdir=$work" "-Dhadoop.tmp.dir=$work" -cp "$dir/classes:$dir/jars/*" "$program" "$3" "$4" "$work/theirs"
      ;;
    *) run_candidate "$2" "$1" "$dir/bin/python" "$engine_sources/$1_peer.py" "$3" "$4" "$work/theirs" ;;
  esac
}

# run_ours ENGINE ROW WORK INPUT: the samples are kept apart for each engine, to compare neighbours.
run_ours() {
  local job=(wordcount "$4")
  [[ $3 == count ]] || job=(terasort "$4" -r 4)
  run_candidate "$2" "ours.$1" "$bin/mrsubmit" run --no-config -q --local=2 "${job[@]}" -o "$work/ours" ||
    stop "$2: $(tail -3 "$work/log")" 1
}

# result_of WORK OUTPUT: prints the whole result. The order matters only after a sort.
result_of() {
  local parts=("$2")
  [[ ! -d $2 ]] || parts=("$2"/part-*)
  if [[ $1 == sort ]]; then cat "${parts[@]}"; else sort "${parts[@]}"; fi
}

# compare_engine ENGINE ROW WORK INPUT: Millrace and the engine take turns at being first. Returns 1
# if the engine fails.
compare_engine() {
  local round order candidate
  for ((round = 1; round <= runs; ++round)); do
    [[ ! -t 2 ]] || say "$2: run $round of $runs: $1"
    rm -rf "$work/ours" "$work/theirs"
    order=(run_ours run_engine)
    ((round % 2)) || order=(run_engine run_ours)
    for candidate in "${order[@]}"; do
      "$candidate" "$@" || {
        leave_out "$1" "it failed: $(grep -v '^ *$' "$work/log" | tail -1)"
        return 1
      }
    done
    cmp -s <(result_of "$3" "$work/ours") <(result_of "$3" "$work/theirs") || {
      leave_out "$1" 'its result differs from that of Millrace'
      return 1
    }
  done
  rm -rf "$work/ours" "$work/theirs"
}

# compare_engines ROW TITLE WORK INPUT ENGINE…
compare_engines() {
  local row=$1 title=$2 engine measure unit
  for engine in "${@:5}"; do
    need_engine "$engine" || continue
    compare_engine "$engine" "$row" "$3" "$4" || continue
    for measure in "${engine_measures[@]}"; do
      unit=s
      [[ $measure != memory ]] || unit=MB
      report_ratio "$row" "$title: $measure" "ours.$engine.$measure" "$engine.$measure" \
        "${engine_titles[$engine]} ${engine_versions[$engine]}" '' "$unit"
    done
  done
}

# compare_with_engines ENGINE…
compare_with_engines() {
  local engine sorting=()
  for engine in "$@"; do [[ $engine == dask || $engine == ray ]] || sorting+=("$engine"); done
  need_text
  compare_engines engines_word_count "word count, $(megabytes "$text") MB" count "$text" "$@"
  ((${#sorting[@]})) || return 0
  need_records
  compare_engines engines_sort "sort of 100-byte records, $(megabytes "$records") MB" sort "$records" "${sorting[@]}"
}
megabytes() { echo $(($(stat -c %s "$1") / 1000000)); }

# Prints the results in Markdown, for docs/PERFORMANCE.md.
print_engine_tables() {
  local i j row what unit engine name ratio previous='' ours theirs ratios
  for ((i = 0; i < ${#results[@]}; i += ${#engine_measures[@]})); do
    ours='' theirs='' ratios=''
    for j in "${!engine_measures[@]}"; do
      IFS='|' read -r row what unit _ engine name ratio _ <<<"${results[i + j]}"
      ours+=" $(with_unit "$(median <(cat "$work/samples/$row".ours.*."${engine_measures[j]}"))" "$unit") |"
      theirs+=" $(with_unit "$(median_of "$row" "$engine")" "$unit") |"
      ratios+=" $ratio |"
    done
    if [[ $row != "$previous" ]]; then
      printf '\n| %s | wall | CPU | memory | wall ratio | CPU ratio | memory ratio | runs | spread of wall |\n' "${what%: *}"
      cat "$work/samples/$row".ours.*.wall >"$work/samples/$row.all"
      printf '|---|---|---|---|---|---|---|---|---|\n| Millrace |%s | | | %s | %s |\n' "$ours" \
        "$(runs_of "$row" all)" "$(spread_of "$row" all s)"
      previous=$row
    fi
    engine=${engine%.*}.wall
    printf '| %s |%s%s %s | %s |\n' "$name" "$theirs" "$ratios" "$(runs_of "$row" "$engine")" "$(spread_of "$row" "$engine" s)"
  done
  printf '\n%s\n' "$(date +%F); $(describe_run)"
}
