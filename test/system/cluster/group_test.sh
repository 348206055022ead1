#!/usr/bin/env bash
# Tests a replicated coordinator with three members, one of which may fail at any time.
# shellcheck disable=SC2119,SC2154  # start_coordinator has no options; start_member sets variables
# shellcheck source=test/system/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# start_gated_job [OPTION…]: starts a job with maps and reduces that stop at gates; sets $job.
start_gated_job() {
  mkdir -p gates
  for part in a b c; do printf 'one two %s\n' "$part" >"in-$part.txt"; done
  expect 0 mr run --detach "$plugins/gated.so" in-?.txt -o out -r 2 --job-dir "$work/gates" "$@"
  job=$(cat out.txt)
}
at_gate() { compgen -G "gates/$1" >/dev/null; }
right_output() { same <(sorted_parts out) <(printf 'a\t1\nb\t1\nc\t1\none\t3\ntwo\t3\n'); }
other_leader() { leader_is_known && [[ $leader != "$1" ]]; }
applied() { sed -nE 's/.*"applied_index": ?([0-9]+).*/\1/p' "$1"; }

find_in() { [[ -n $(ls "$1") ]]; }

case_job_and_status() {
  start_group 3
  start_worker w1
  printf 'to be or not to be\n' >in.txt
  expect 0 mr run "$plugins/wordcount.so" in.txt -o out -r 2
  same <(sorted_parts out) <(printf 'be\t2\nnot\t1\nor\t1\nto\t2\n')
  leader_is_known
  expect 0 mr status
  says 'members +3 of 3 answer; term [0-9]+, committed up to entry [0-9,]+' out.txt
  says " $leader ipc://.* leads" out.txt
  local node
  for node in 1 2 3; do
    # A majority has it before the job is accepted; the others fetch it.
    wait_for 10 "member $node has the plugin" find_in "state-$node/plugins"
  done
  # Every member names the leader, so the address of one member is enough.
  for node in 1 2 3; do expect 0 mr -c "file:$work/cluster-$node.json" status --json; done
  stop_cluster
}

# SIGKILL ends the leader while a map runs, and the next leader while a reduce runs. The job
# continues, and no task runs twice.
case_leader_is_killed() {
  start_group 3
  start_worker w1 --slots 2
  start_gated_job --max-attempts 1
  wait_for 20 'a map runs' at_gate 'map-*'
  leader_is_known
  local first=$leader
  kill_member "$first"
  wait_for 20 'another member leads' other_leader "$first"
  expect 0 mr status "$job"
  touch gates/open-map
  wait_for 30 'a reduce runs' at_gate 'reduce-*'
  start_member "$first"
  wait_for 20 'all three answer' all_answer
  leader_is_known
  local second=$leader
  kill_member "$second"
  wait_for 20 'another member leads' other_leader "$second"
  touch gates/open-reduce
  expect 0 mr wait "$job"
  right_output
  expect 0 mr tasks "$job"
  ! grep -qE 'failed|lost' out.txt || fail "something was lost: $(cat out.txt)"
  stop_cluster
}
all_answer() { mr status --json >status.json && [[ $(grep -oE '"answers": ?true' status.json | wc -l) == 3 ]]; }

# An attached mrsubmit shows the same job throughout the change of leader.
case_attached_client_goes_on() {
  start_group 3
  start_worker w1
  mkdir -p gates
  printf 'one two\n' >in.txt
  spawn_told client "$bin/mrsubmit" run "$plugins/gated.so" in.txt -o out -r 1 --job-dir "$work/gates"
  local client=$spawned
  wait_for 20 'the map runs' at_gate 'map-*'
  leader_is_known
  local first=$leader
  kill_member "$first"
  wait_for 20 'another member leads' other_leader "$first"
  touch gates/open-map gates/open-reduce
  wait_gone "$client" 60
  [[ $(tail -n 1 client.log) == 'exit 0' ]] || fail "the client ended with: $(tail -5 client.log)"
  same out/part-r-00000 <(printf 'one\t1\ntwo\t1\n')
  stop_cluster
}

# On SIGTERM, the leader hands over before it ends, so that the change is quick.
case_leader_hands_over() {
  start_group 3
  leader_is_known
  local first=$leader
  kill -TERM "$(pid_of_member "$first")"
  wait_gone "$(pid_of_member "$first")" 10
  wait_for 20 'another member leads' other_leader "$first"
  says 'stepped down' "member$first.log"
  stop_cluster
}

# Without a majority, no entry can be committed, and the error names the members that were asked.
case_no_majority() {
  start_group 3
  leader_is_known
  local node
  for node in 1 2 3; do [[ $node == "$leader" ]] || kill_member "$node"; done
  printf 'x\n' >in.txt
  local code=0
  "$bin/mrsubmit" --connect-timeout 3s run --detach "$plugins/wordcount.so" in.txt -o out -r 1 </dev/null >out.txt 2>err.txt || code=$?
  ((code == 3 || code == 4 || code == 7)) || fail "exit code $code: $(cat err.txt)"
  says 'has no leader: members answer' err.txt
  for node in 1 2 3; do [[ $node == "$leader" ]] || start_member "$node"; done
  wait_for 20 'there is a leader again' leader_is_known
  stop_cluster
}

# The commands for operators.
case_operator_commands() {
  start_group 3
  start_worker w1
  printf 'to be\n' >in.txt
  expect 0 mr run "$plugins/wordcount.so" in.txt -o out -r 1
  leader_is_known
  # The directory of a running member is in use.
  expect 6 "$bin/mrcoordinator" inspect --state-dir "state-$leader"
  says 'stop the running coordinator first'
  expect 6 "$bin/mrcoordinator" bootstrap --state-dir "state-$leader" --node "$leader" --peers "$group_peers"
  local wiped=$((leader % 3 + 1))
  kill_member "$wiped"
  rm -rf "state-$wiped"
  # A member with an empty directory does not start, and explains the recovery procedure.
  expect 6 "$bin/mrcoordinator" --listen tcp://127.0.0.1:0 --http off --state-dir "state-$wiped" --node "$wiped" --peers "$group_peers"
  says "has no state of member $wiped.*mrcoordinator export.*restore"
  # If a member is created again under its old number, it stops: the others know which entries it
  # had acknowledged, and do not accept it.
  expect 0 "$bin/mrcoordinator" bootstrap --state-dir "state-$wiped" --node "$wiped" --peers "$group_peers"
  spawn_told again "$bin/mrcoordinator" --listen tcp://127.0.0.1:0 --http off --state-dir "state-$wiped" --node "$wiped" --peers "$group_peers"
  wait_gone "$spawned" 20
  [[ $(tail -n 1 again.log) == 'exit 6' ]] || fail "$(cat again.log)"
  says 'acknowledged log entry [0-9]+, but its log ends at 1: its disk lost data' again.log
  # The recovery procedure.
  local node best=0 index newest=0
  kill -TERM "${worker_w1:?}"
  wait_gone "$worker_w1" 10
  for node in 1 2 3; do
    [[ $node == "$wiped" ]] && continue
    kill -TERM "$(pid_of_member "$node")"
    wait_gone "$(pid_of_member "$node")" 10
  done
  for node in 1 2 3; do
    [[ $node == "$wiped" ]] && continue
    expect 0 "$bin/mrcoordinator" inspect --state-dir "state-$node"
    says "^members +1=ipc" out.txt
    says '^jobs +0 active, 1 ended' out.txt
    index=$(sed -nE 's/^last entry +term ([0-9]+), index ([0-9]+)/\1 \2/p' out.txt)
    index=$((${index% *} * 1000000 + ${index#* }))
    if ((index > newest)); then newest=$index best=$node; fi
  done
  expect 0 "$bin/mrcoordinator" export --state-dir "state-$best" -o saved
  for node in 1 2 3; do
    expect 0 "$bin/mrcoordinator" restore --state-dir "state-$node" --node "$node" --peers "$group_peers" --from saved --replace
  done
  expect 6 "$bin/mrcoordinator" restore --state-dir state-1 --node 1 --peers "$group_peers" --from saved
  says 'already belongs to a coordinator; --replace'
  expect 2 "$bin/mrcoordinator" restore --state-dir state-x --node 1 --peers "$group_peers" --from in.txt
  says "was not written by 'mrcoordinator export'"
  for node in 1 2 3; do start_member "$node"; done
  wait_for 20 'the new group has a leader' leader_is_known
  expect 0 mr ls
  says '^j1 .*succeeded' out.txt
  start_worker w2
  expect 0 mr run "$plugins/wordcount.so" in.txt -o out2 -r 1
  same out/part-r-00000 out2/part-r-00000
  wait_for 20 'the plugin is with every member again' bash -c "[[ \$(ls state-?/plugins | grep -cE '^[0-9a-f]{64}\$') == 3 ]]"
  stop_cluster
}

# A single coordinator becomes a group and keeps its jobs.
case_from_one_to_three() {
  start_coordinator
  start_worker w1
  printf 'to be\n' >in.txt
  expect 0 mr run "$plugins/wordcount.so" in.txt -o out -r 1
  stop_cluster
  unset MR_COORDINATOR
  local node
  expect 0 "$bin/mrcoordinator" export --state-dir state -o saved
  group_peers="1=ipc://$(peer_address 1),2=ipc://$(peer_address 2),3=ipc://$(peer_address 3)"
  group_options=()
  expect 0 "$bin/mrcoordinator" restore --state-dir state --node 1 --peers "$group_peers" --from saved --replace
  mv state state-1
  for node in 2 3; do
    expect 0 "$bin/mrcoordinator" restore --state-dir "state-$node" --node "$node" --peers "$group_peers" --from saved
  done
  for node in 1 2 3; do start_member "$node"; done
  export MR_COORDINATOR="file:$work/cluster-1.json,file:$work/cluster-2.json,file:$work/cluster-3.json"
  wait_for 20 'a member leads' leader_is_known
  expect 0 mr ls
  says '^j1 .*succeeded' out.txt
  wait_for 20 'the plugin goes to the new members' bash -c "[[ \$(ls state-?/plugins | grep -cE '^[0-9a-f]{64}\$') == 3 ]]"
  stop_cluster
}

case_wrong_options() {
  local peers=1=tcp://127.0.0.1:4621,2=tcp://127.0.0.1:4622,3=tcp://127.0.0.1:4623
  expect 2 "$bin/mrcoordinator" --node 1 --state-dir s
  says '\-\-node 1 needs --peers'
  expect 2 "$bin/mrcoordinator" --peers "$peers" --state-dir s
  says '\-\-node 0 is not in --peers'
  expect 2 "$bin/mrcoordinator" --peers "$peers" --node 1
  says '\-\-peers needs --state-dir'
  expect 2 "$bin/mrcoordinator" --peers "$peers" --node 1 --state-dir s --dev
  says '\-\-dev cannot be combined with --peers'
  expect 2 "$bin/mrcoordinator" --peers 1=tcp://a:1 --node 1 --state-dir s
  says 'a group has 3'
  expect 2 "$bin/mrcoordinator" --peers "${peers/127.0.0.1:4621/0.0.0.0:4621}" --node 1 --state-dir s
  says '\-\-peers on other machines needs --key-file'
  expect 2 "$bin/mrcoordinator" --peers "$peers" --node 1 --state-dir s --auth none
  says '\-\-insecure'
  expect 2 "$bin/mrcoordinator" bootstrap --state-dir s --peers "$peers"
  says '\-\-node'
  expect 2 "$bin/mrcoordinator" bootstrap --state-dir s --peers "$peers" --node 9
  says '\-\-node 9 is not in --peers'
  expect 0 env MR_KEY_FILE=cluster.key "$bin/mrcoordinator" bootstrap --state-dir keyed --peers "$peers" --node 1 --cluster blue
  says 'start it with: .* --cluster blue --key-file cluster.key$' out.txt
  expect 6 "$bin/mrcoordinator" inspect --state-dir nothing
  says "there is no coordinator state in .*/nothing"
  expect 6 "$bin/mrcoordinator" export --state-dir nothing -o file
  [[ ! -e nothing && ! -e file ]] || fail 'a look at nothing leaves something behind'
  expect 0 "$bin/mrcoordinator" restore --help
  says 'with the same file and' out.txt
}

# With encryption, members, workers and clients use the keys of the cluster to reach the members.
case_with_keys() {
  expect 0 mr config keygen cluster.key
  export MR_KEY_FILE=$work/cluster.key
  start_group 3 --auth curve
  start_worker w1
  printf 'to be\n' >in.txt
  expect 0 mr run "$plugins/wordcount.so" in.txt -o out -r 1
  leader_is_known
  local first=$leader
  kill_member "$first"
  wait_for 20 'another member leads' other_leader "$first"
  expect 0 mr run "$plugins/wordcount.so" in.txt -o out2 -r 1
  ! grep -q 'refused a connection' ./*.log || fail 'a connection inside the cluster was refused'
  unset MR_KEY_FILE
  stop_cluster
}

# The group takes in a job with many inputs, which lasts longer than an election timeout.
case_large_submission() {
  start_group 3
  local figures
  figures=$("$build_dir/test/big_submission" "$MR_COORDINATOR" 1000000)
  echo "seconds, milliseconds of status and heartbeats (99 %, longest), new terms: $figures"
  [[ $figures == *' 0' ]] || fail 'the group has elected another leader'
  expect 0 mr ls
  says '^j1 ' out.txt
  # The next leader has the list, and it comes back in pages.
  leader_is_known
  local first=$leader
  kill_member "$first"
  wait_for 20 'another member leads' other_leader "$first"
  expect 0 mr describe j1
  says 'input +1,000,000 files' out.txt
  stop_cluster
}

# The names take more than one message between members, or from a client, may have.
case_many_files_with_long_names() {
  expect 0 mr config keygen cluster.key
  export MR_KEY_FILE=$work/cluster.key
  start_group 3 --auth curve
  start_worker w1
  leader_is_known
  local first=$leader
  make_long_names
  expect 0 mr run "$plugins/wordcount.so" "$long_names" -o out -r 1
  same <(sorted_parts out) <(printf 'word\t3000\n')
  # The others have the job, too.
  kill_member "$first"
  wait_for 20 'another member leads' other_leader "$first"
  expect 0 mr ls
  says '^j1 .*succeeded' out.txt
  unset MR_KEY_FILE
  stop_cluster
}

# pose_as_member_2 KEY-FILE: from now on, someone with this key says that member 2 leads in a far
# term. Sets $spawned.
pose_as_member_2() {
  spawn poser "$build_dir/test/pose_as_member" "$group_peers" 2 "$1" "$(cat state-2/coord/disk)" 9000000000000000
}

# Neither a user's key nor a far term makes the group follow anyone.
case_nobody_poses_as_a_member() {
  expect 0 mr config keygen cluster.key
  expect 0 mr config grant cluster.key alice submit --new alice.key
  export MR_KEY_FILE=$work/cluster.key
  start_group 3 --auth curve
  pose_as_member_2 alice.key
  wait_for 10 'member 1 refuses the key' grep -q 'refused a connection' member1.log
  ! grep -q 'refused a message' ./*.log || fail 'a user speaks as a member'
  kill -KILL "$spawned"
  pose_as_member_2 cluster.key
  wait_for 10 'member 1 refuses the term' grep -q 'refused a message of member 2 from term 9000000000000000' member1.log
  expect 0 mr status
  ! grep -qE '9,?000,?000' out.txt || fail "the group follows: $(cat out.txt)"
  kill -KILL "$spawned"
  unset MR_KEY_FILE
  stop_cluster
}

run_cases
