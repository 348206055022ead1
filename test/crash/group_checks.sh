# shellcheck shell=bash disable=SC2034,SC2154  # scripts/crash-test.sh shares variables with these files
# What every round with a replicated coordinator checks besides the job's output: the clients'
# history, the term, and each member's log position, memory and descriptors.

terms_min=0 terms_max=2  # growth of the term; the default allows for slow syncs
rss_max_mib=64
# A member opens connections to the others on demand, for instance to report a silent disk.
descriptors_slack=12

# ---- the state of the group ----------------------------------------------------------------------

another_leads() { leader_is_known && [[ $leader != "$1" ]]; }
# Sets $leader, and $follower and $other_follower in random order.
pick_roles() {
  wait_for 30 "a member leads" leader_is_known
  pick 2
  follower=$(((leader + picked) % 3 + 1))
  other_follower=$((6 - leader - follower))
}

# status_numbers KEY: prints the values of KEY in the status that leader_is_known fetched last.
status_numbers() { grep -oE "\"$1\": ?[0-9]+" "$work/status.json" | grep -oE '[0-9]+$'; }

# Whether all members answer, and have the entries that were committed a moment ago.
members_agree() {
  local committed
  leader_is_known || return 1
  committed=$(status_numbers commit_index)
  leader_is_known || return 1
  (($(grep -oE '"answers": ?true' "$work/status.json" | wc -l) == coordinators)) &&
    (($(status_numbers match_index | sort -n | head -1) >= committed))
}

# ---- terms ---------------------------------------------------------------------------------------

# A round calls one of these for each fault that may, or must, replace the leader. A split vote
# costs another term.
allow_election() { terms_max=$((terms_max + 4)); }
expect_election() {
  allow_election
  terms_min=$((terms_min + 1))
}

# A sync that takes 400 ms unseats a leader, and a busy machine has such syncs. With the state in
# memory, only the round's own faults can cause an election.
keep_state_in_memory() {
  local node
  terms_max=0
  for ((node = 1; node <= coordinators; node++)); do
    mount_small "$work/state-$node" "${state_size:-512m}" 2>/dev/null || terms_max=2
  done
}

check_term() {
  local terms=$(($(status_numbers term) - first_term))
  ((terms >= terms_min && terms <= terms_max)) ||
    fail "the term grew by $terms; this round expects $terms_min to $terms_max"
}

# ---- the clients' history ------------------------------------------------------------------------

start_clients() {
  echo "# round $number, $kind" >"$work/history.txt"
  # shellcheck disable=SC2016  # the inner shell expands
  spawn_told clients bash -c 'exec "$0" "$1" >>"$2"' "$build/test/history_client" "$MR_COORDINATOR" "$work/history.txt"
  clients=$spawned
  clients_progress
}

# Waits until the group has acknowledged five more changes.
clients_progress() { wait_for 60 "the clients make progress" has_changes $(($(count_changes) + 5)); }
count_changes() { grep -cE '^[0-9]+\.\.[0-9]+ (submit|swap|kill) ' "$work/history.txt" || true; }
has_changes() { (($(count_changes) >= $1)); }

check_history() {
  clients_progress
  kill -TERM "$clients"
  wait_gone "$clients" 60
  [[ -z $history ]] || cat "$work/history.txt" >>"$history"
  says '^exit 0$' "$work/clients.log"
  "$build/test/mr_check" "$work/history.txt" || fail "mr_check rejects the clients' history"
}

# ---- memory and descriptors ----------------------------------------------------------------------

check_memory() {
  local peak_mib
  peak_mib=$(awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$(pid_of_member "$1")/status")
  ((peak_mib <= rss_max_mib)) || fail "member $1 used $peak_mib MiB of memory; the bound is $rss_max_mib MiB"
}

descriptors_of() { find "/proc/$(pid_of_member "$1")/fd" -mindepth 1 -printf '%l\n' 2>/dev/null || true; }
few_descriptors() { (($(descriptors_of "$1" | wc -l) <= descriptors_max)); }

check_descriptors() {
  wait_for 20 "member $1 has at most $descriptors_max descriptors" few_descriptors "$1" && return 0
  descriptors_of "$1" | sed 's/:\[[0-9]*\]$//' | sort | uniq -c
  return 1
}

# ---- before and after a round --------------------------------------------------------------------

# Call it when the group has a leader, and before any worker connects.
observe_group() {
  local node count
  wait_for 30 "all members have caught up" members_agree
  first_term=$(status_numbers term)
  descriptors_max=0
  for ((node = 1; node <= coordinators; node++)); do
    count=$(($(descriptors_of "$node" | wc -l) + descriptors_slack))
    ((count <= descriptors_max)) || descriptors_max=$count
  done
  start_clients
}

# Stops the clients and the workers, so that the members are as idle as in observe_group.
check_group() {
  local name pid node
  check_history
  wait_for 30 "all members have caught up" members_agree
  check_term
  for name in "${names[@]}"; do
    pid=worker_$name
    [[ -z ${!pid:-} ]] || kill -TERM "${!pid}" 2>/dev/null || true
  done
  for ((node = 1; node <= coordinators; node++)); do
    check_memory "$node"
    check_descriptors "$node"
  done
}
