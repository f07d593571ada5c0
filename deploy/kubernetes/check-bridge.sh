# The part `pods` of deploy/check-bridge. The node n1 of Muster is the node kube of Kubernetes. n2 has no kubelet.
# shellcheck shell=bash disable=SC2016 # variables in single quotes are for other programs

ANNOTATION=slurmjob.slinky.slurm.net

# Busybox serves as both images that start_containerd imports.
make_busybox_images() {
  local container name
  mkdir "$WORK/image"
  container=$(buildah from scratch)
  for name in sh sleep; do buildah copy "$container" /bin/busybox "/bin/$name"; done
  buildah config --entrypoint '["/bin/sleep", "86400"]' "$container"
  for name in image pause; do buildah commit "$container" "docker-archive:$WORK/image/$name.tar:localhost/$name:1"; done
}

# The GPU is a folder. `use NAME` holds it until the file NAME exists, and for three seconds after SIGTERM.
make_gpu() {
  mkdir gpu && touch gpu/log
  printf '%s\n' 'echo "+$1" >>log' 'trap "sleep 3; echo -$1 >>log; exit 143" TERM' \
    'until [ -e "$1" ]; do sleep 0.2; done' 'echo "-$1" >>log' >gpu/use
  kubectl patch node kube --subresource status -p '{"status": {"capacity": {"nvidia.com/gpu": "1"}}}'
}

start_muster() {
  local name
  ln -s "$MUSTER_BIN_DIR"/muster{,-controller,-noded} "$BIN" && link_commands
  head -c 32 /dev/urandom | install -m 600 /dev/stdin etc/jwt.key
  write_configuration 3 2 6817
  sed -i 's/^SlurmctldParameters=.*/&,muster_rest_port=6830/; s/^NodeName=.*/& Gres=gpu:1/' etc/slurm.conf
  printf '%s\n' GresTypes=gpu AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$DIR/etc/jwt.key" \
    AccountingStorageType=accounting_storage/slurmdbd AccountingStorageTRES=gres/gpu PriorityType=priority/multifactor \
    PreemptType=preempt/partition_prio PreemptMode=REQUEUE "PartitionName=urgent Nodes=n1 PriorityTier=2" >>etc/slurm.conf
  start_munged
  for name in c1 c2 c3; do start_controller $name; done
  muster init
  for name in n1 n2; do start_node $name; done
  await 30 '*3 of 3 voters*' muster status
  sacctmgr -i add qos long
  sacctmgr -i add account physics qos=normal,long
  sacctmgr -i add user daemon account=physics
}

# The bridge has only the rights of its manifest.
prepare_bridge() {
  kubectl apply -f "$ROOT/crates/bridge/rbac.yaml"
  cp "$KUBECONFIG" etc/bridge
  kubectl --kubeconfig etc/bridge config set-credentials admin --token "$(kubectl -n kube-system create token muster-bridge)"
  expect no "$(kubectl --kubeconfig etc/bridge auth can-i get secrets || true)"
  scontrol token >etc/token
  kubectl label node kube slinky.slurm.net/slurm-nodename=n1
  kubectl label namespace default pod-security.kubernetes.io/enforce-
  kubectl annotate namespace default "$ANNOTATION"/{user-id=daemon,account=physics}
}

# start_bridge [NAME]
start_bridge() {
  KUBECONFIG=etc/bridge start "${1:-bridge}" "$ROOT/crates/bridge/target/debug/muster-bridge" --token-file etc/token \
    --ca-file etc/pki/ca_cert.pem --url=https://127.0.0.{1,2,3}:6830
}

kill_bridge() { kill -9 "$(<run/bridge.pid)"; }

kill_leader() {
  local name
  await 30 '*3 of 3 voters*' muster status
  name=$(muster status --json | jq -r '.replicas[] | select(.leader).name')
  kill -9 "$(<"run/$name.pid")"
  until_true 60 "a new leader" sinfo
  start_controller "$name"
}

# pod_json NAME GPUS COMMAND [ANNOTATION=VALUE...]
pod_json() {
  jq -n --arg name "$1" --arg gpus "$2" --arg command "$3" --arg gpu "$DIR/gpu" --arg prefix $ANNOTATION/ '{
    apiVersion: "v1", kind: "Pod",
    metadata: {$name, annotations: ($ARGS.positional | map(split("=") | {($prefix + .[0]): .[1]}) | add)},
    spec: {schedulerName: "muster", restartPolicy: "Never", automountServiceAccountToken: false,
      volumes: [{name: "gpu", hostPath: {path: $gpu}}],
      containers: [{name: "work", image: "localhost/image:1", command: ["/bin/sh", "-c", $command], workingDir: "/gpu",
        volumeMounts: [{name: "gpu", mountPath: "/gpu"}],
        resources: {limits: {"nvidia.com/gpu": $gpus}, requests: {memory: "20Mi"}}}]}}' --args "${@:4}"
}

# Creates a Job with two of the pods on standard input.
create_pair() {
  jq '{apiVersion: "batch/v1", kind: "Job", metadata, spec: {parallelism: 2, completions: 2, backoffLimit: 0, template: {spec}}}' |
    kubectl create -f -
}

pod() { pod_json "$@" | kubectl create -f -; }
gpu_pod() { pod "$1" 1 "exec sh use $1" "${@:2}"; }
gpu_job() { sbatch -J "$1" -w n1 --gpus 1 -D "$DIR/gpu" -o /dev/null "${@:2}" --wrap "exec sh use $1"; }
await_holder() { await 30 "+$1" tail -n 1 gpu/log; }
await_queued() { await 30 "$2" squeue -hn "$1" -o %T; }
# await_record NAME PATTERN [FIELDS]: a second job of that name would not match.
await_record() { await 30 "$2" sacct -anXP --name "$1" -o "${3:-state}"; }
await_gone() { await 30 '' kubectl get pod "$1" --ignore-not-found; }
await_message() { await 30 "$2" kubectl get pod "$1" -o 'jsonpath={.status.conditions[0].message}'; }

check_one_gpu() {
  step "pods and batch jobs take turns through killed leaders and bridges"
  gpu_job job1; await_holder job1
  gpu_pod pod1 qos=long timelimit=30
  await_message pod1 'job * is pending: *'
  gpu_job job2
  kill_bridge; kill_leader; touch gpu/job1
  await_queued pod1 RUNNING
  start_bridge; await_holder pod1

  step "a cancelled pod keeps the GPU until it is gone"
  kill_bridge; scancel -n pod1; kill_leader
  await_queued pod1 COMPLETING
  await_queued job2 PENDING
  start_bridge; await_holder job2; await_gone pod1
  await_record pod1 'daemon|physics|long|00:30:00|*gres/gpu=1*|CANCELLED by 0' user,account,qos,timelimit,alloctres,state

  step "so does a preempted pod, and a deleted one, also with two bridges"
  start_bridge second
  gpu_pod pod2; kill_leader; touch gpu/job2; await_holder pod2
  gpu_job job3 -p urgent; await_holder job3
  await_record pod2 PREEMPTED
  gpu_pod pod3; touch gpu/job3; await_holder pod3
  touch gpu/job4; gpu_job job4
  kubectl delete pod pod3
  await_record job4 COMPLETED
  await_record pod3 'CANCELLED by 0'
  expect "$(for name in job1 pod1 job2 pod2 job3 pod3 job4; do printf '%s\n' {+,-}$name; done)" "$(<gpu/log)"
  kill "$(<run/second.pid)"
}

check_gang() {
  step "the pods of a Job start together"
  gpu_job filler -c 3; await_holder filler
  # First the quota admits only one of the two pods. Then the node has CPUs for only one.
  kubectl create quota few --hard pods=2
  pod_json gang 0 true exclusive=false cpu-per-task=3 | create_pair
  await 30 '*has not created all pods*' kubectl get pods -l job-name=gang -o yaml
  kubectl delete quota few
  await 30 'PENDING 6' squeue -hn gang -o '%T %C'
  await 30 '*is pending*' kubectl get pods -l job-name=gang -o yaml
  expect '' "$(kubectl get pods -l job-name=gang -o 'jsonpath={..nodeName}')"
  touch gpu/filler
  await 30 2 kubectl get job gang -o 'jsonpath={.status.succeeded}'
  await_record gang COMPLETED
}

check_ends() {
  step "exit codes, refusals, and pods that wait"
  pod failing 0 'exit 3' exclusive=false
  pod lost 0 true partition=nowhere
  pod as-root 0 true user-id=0
  await_record failing 'FAILED|3:0' state,exitcode
  await_message lost 'Invalid partition*'
  await_message as-root 'only a namespace may have *'
  scontrol update partition=debug state=down
  pod cancelled 0 true; pod deleted 0 true
  await_queued cancelled PENDING; await_queued deleted PENDING
  kubectl cordon kube; await 30 'n?1-2?' squeue -hn deleted -o %x
  kubectl uncordon kube; await 30 n2 squeue -hn deleted -o %x
  scancel -n cancelled; await_gone cancelled
  kubectl delete pod deleted; await_queued deleted ''
  scontrol update partition=debug state=up
}

# pair NAME COMMAND [FILTER]: a Job of two pods that share the node. FILTER of jq changes the Job.
pair() {
  pod_json "$1" 0 "$2" exclusive=false |
    jq '{apiVersion: "batch/v1", kind: "Job", metadata, spec: {parallelism: 2, completions: 2, backoffLimit: 0, template: {spec}}}' |
    jq "${3:-.}" | kubectl create -f -
}
await_running() { await 60 'Running Running' kubectl get pods -l "job-name=$1" -o 'jsonpath={.items[?(@.status.phase!="Failed")].status.phase}'; }

check_pods_that_stay() {
  local forever='trap exit TERM; sleep 900 & wait' first
  step "a pod whose job starts on a node that cannot take it gets a new job"
  kill_bridge; scontrol update partition=debug state=down; start_bridge
  pod patient 0 true; await_message patient 'job * is pending: *'
  kill_bridge; kubectl cordon kube; scontrol update partition=debug state=up; await_queued patient RUNNING
  start_bridge; await_record patient 'CANCELLED*'; kubectl uncordon kube
  await 60 Succeeded kubectl get pod patient -o 'jsonpath={.status.phase}'

  step "a preempted Job that ignores disruptions comes back, and a cancelled one fails"
  pair trainer "$forever" '.spec.podFailurePolicy.rules = [{action: "Ignore", onPodConditions: [{type: "DisruptionTarget"}]}]'
  await_running trainer
  sbatch -W -p urgent --exclusive -o /dev/null --wrap true
  await_running trainer
  scancel -n trainer
  await 30 DeadlineExceeded kubectl get job trainer -o 'jsonpath={.status.conditions[?(@.type=="Failed")].reason}'
  await_queued trainer ''

  step "the replacement of a pod takes its place in the running job"
  pair ranks "$forever" '.spec.backoffLimit = 3'; await_running ranks
  first=$(squeue -hn ranks -o %i)
  kubectl delete "$(kubectl get pods -l job-name=ranks -o name | head -n 1)"; await_running ranks
  expect "$first" "$(squeue -hn ranks -o %i)"
  kubectl delete job ranks; await_queued ranks ''

  step "what the kubelet could not start is refused"
  pod_json sliced 0 true | jq '.spec.containers[0].resources.limits["nvidia.com/mig-1g.5gb"] = "1"' | kubectl create -f -
  pod_json sharing 0 true exclusive=false | jq '.spec.containers[0].resources.limits["rdma/hca"] = "1"' | kubectl create -f -
  pod_json claiming 0 true | jq '.spec.volumes += [{name: "data", persistentVolumeClaim: {claimName: "data"}}]' | kubectl create -f -
  await_message sliced 'no node has enough nvidia.com/mig-1g.5gb'
  await_message sharing 'rdma/hca is not counted*'
  await_message claiming 'the claim data has no volume*'
  kubectl delete pod sliced sharing claiming
}

check_silent_kubelet() {
  step "a Job on two nodes keeps them while one kubelet is silent"
  kubectl create -f - <<<'{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n2"}}'
  pod_json wide 1 true | jq '.spec.tolerations = [{operator: "Exists"}]' | create_pair
  await 30 '*Completed*' kubectl get pods -l job-name=wide
  expect 'kube n2' "$(kubectl get pods -l job-name=wide --sort-by .spec.nodeName -o 'jsonpath={.items[*].spec.nodeName}')"
  scancel -n wide
  await 30 '*Terminating*' kubectl get pods -l job-name=wide
  sleep 3
  expect COMPLETING "$(squeue -hn wide -o %T)"
  kubectl delete pods -l job-name=wide --force
  await_queued wide ''
}

check_bridge() {
  DIR=$WORK/pods BIN=$WORK/pods/bin
  mkdir -p "$DIR"/{bin,etc,state,spool,log,run}
  cd "$DIR" || exit
  unset "${!SLURM_@}"
  export PATH=$BIN:$PATH SLURM_CONF=$DIR/etc/slurm.conf MUSTER_HOME=$DIR/state/home KUBECONFIG=$DIR/etc/kubeconfig HOME=$DIR
  { make_busybox_images; start_kubernetes; make_gpu; start_muster; prepare_bridge; } >log/setup 2>&1
  start_bridge
  check_one_gpu
  # Its minute passes during the next checks.
  pod overdue 0 'trap exit TERM; sleep 900 & wait' exclusive=false timelimit=1
  check_gang
  check_ends
  step "the time limit, and fair share"
  await_gone overdue
  await_record overdue TIMEOUT
  await 30 '' squeue -h
  await 30 '*daemon|[1-9]*' sshare -anPo user,rawusage
  check_pods_that_stay
  check_silent_kubelet
}
