# shellcheck shell=bash disable=SC2034,SC2154  # shares variables with lib.sh
# Host names for tests, served by test/crash/fake_names.cc instead of a name server.

# From here on, all programs resolve names that end in .test as set_name says.
use_fake_names() {
  mkdir -p "$work/names"
  within+=(env LD_PRELOAD="$build_dir/test/libfake_names.so" FAKE_NAMES="$work/names")
}

# set_name HOST DELAY_MS [ADDRESS]: without an address, lookups fail after the delay.
set_name() {
  echo "$2 ${3:-}" >"$work/new-name"
  mv "$work/new-name" "$work/names/$1"
}

# Sets ports[1] to ports[3] to free ports, for members whose addresses must be known in advance.
choose_ports() { ports=(none "$(claim_port)" "$(claim_port)" "$(claim_port)"); }

# bootstrap_named_group: prepares members with the names m1.test to m3.test, for start_member.
bootstrap_named_group() {
  local node
  choose_ports
  mr --quiet config keygen "$work/cluster.key" >/dev/null
  export MR_KEY_FILE=$work/cluster.key
  group_peers=1=tcp://m1.test:${ports[1]},2=tcp://m2.test:${ports[2]},3=tcp://m3.test:${ports[3]}
  for node in 1 2 3; do
    "$bin/mrcoordinator" bootstrap --state-dir "$work/state-$node" --node "$node" --peers "$group_peers" >"$work/bootstrap.txt"
  done
  export MR_COORDINATOR=file:$work/cluster-1.json,file:$work/cluster-2.json,file:$work/cluster-3.json
}
