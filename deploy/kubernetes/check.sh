# The parts `image` and `chart` of deploy/check-release. They need no registry: the images are made locally.
# shellcheck shell=bash disable=SC2016 # variables in single quotes are for other shells

IMAGE=localhost/muster-controller
# The address of the Kubernetes node, and those of the controllers' Services.
NODE_ADDRESS=10.90.0.1 ADDRESSES=(10.96.0.{100..102})

buildah() { command buildah --root "$DIR/images" --runroot "$DIR/run" --storage-driver overlay "$@"; }
chart_file() { echo "$DIST"/muster-*.tgz; }

# A minimal Debian 12 under the name that the Containerfile asks for. Like the slim image, it starts no services.
make_base_image() {
  local container
  mmdebstrap --quiet --variant=minbase --dpkgopt='path-exclude=/usr/share/man/*' \
    --customize-hook='echo "exit 101" | install /dev/stdin "$1/usr/sbin/policy-rc.d"' bookworm base.tar
  container=$(buildah from scratch)
  buildah add "$container" base.tar /
  buildah config --env PATH=/usr/sbin:/usr/bin:/sbin:/bin "$container"
  buildah commit "$container" "$(sed -n 's/^FROM //p' "$DIST/Containerfile")"
}

# Leaves image.tar for the chart, and pause.tar, the first process of each pod.
check_image() {
  need_files Containerfile
  need_files '*_amd64.deb'
  local container tag
  export BUILDAH_ISOLATION=chroot
  cover_system
  tag=$(tar -xOf "$(chart_file)" muster/Chart.yaml | sed -n 's/^appVersion: "\(.*\)"/\1/p')
  make_base_image
  buildah build --pull-never -t "$IMAGE:$tag" "$DIST"
  container=$(buildah from --pull-never "$IMAGE:$tag")
  expect slurm "$(buildah run "$container" id -un)" "the user of the image"
  expect '' "$(buildah run --user 0 "$container" ls /etc/munge)" "the munge key in the image"
  buildah run "$container" /usr/sbin/muster-controller --version
  buildah push "$IMAGE:$tag" "docker-archive:$DIR/image.tar:$IMAGE:$tag"
  buildah config --entrypoint '["sleep", "infinity"]' "$container"
  buildah commit "$container" "docker-archive:$DIR/pause.tar:localhost/pause:1"
}

# Prints each mount of cgroups, and the folder below which the pods get theirs. In version 1 that is our own cgroup, so
# that its limits hold. In version 2, a cgroup with processes cannot give controllers to its children.
cgroup_parents() {
  local mount options
  findmnt -lnt cgroup,cgroup2 -o TARGET,FS-OPTIONS | while read -r mount options; do
    echo "$mount $mount$(awk -F: -v all=",$options," '$2 && index(all, "," $2 ",") { print $3 }' /proc/self/cgroup)"
  done
}

# Mounts each of these folders in place of the whole hierarchy.
nest_cgroups() {
  local mount parent
  mkdir cgroup
  while read -r mount parent; do
    mkdir "$parent/$CHECK_CGROUP"
    mount --bind "$parent" cgroup
    umount "$mount"
    mount --move cgroup "$mount"
  done <<<"$(cgroup_parents)"
}

remove_pod_cgroups() { cgroup_parents | while read -r _ parent; do remove_cgroup "$parent/$CHECK_CGROUP"; done; }

# The kubelet wants these settings of the kernel. It gets files that have them, so that it changes nothing.
cover_kernel_settings() {
  local setting
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"run/${setting//\//.}"
    mount --bind "run/${setting//\//.}" "/proc/sys/${setting%=*}"
  done
}

start_control_plane() {
  local server=https://$NODE_ADDRESS:6443 token=$SRANDOM$SRANDOM name
  openssl genrsa -out etc/accounts.key 2048
  echo "$token,admin,admin,system:masters" >etc/tokens
  kubectl config set-cluster check --server=$server --insecure-skip-tls-verify
  kubectl config set-credentials admin --token="$token"
  kubectl config set-context check --cluster=check --user=admin
  kubectl config use-context check
  start etcd etcd --data-dir=/run/etcd
  start kube-apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=run --token-auth-file=etc/tokens \
    --service-account-{key-file,signing-key-file}=etc/accounts.key --service-account-issuer=$server \
    --service-cluster-ip-range=10.96.0.0/24 --kubelet-preferred-address-types=InternalIP --authorization-mode=RBAC
  until_true 120 "the API server" kubectl get --raw /readyz
  for name in kube-controller-manager kube-scheduler; do
    start $name $name --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0
  done
}

start_containerd() {
  echo '{"cniVersion": "0.4.0", "name": "pods", "type": "ptp",
    "ipam": {"type": "host-local", "subnet": "10.91.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}' >etc/pods.conf
  cat >etc/containerd.toml <<CONF
version = 2
root = "$DIR/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$DIR/etc"}
CONF
  start containerd containerd --config etc/containerd.toml
  until_true 60 containerd ctr version
  ctr -n k8s.io images import "$WORK/image/image.tar"
  ctr -n k8s.io images import "$WORK/image/pause.tar"
}

start_kubelet() {
  cat >etc/kubelet.yaml <<CONF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupRoot: /$CHECK_CGROUP
failCgroupV1: false
failSwapOn: false
evictionHard: {nodefs.available: 0%}
imageGCHighThresholdPercent: 100
CONF
  start kubelet kubelet --kubeconfig="$KUBECONFIG" --config=etc/kubelet.yaml --root-dir="$DIR/kubelet" \
    --node-ip=$NODE_ADDRESS
  start kube-proxy kube-proxy --kubeconfig="$KUBECONFIG" --conntrack-max-per-core=0
  until_true 120 "the node" kubectl wait --for=condition=Ready node/kube
  # The chart wants a host for each controller. The scheduler ignores that rule on a node without this label.
  kubectl label node kube kubernetes.io/hostname-
}

# add_volume NAME: an empty folder of root, like a new disk.
add_volume() {
  mkdir "$1"
  kubectl create -f - <<CONF
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 20Gi}
  local: {path: $DIR/$1}
  nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: kubernetes.io/os, operator: Exists}]]}}
CONF
}

# One node, in the network namespace of the part. It enforces the strictest standard for pods.
start_kubernetes() {
  local name
  cover_system
  cover_kernel_settings
  nest_cgroups
  mount --make-rshared /
  hostname kube
  echo "$NODE_ADDRESS kube" >>/etc/hosts
  : >/etc/resolv.conf
  ip link set lo up
  ip link add outside up type bridge
  ip address add $NODE_ADDRESS/24 dev outside
  ip route add default dev outside
  start_control_plane
  start_containerd
  start_kubelet
  for name in disk{0..2}; do add_volume "$name"; done
  kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
}

write_chart_settings() {
  local i
  for i in 0 1 2; do echo "SlurmctldHost=ctl-$i(${ADDRESSES[i]})"; done >etc/slurm.conf
  # Like a site's file, it names paths that a pod cannot write.
  printf '%s\n' ClusterName=kube SlurmUser=slurm SlurmctldLogFile=/var/log/muster/controller.log \
    SlurmctldPidFile=/run/slurmctld.pid StateSaveLocation=/var/spool/slurmctld "SlurmdSpoolDir=$DIR/spool" \
    "$(confinement)" "NodeName=kube NodeAddr=$NODE_ADDRESS" "PartitionName=all Nodes=kube Default=YES" \
    AuthType=auth/slurm AuthAltTypes=auth/munge AuthInfo=use_client_ids MaxNodeCount=8 "NodeSet=pods Feature=pod" \
    "PartitionName=pods Nodes=pods" >>etc/slurm.conf
  SETTINGS=(--set "image.repository=$IMAGE" --set mungeSecret=munge --set-file slurmConf=etc/slurm.conf
    --set "service.addresses={$(IFS=, && echo "${ADDRESSES[*]}")}" --set resources=null
    --set slurmKeySecret=key --set nodeTokenSecret=token --set "nodeSets.cpu.conf=CPUs=1 RealMemory=100 Features=pod"
    --set nodeSets.cpu.replicas=0 --set nodeSets.cpu.drainSeconds=40)
}

# The machine is also a compute node and a login host outside of Kubernetes.
install_node() {
  local file
  for file in "$DIST"/*_amd64.deb; do dpkg-deb --fsys-tarfile "$file" | tar -xC / --keep-directory-symlink; done
  sh "$ROOT/deploy/package/create-user"
  unset SLURM_CONF MUSTER_HOME
  start_munged
  mkdir /run/munge && ln -s "$DIR/run/munge.sock" /run/munge/munge.socket.2
  head -c 32 /dev/urandom | install -D -m 600 /dev/stdin /etc/slurm/slurm.key
}

# in_pod NAME COMMAND...: waits until the controller of the pod runs.
in_pod() {
  await 40 true kubectl get pod "$1" -o 'jsonpath={.status.containerStatuses[0].started}'
  kubectl exec "$1" -- "${@:2}"
}

# The commands of docs/operating/dynamic-nodes.md.
found_cluster() {
  local tokens name
  in_pod ctl-0 muster init --prepare
  kubectl delete pod ctl-0
  in_pod ctl-0 muster init | tee log/init
  mapfile -t tokens < <(sed -n 's/^ *muster join //p' log/init)
  for name in ctl-1 ctl-2; do in_pod $name muster join --no-start "${tokens[0]}"; done
  kubectl delete pod ctl-1 ctl-2
  await 30 '*3 of 3 voters*' in_pod ctl-0 muster status
  muster join --no-start "${tokens[1]}"
  start node /usr/sbin/muster-noded -D
}

pod_nodes() { sinfo -hNp pods -o '%N %T' | xargs; }
scale_nodes() { kubectl scale statefulset/ctl-cpu --replicas="$1"; }

# The user exists only outside of the pods.
as_user() { setpriv --reuid outsider --regid outsider --init-groups env -C / "$@"; }

# start_job NODE: prints the id of a job that runs until /tmp/end exists.
start_job() {
  as_user sbatch --parsable -p pods -w "$1" -o /dev/null --wrap 'srun sh -c "until [ -e /tmp/end ]; do sleep 1; done"'
}

check_compute_pods() {
  local short long
  useradd outsider
  # A node daemon runs as root.
  kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=baseline
  in_pod ctl-0 muster token create node --ttl UNLIMITED >etc/token
  kubectl create secret generic token --from-file=etc/token
  scale_nodes 2
  await 40 'ctl-cpu-0 idle ctl-cpu-1 idle' pod_nodes
  expect 'ctl-cpu-0 ctl-cpu-1' "$(as_user timeout 120 srun -p pods -N2 hostname | sort | xargs)"
  short=$(start_job ctl-cpu-0) long=$(start_job ctl-cpu-1)
  await 20 'RUNNING?RUNNING' squeue -hj "$short,$long" -o %T
  scale_nodes 0
  await 10 'ctl-cpu-0 draining ctl-cpu-1 draining' pod_nodes
  kubectl exec ctl-cpu-0 -- touch /tmp/end
  await 10 'outsider|COMPLETED' sacct -nXPo user,state -j "$short"
  # The other job takes longer than drainSeconds.
  await 40 'No resources*' kubectl get pods -l app.kubernetes.io/name=muster-node
  expect 'PENDING, ' "$(squeue -hj "$long" -o %T), $(pod_nodes)" "the job, and the nodes"
  scale_nodes 1
  await 40 'ctl-cpu-0 idle' pod_nodes
}

show_pods() {
  kubectl get events >log/events
  kubectl logs -l app.kubernetes.io/instance=ctl --all-containers --prefix --tail 5 >log/pods
  kubectl get pods
}

check_chart() {
  need_files 'muster-*.tgz'
  need helm
  export KUBECONFIG=$DIR/etc/kubeconfig HOME=$DIR
  write_chart_settings
  helm lint --strict "$(chart_file)" "${SETTINGS[@]}"
  need etcd kubectl kubelet kube-{apiserver,controller-manager,scheduler,proxy}
  [ -e "$WORK/image/pause.tar" ] || not_tried "it needs the part image first"
  start_kubernetes
  trap '[ $? -eq 0 ] || show_pods' EXIT
  install_node
  kubectl create secret generic munge --from-file=etc/munge.key
  kubectl create secret generic key --from-file=/etc/slurm/slurm.key
  helm install ctl "$(chart_file)" "${SETTINGS[@]}"
  found_cluster
  run_job 1 kube hostname
  # The pods are replaced one by one, as in an upgrade, and find their state again.
  kubectl rollout restart statefulset/ctl
  kubectl rollout status statefulset/ctl --timeout=300s
  await 10 COMPLETED sacct -nXPo state -j 1
  run_job 1 kube hostname
  in_pod ctl-0 muster doctor --no-jobs
  in_pod ctl-0 muster snapshot save /tmp/snapshot
  # The munged of the pods answers too.
  sed /^Auth/d etc/slurm.conf >run/munge.conf
  SLURM_CONF=$DIR/run/munge.conf squeue
  check_compute_pods
}
