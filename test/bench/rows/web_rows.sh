# shellcheck shell=bash disable=SC2154  # work, runs, bin, … come from scripts/bench
# The row web_pages: what open pages of a job with 100,000 tasks cost the coordinator.
# scripts/bench sources this file.

# Prints where the coordinator with this rendezvous file has its pages.
url_in() { sed -n 's/.*"http": *"\([^"]*\)".*/\1/p' "$1" 2>/dev/null || true; }

# Starts a coordinator that has such a job, j2; sets $page and $pages, its process.
start_pages() {
  local dir=$work/pages _
  mkdir "$dir"
  "$peers/big_job" "$dir/state" 100000
  spawn pages "$bin/mrcoordinator" --listen tcp://127.0.0.1:0 --http 127.0.0.1:0 --state-dir "$dir/state" \
    --rendezvous "$dir/cluster.json"
  pages=$spawned
  for _ in {1..600}; do
    page=$(url_in "$dir/cluster.json")
    [[ -z $page ]] || ! curl -sf --max-time 1 -o "$work/answer" "$page/readyz" || return 0
    sleep 0.05
  done
  stop "web_pages: the coordinator does not start: $(tail -3 "$work/pages.log")" 1
}

# Processor time of a process, in seconds.
processor_time() {
  sed 's/^.*) //' "/proc/$1/stat" | awk -v ticks="$(getconf CLK_TCK)" '{ print ($12 + $13) / ticks }'
}

# time_page CANDIDATE PATH
time_page() {
  local answer
  answer=$(curl -sfg --max-time 20 -o "$work/answer" -w '%{time_total}' "$page/api/v1/jobs/$2") ||
    stop "web_pages: no answer to $2" 1
  sample web_pages "$1" "$answer"
}

# assign CANDIDATE: the rate of tasks while 200 pages are open. They belong to the same coordinator
# (with) or to another one (without), because the viewers need a processor, too.
assign() {
  local tasks=100000 url=$page job=j2
  [[ $size != quick ]] || tasks=10000
  http=127.0.0.1:0 start_coordinator --auth none --insecure  # the load generator does not encrypt
  [[ $1 == without ]] || url=$(url_in "$work/cluster.json") job=j1
  spawn viewers "$peers/viewers" "$url" "$job" 200 120
  generate web_pages "$1" 500 "$tasks" 0
  kill -KILL -- "-$spawned"
  stop_group "$coordinator"
  rm -rf "$work/state"
}

row_web_pages() {
  local round seconds=10 rounds=$runs pairs=$((runs * 2)) page pages began before
  local opening=6  # seconds until all pages have shown the job once
  [[ $size != quick ]] || seconds=2 opening=1 rounds=1 pairs=1
  ulimit -n "$(ulimit -Hn)"
  start_pages
  time_page first j2/tasks
  for ((round = 1; round <= rounds; ++round)); do
    say "web_pages: pages, run $round of $rounds"
    time_page tasks 'j2/tasks?limit=1000'
    spawn viewers "$peers/viewers" "$page" j2 200 $((seconds + opening))
    sleep "$opening"
    before=$(processor_time "$pages") began=${EPOCHREALTIME/./}
    sleep "$seconds"
    sample web_pages share "$(awk -v a="$before" -v b="$(processor_time "$pages")" -v us=$((${EPOCHREALTIME/./} - began)) \
      'BEGIN { printf "%.4f", (b - a) / (us / 1e6) }')"
    stop_group "$spawned"
  done
  for ((round = 1; round <= pairs; ++round)); do
    say "web_pages: tasks with viewers, run $round of $pairs"
    assign without
    assign with
  done
  stop_group "$pages"
  report_value web_pages '200 open pages: share of a core' '' share '<= 0.05'
  report_value web_pages 'page of 1,000 tasks of 100,000' s tasks '<= 0.02'
  report_value web_pages '  and the first request for the job' s first ''
  report_ratio web_pages 'no-op tasks while 200 pages are open' with.tasks without.tasks 'pages of another coordinator' '>= 0.97' tasks/s
}
