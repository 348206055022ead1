# shellcheck shell=bash disable=SC2034,SC2154  # scripts/crash-test.sh shares variables with these files
# Rounds in which no member is killed, but its load, disk, links or clock work against it.

# Waits for several election timeouts. What such a round shows is that nothing happens meanwhile.
outlast_elections() {
  sleep 2
  clients_progress
}

# ---- load ----------------------------------------------------------------------------------------

round_big_submission() {
  local rss_max_mib=600
  keep_state_in_memory
  cluster "${names[@]}"
  submit_slow
  expect 0 "$build/test/big_submission" "$MR_COORDINATOR" 400000
  expect 0 mr ls --limit 1000
  # Its inputs do not exist, so it fails by itself, unless this comes first.
  mr kill "$(awk '/ large / { print $1 }' "$work/out.txt")" >/dev/null
  jobs=2 finish "${names[@]}"
}

# Prints the CPU time that these members have used, in clock ticks.
cpu_ticks_of() {
  local node
  for node in "$@"; do cat "/proc/$(pid_of_member "$node")/stat"; done | awk '{ sum += $14 + $15 } END { print sum }'
}
# Kills the leader and restarts it. Sets $ticks to the CPU time of the others until one of them serves.
measure_fail_over() {
  local killed before
  wait_for 30 "all members have caught up" members_agree
  pick_roles
  killed=$leader
  before=$(cpu_ticks_of "$follower" "$other_follower")
  kill_member "$killed"
  expect_election
  wait_for 30 "another member leads" another_leads "$killed"
  ticks=$(($(cpu_ticks_of "$follower" "$other_follower") - before))
  start_member "$killed"
}

round_long_history() {
  local ended=4 index name ticks
  [[ -z $full ]] || ended=30
  # No job ends before the workers start, so at the peak none is packed.
  local rss_max_mib=$((150 * ended))
  cluster
  head -c 100000 /dev/zero | tr '\0' '\n' >lines.txt
  for ((index = 0; index < ended; index++)); do
    expect 0 mr run --detach "$slow" lines.txt -o "ended-$index" --split-size 1 -r 1
    expect 0 mr kill "$(cat "$work/out.txt")"
  done
  for name in "${names[@]}"; do start_worker "$name"; done
  wait_for 30 "the killed jobs end" test ! -e "ended-$((ended - 1))"
  submit_slow
  measure_fail_over
  ((ticks <= 50)) || fail "the fail-over took $((ticks * 10)) ms of CPU time; ended jobs should cost none"
  jobs=$((ended + 1)) finish "${names[@]}"
}

# make_nils N: one well-formed frame with N MessagePack arrays of a million nils each.
make_nils() {
  {
    ready
    bytes "\\x01\\x00\\x02$(printf %016x $((3 + $1 * 1000005)) | sed 's/../\\x&/g')"
    bytes "\\xdc\\x00\\x$(printf %02x "$1")"
    for _ in $(seq "$1"); do
      bytes '\xdd\x00\x0f\x42\x40'
      times 1000000 '\300'
    done
  } >"hostile/zmtp/nils-$1"
}

round_junk() {
  local node port file peer_scheme=tcp senders=()
  member_options+=(--auth none --insecure)  # or the junk would not reach the decoders
  make_hostile
  make_nils 3   # reaches the decoder
  make_nils 60  # exceeds the limit for a message
  keep_state_in_memory
  cluster "${names[@]}"
  submit_slow
  for ((node = 1; node <= coordinators; node++)); do
    for port in "$(sed -n 's,.*"control": *"tcp://\([0-9.:]*\).*,\1,p' "cluster-$node.json")" "$(peer_address "$node")"; do
      for file in hostile/*/*; do
        say "$port" "$file" &
        senders+=($!)
      done
    done
  done
  wait "${senders[@]}"
  for ((node = 1; node <= coordinators; node++)); do
    says 'refused a request' "member$node.log"
    says "a message to member $node was dropped" "member$node.log"
  done
  finish "${names[@]}"
}

# ---- disks ---------------------------------------------------------------------------------------

with_slow_disk() { within+=(env LD_PRELOAD="$build/test/libslow_disk.so" SLOW_DISK="$work/hang-$1"); }

round_hung_disk() {
  local before_member=with_slow_disk hung
  keep_state_in_memory
  cluster "${names[@]}"
  submit_slow

  pick_roles
  touch "$work/hang-$follower"
  wait_for 30 "member $follower reports its disk" grep -q 'has not answered' "$work/member$follower.log"
  clients_progress
  rm "$work/hang-$follower"
  wait_for 30 "all members have caught up" members_agree
  check_term

  hung=$leader
  touch "$work/hang-$hung"
  wait_for 30 "another member leads" another_leads "$hung"
  expect_election
  clients_progress
  rm "$work/hang-$hung"
  finish "${names[@]}"
}

# The member ends with an error instead of acknowledging what it cannot store. With space, it
# rejoins.
round_full_disk_at_a_member() {
  root_only "mounts a file system"
  local full state_size=32m padding=() padded=0
  keep_state_in_memory
  cluster "${names[@]}"
  submit_slow
  nap_up_to_ms 1000
  pick_roles
  full=$leader
  cat /dev/zero >"$work/state-$full/filler" 2>/dev/null || true
  # The log reserves a segment of 4 MiB in advance. Jobs with a large environment use it up.
  for _ in {1..8}; do padding+=(--env "PAD${#padding[@]}=$(head -c 75000 /dev/urandom | base64 -w 0)"); done
  echo word >"$work/in.txt"
  while alive "$(pid_of_member "$full")"; do
    ((++padded <= 20)) || fail "member $full keeps accepting jobs with a full disk"
    expect 0 mr run --detach "$slow" "$work/in.txt" -o "$work/padded-$padded" -r 1 "${padding[@]}"
  done
  says 'No space left' "$work/member$full.log"
  expect_election
  clients_progress
  rm "$work/state-$full/filler"
  start_member "$full"
  jobs=$((1 + padded)) finish "${names[@]}"
}

# ---- links ---------------------------------------------------------------------------------------

# Starts a cluster with a proxy for each direction between two members. All members need the same
# --peers, so the addresses are relative to each member's working directory. There, its own address
# is its socket, and the other addresses are proxies.
cluster_with_proxies() {
  local from to peer_dir=/proc/self/cwd before_member=in_links_directory
  for from in 1 2 3; do
    mkdir "$work/links-$from"
    for to in 1 2 3; do
      ((from != to)) || continue
      spawn proxy "$build/test/link_proxy" "$work/links-$from/peer-$to.sock" "$work/links-$to/peer-$to.sock" "$work/rate-$from-$to"
    done
  done
  keep_state_in_memory
  cluster "${names[@]}"
}
in_links_directory() { within+=(env -C "$work/links-$1"); }

# limit_link FROM TO BYTES_PER_SECOND: 0 cuts the link.
limit_link() {
  echo "$3" >"$work/new-rate"
  mv "$work/new-rate" "$work/rate-$1-$2"
}
repair_links() {
  rm "$work"/rate-?-?
  wait_for 30 "all members have caught up" members_agree
}

round_slow_link() {
  local begun rate=1300000
  # The padded plugin travels in four parts, each slower than an election timeout.
  cat "$slow" <(head -c $((4000000 - $(stat -c %s "$slow"))) /dev/urandom) >"$work/slow.so"
  cluster_with_proxies
  pick_roles
  limit_link "$leader" "$follower" "$rate"
  limit_link "$leader" "$other_follower" $((rate / 4))
  begun=$SECONDS
  MR_CONNECT_TIMEOUT=20s slow=$work/slow.so submit_slow
  ((SECONDS - begun >= 3)) || fail "the plugin did not cross the slow links"
  clients_progress
  repair_links
  finish "${names[@]}"
}

round_one_way_cut() {
  local cut
  cluster_with_proxies
  submit_slow

  # A follower that hears no leader must not unseat it.
  pick_roles
  limit_link "$leader" "$follower" 0
  outlast_elections
  repair_links
  check_term

  # A leader that hears no follower must step down, although they still hear its heartbeats.
  pick_roles
  cut=$leader
  limit_link "$follower" "$cut" 0
  limit_link "$other_follower" "$cut" 0
  replace_cut_leader "$cut"

  pick_roles
  cut=$leader
  limit_link "$cut" "$follower" 0
  limit_link "$cut" "$other_follower" 0
  replace_cut_leader "$cut"
  finish "${names[@]}"
}
replace_cut_leader() {
  wait_for 30 "another member leads" another_leads "$1"
  expect_election
  clients_progress
  repair_links
}

# The name of a dead machine often stops resolving, and the name server may be slow to say so.
round_slow_names() {
  local node name killed
  use_fake_names
  for node in 1 2 3; do set_name "m$node.test" 200 127.0.0.1; done
  bootstrap_named_group
  unset MR_KEY_FILE  # history_client has no keys
  group_options=(--worker-timeout 2s --auth none --insecure "${member_options[@]}")
  for node in 1 2 3; do start_member "$node" --advertise "m$node.test"; done
  observe_group
  for name in "${names[@]}"; do start_worker "$name"; done
  submit_slow
  pick_roles
  killed=$leader
  set_name "m$killed.test" 60000
  kill_member "$killed"
  expect_election
  wait_for 20 "another member leads" another_leads "$killed"
  clients_progress
  # The others still know its last address.
  rm "$work/cluster-$killed.json"
  start_member "$killed"
  finish "${names[@]}"
}

# ---- clocks --------------------------------------------------------------------------------------

# Only the time of day changes, as when an operator or NTP sets the clock.
with_own_clock() {
  step_clock "$1" +0
  within+=(env LD_PRELOAD="$libfaketime" FAKETIME_TIMESTAMP_FILE="$work/clock-$1" FAKETIME_NO_CACHE=1
    FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1)
}
# step_clock NODE SECONDS: sets the member's offset from the real time, with a sign.
step_clock() {
  echo "$2" >"$work/new-clock"
  mv "$work/new-clock" "$work/clock-$1"
}
# The clients keep submitting, so the newest job shows the leader's time.
leader_clock_is_off_by() {
  local submitted error
  submitted=$(mr ls --limit 1 --json | sed -nE 's/.*"submitted_at": ?"([^"]*)".*/\1/p')
  error=$(($(date -d "$submitted" +%s) - EPOCHSECONDS - $1))
  ((error > -60 && error < 60))
}

round_clock_step() {
  command -v faketime >/dev/null || skip 'faketime is not installed'
  local before_member=with_own_clock libfaketime offset
  libfaketime=$(faketime -m -f +0 printenv LD_PRELOAD)
  keep_state_in_memory
  cluster "${names[@]}"
  submit_slow
  pick_roles
  for offset in 7200 -7200; do
    step_clock "$leader" "$(printf %+d "$offset")"
    step_clock "$follower" "$(printf %+d $((-offset)))"
    wait_for 20 "the leader's clock is off by $offset s" leader_clock_is_off_by "$offset"
    clients_progress
  done
  finish "${names[@]}"
}
