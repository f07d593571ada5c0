#!/bin/bash
# External jobs and nodes: the calls of SchedMD's slurm-bridge in their order, then sbatch, then await_release.
# slurm-bridge's documents on its scheduler and its controllers; scontrol(1): create
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MaxNodeCount=6 "NodeSet=kube Feature=kube" "PartitionName=kube Nodes=kube" PrologFlags=Alloc
ROOT=$(token root) API=/slurm/v0.0.44
external() { jq -nc "{job: {flags: [\"EXTERNAL_JOB\"], current_working_directory: \"/tmp\", $1}}"; }
# field PATH FILTER
field() { api "$ROOT" GET "$1" && got "$2"; }
is_refused() { run "${@:2}" && expect_part "$1" "$ERR" "${*:2}"; }

# The node controller adds a node, and drains it while it is cordoned.
must_api "$ROOT" GET partition/kube
line='NodeName=k1 CPUs=4 RealMemory=900 Features=kube State=External Gres=gpu:1 GresConf=name=gpu,count=1,file=/dev/null'
must_api "$ROOT" POST new/node "{\"node_conf\": \"$line\"}"
expect '["IDLE","EXTERNAL","DYNAMIC_NORM"]' "$(field node/k1 '.nodes[0].state')"
expect '[]' "$(muster config drift --json | jq -c .silent)" "the hosts that should have a daemon and do not answer"
must_api "$ROOT" POST node/k1 '{"state": ["DRAIN"], "reason": "cordoned"}'

# The scheduler submits a job for a pod, changes it while it waits, and reads its nodes.
pod='name: "pod", partition: "kube", admin_comment: ({pods: ["default/pod"]} | tojson), mcs_label: "kubernetes",
  shared: ["none"], minimum_nodes: 1, maximum_nodes: 1, tasks_per_node: 1, cpus_per_task: 1, excluded_nodes: ["n1"],
  memory_per_node: {set: true, number: 100}, tres_per_node: "gres/gpu=1"'
must_api "$ROOT" POST job/submit "$(external "$pod")"
JOB=$(got .job_id)
expect '["PENDING"]' "$(field "job/$JOB" '.jobs[0].job_state')"
must_api "$ROOT" POST "job/$JOB" "$(external "$pod, time_limit: {set: true, number: 5}" | jq '.job | .excluded_nodes = [""]')"
must_api "$ROOT" POST node/k1 '{"state": ["UNDRAIN"]}'
await_state "$JOB" RUNNING
expect '["k1","",5,"default/pod",true,false]' "$(field jobs '.jobs[0] | [.nodes, .excluded_nodes, .time_limit.number,
  (.admin_comment | fromjson.pods[0]), (.flags | contains(["EXTERNAL_JOB"])), .batch_flag]')"
expect '["k1",1]' "$(field "resources/$JOB" '.nodes[0] | [.node, .gres[0].count]')"

must scontrol reconfigure
expect "k1 allocated" "$(sinfo -ht external -p kube -o '%N %T')"
is_refused "Requested nodes are busy" scontrol delete nodename=k1
is_refused "Requested node configuration is not available" sbatch -p kube --wrap true

# The workload controller ends the job with its pod, which frees the node at once.
must_api "$ROOT" DELETE "job/$JOB"
expect '["CANCELLED"]' "$(field "job/$JOB" '.jobs[0].job_state')"
must_api "$ROOT" DELETE node/k1

# On a node with a daemon, nothing runs either.
is_refused "--wrap option not permitted with --external option" sbatch --external --wrap true
is_refused "Invalid job array specification" sbatch --external -a 1-2
is_refused "Invalid configuration for external job" sbatch --external : -n1
api alice POST job/submit "$(external 'script: "#!/bin/sh"')"
expect_error 422 2189
must as alice sbatch --parsable --external : --external
JOB=$OUT
await 10 'RUNNING?RUNNING' squeue -hj "$JOB" -o %T
must scancel "$JOB"
must as alice sbatch --parsable --external -w n1
JOB=$OUT
await_state "$JOB" RUNNING
is_refused "not supported" as alice srun --jobid "$JOB" true
is_refused "Only batch jobs" scontrol requeue "$JOB"
must as alice scancel "$JOB"
expect "external|n1" "$(sacct -nPj "$JOB" -o jobname,nodelist)" "a job without steps"

# With await_release, the GPUs stay allocated after the end.
gpus=$(external 'user_id: "alice", required_nodes: ["n1"], tasks: 2, tres_per_task: "gres/gpu=1"')
api alice POST 'job/submit?await_release' "$gpus"
expect 422 "$STATUS"
must_api "$ROOT" POST 'job/submit?await_release' "$gpus"
kept=$(got .job_id) API=/muster/v1
await_state "$kept" RUNNING
must as alice scancel "$kept"
submit alice -w n1 --gpus 1 -o /dev/null --wrap true
await_state "$JOB" PENDING
expect '[["CANCELLED","COMPLETING"],[{"name":"n1","tasks":2}]]' "$(field external-jobs '.jobs[] | [.state, .nodes]')"
expect_part "has not released n1" "$(muster why "$kept")"
api alice GET external-jobs
expect 422 "$STATUS"
api alice POST "external-job/$kept/release"
expect 422 "$STATUS"
api "$ROOT" POST "external-job/$JOB/release"
expect_error 422 2189
must_api "$ROOT" POST "external-job/$kept/release"
await_state "$JOB" COMPLETED
await_state "$kept" CANCELLED
