# shellcheck shell=bash disable=SC2034,SC2154  # scripts/crash-test.sh shares variables with these files
# Rounds in which members of a replicated coordinator are killed, stopped, cut off or replaced.

another_leads() { leader_is_known && [[ $leader != "$1" ]]; }

round_kill_leader() {
  local killed
  cluster "${names[@]}"
  submit_slow
  for _ in 1 2 3 4; do
    nap_up_to_ms 1500
    wait_for 20 "a member leads" leader_is_known
    killed=$leader
    kill_member "$killed"
    nap_up_to_ms 1500
    start_member "$killed"
  done
  finish "${names[@]}"
}

round_kill_member() {
  local node victim
  cluster "${names[@]}"
  submit_slow
  for _ in 1 2 3; do
    nap_up_to_ms 1500
    pick "$coordinators"
    node=$((picked + 1))
    pick_victim
    kill_member "$node"
    kill_worker "$victim"
    start_worker "$victim"
    nap_up_to_ms 700
    start_member "$node"
  done
  finish "${names[@]}"
}

round_stop_leader() {
  local stopped
  cluster "${names[@]}"
  submit_slow
  for _ in 1 2; do
    nap_up_to_ms 1000
    wait_for 20 "a member leads" leader_is_known
    stopped=$leader
    kill -STOP "$(pid_of_member "$stopped")"
    wait_for 30 "another member leads" another_leads "$stopped"
    nap_up_to_ms 500
    kill -CONT "$(pid_of_member "$stopped")"
  done
  finish "${names[@]}"
}

round_kill_all_members() {
  local node
  cluster "${names[@]}"
  submit_slow
  for _ in 1 2; do
    nap_up_to_ms 2000
    for ((node = 1; node <= coordinators; node++)); do kill -KILL "$(pid_of_member "$node")"; done
    for ((node = 1; node <= coordinators; node++)); do
      wait_gone "$(pid_of_member "$node")" 10
      start_member "$node"
    done
  done
  finish "${names[@]}"
}

round_wipe_member() {
  local node wiped best=0 newest=0 term index
  cluster "${names[@]}"
  submit_slow
  nap_up_to_ms 1500
  pick "$coordinators"
  wiped=$((picked + 1))
  kill_member "$wiped"
  rm -rf "$work/state-$wiped"
  nap_up_to_ms 1500
  for ((node = 1; node <= coordinators; node++)); do
    ((node == wiped)) && continue
    kill -TERM "$(pid_of_member "$node")"
    wait_gone "$(pid_of_member "$node")" 10
    expect 0 "$bin/mrcoordinator" inspect --state-dir "$work/state-$node"
    read -r term index < <(sed -nE 's/^last entry +term ([0-9]+), index ([0-9]+)$/\1 \2/p' "$work/out.txt")
    if ((term * 1000000 + index > newest)); then newest=$((term * 1000000 + index)) best=$node; fi
  done
  expect 0 "$bin/mrcoordinator" export --state-dir "$work/state-$best" -o "$work/saved"
  for ((node = 1; node <= coordinators; node++)); do
    expect 0 "$bin/mrcoordinator" restore --state-dir "$work/state-$node" --node "$node" --peers "$group_peers" --from "$work/saved" --replace
  done
  # A member that ends normally removes its rendezvous file. The workers look for it at the same
  # path.
  for ((node = 1; node <= coordinators; node++)); do start_member "$node"; done
  finish "${names[@]}"
}

# SIGTERM ends the leader during a job, while one of the members that could succeed it does not
# answer.
round_hand_over() {
  local ended stopped
  cluster "${names[@]}"
  submit_slow
  for _ in 1 2 3; do
    nap_up_to_ms 1000
    wait_for 20 "a member leads" leader_is_known
    ended=$leader
    pick $((coordinators - 1))
    stopped=$(((ended + picked) % coordinators + 1))
    kill -STOP "$(pid_of_member "$stopped")"
    kill -TERM "$(pid_of_member "$ended")"
    nap_up_to_ms 1500
    kill -CONT "$(pid_of_member "$stopped")"
    wait_gone "$(pid_of_member "$ended")" 20
    start_member "$ended"
  done
  finish "${names[@]}"
}

# All members are upgraded, one at a time and in any order, while a job runs.
round_upgrade() {
  local old=$bin new=$build/test/next node
  local -a order
  [[ -z $older ]] || old=$older new=$bin
  [[ -x $old/mrcoordinator && -x $new/mrcoordinator ]] || skip 'this build has no tests, and --older is missing'
  member_program=$old/mrcoordinator cluster "${names[@]}"
  submit_slow
  pick "$coordinators"
  for ((node = 1; node <= coordinators; node++)); do order+=($(((node + picked) % coordinators + 1))); done
  for node in "${order[@]}"; do
    nap_up_to_ms 1000
    kill -TERM "$(pid_of_member "$node")"
    wait_gone "$(pid_of_member "$node")" 20
    member_program=$new/mrcoordinator start_member "$node"
    wait_for 20 "a member leads" leader_is_known
  done
  finish "${names[@]}"
}

# Four network namespaces: one for each member, and one for workers and clients, with a bridge that
# connects all of them.
round_cut_leader() {
  root_only "makes network namespaces"
  local node hub name cut files='' data=(--insecure --data-listen tcp://127.0.0.1:0)
  local -a space
  spawn hub unshare --net sleep infinity
  hub=$spawned
  for node in 1 2 3; do
    spawn "space$node" unshare --net sleep infinity
    space[node]=$spawned
    wait_for 10 "network namespaces" apart "$hub" "${space[node]}"
  done
  nsenter -t "$hub" -n sh -c 'ip link set lo up; ip link add hub type bridge; ip addr add 10.99.0.100/24 dev hub; ip link set hub up'
  for node in 1 2 3; do
    nsenter -t "$hub" -n ip link add "plug$node" type veth peer name net0 netns "${space[node]}"
    nsenter -t "$hub" -n sh -c "ip link set plug$node master hub; ip link set plug$node up"
    nsenter -t "${space[node]}" -n sh -c "ip link set lo up; ip addr add 10.99.0.$node/24 dev net0; ip link set net0 up"
  done
  group_options=(--worker-timeout 2s --auth none --insecure)
  group_peers=1=tcp://10.99.0.1:4620,2=tcp://10.99.0.2:4620,3=tcp://10.99.0.3:4620
  for node in 1 2 3; do
    files+="${files:+,}file:$work/cluster-$node.json"
    "$bin/mrcoordinator" bootstrap --state-dir "$work/state-$node" --node "$node" --peers "$group_peers" >"$work/bootstrap.txt"
    within=(nsenter -t "${space[node]}" -n --)
    member_listen=tcp://10.99.0.$node:0 start_member "$node"
  done
  within=(nsenter -t "$hub" -n --)
  export MR_COORDINATOR=$files
  wait_for 20 "a member leads" leader_is_known
  for name in "${names[@]}"; do start_worker "$name" "${data[@]}"; done
  mkdir -p "$work/gates"
  submit_slow
  for _ in 1 2; do
    nap_up_to_ms 1000
    wait_for 20 "a member leads" leader_is_known
    cut=$leader
    nsenter -t "$hub" -n ip link set "plug$cut" down
    wait_for 40 "another member leads" another_leads "$cut"
    nap_up_to_ms 1000
    nsenter -t "$hub" -n ip link set "plug$cut" up
  done
  finish "${names[@]}"
}
