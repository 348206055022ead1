# shellcheck shell=bash disable=SC2154,SC2034  # variables are shared with lib.sh and the test
# A real control plane of Kubernetes. The test sets $full to $MR_FULL.
manifests=$source_dir/packaging/kubernetes
kubernetes=$source_dir/build/tools/kubernetes

# find_kubernetes: gets the programs from conda-forge, once.
find_kubernetes() {
  [[ -n $full ]] || skip 'runs with scripts/test --full'
  export PATH=$kubernetes/bin:$PATH
  mkdir -p "${kubernetes%/*}"
  (
    flock 9  # Two tests may ask at once.
    [[ ! -e $kubernetes/complete ]] || exit 0
    command -v micromamba >/dev/null || skip 'there is no micromamba, which gets Kubernetes'
    micromamba create -y -q -p "$kubernetes" --override-channels -c conda-forge \
      kubernetes-{server,node,client}=1.34 etcd coredns || skip 'conda-forge does not provide Kubernetes'
    touch "$kubernetes/complete"
  ) 9>"$kubernetes.lock"
}

# slowly COMMAND…: for wait_for. Without a pause, kubectl would take a whole processor.
slowly() { "$@" || ! sleep 1; }

# start_control_plane: starts it on loopback, behind the prefix $within.
start_control_plane() {
  local clients peers port at=http://127.0.0.1
  clients=$(claim_port) peers=$(claim_port) port=$(claim_port)
  expect 0 "${within[@]}" openssl genrsa -out accounts.key 2048
  echo test,admin,1,system:masters >tokens.csv
  export KUBECONFIG=$work/kubeconfig
  cat >"$KUBECONFIG" <<YAML
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
users: [{name: admin, user: {token: test}}]
clusters: [{name: test, cluster: {server: "https://127.0.0.1:$port", certificate-authority: $work/certs/apiserver.crt}}]
YAML
  spawn etcd etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls "$at:$clients" --advertise-client-urls "$at:$clients" \
    --listen-peer-urls "$at:$peers" --initial-advertise-peer-urls "$at:$peers" --initial-cluster "default=$at:$peers"
  spawn apiserver kube-apiserver --etcd-servers "$at:$clients" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
    --secure-port "$port" --cert-dir certs --token-auth-file tokens.csv --endpoint-reconciler-type none \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-account-issuer https://127.0.0.1 --service-cluster-ip-range 10.96.0.0/24 \
    --disable-admission-plugins TaintNodesByCondition --kubelet-preferred-address-types InternalIP
  wait_for 60 'the API server answers' slowly kubectl get namespace default
  spawn scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false
  spawn controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --controllers deployment,replicaset,statefulset,job,resourcequota,serviceaccount,persistentvolume-binder,endpointslice,garbagecollector,disruption
}

has_quota() { [[ -n $(kubectl get quota usual -o 'jsonpath={.status.used}') ]]; }

# restrict_namespace: gives the namespace a quota and the strictest security standard.
restrict_namespace() {
  kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
  kubectl create quota usual --hard=requests.cpu=20,limits.cpu=20,requests.memory=50Gi,limits.memory=50Gi
  wait_for 30 'the quota is in force' slowly has_quota
  wait_for 30 'the namespace has its account' slowly kubectl get serviceaccount default
}

# make_keys: makes the three keys as the guide does.
make_keys() {
  expect 0 mr config keygen cluster.key
  expect 0 mr config grant cluster.key workers worker --new worker.key
  expect 0 mr config grant cluster.key jobs submit --new jobs.key
}
