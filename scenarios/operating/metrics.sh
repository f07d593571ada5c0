#!/bin/bash
# The leader serves Slurm's pages of metrics with the numbers of the cluster, and the other controllers serve them empty.
# https://slurm.schedmd.com/metrics.html
. "$(dirname "$0")/../lib/scenario.sh"
need curl
start_site plain MetricsType=metrics/openmetrics

# page NAME: of all controllers together, as Prometheus has it.
page() { curl -s "http://127.0.0."{1,2,3}":6817/metrics/$1"; }
# value PAGE SAMPLE
value() { page "$1" | sample=$2 awk '$1 == ENVIRON["sample"] { print $2 }'; }

submit alice -w n1 -c 3 --mem 1000 --gres gpu:1 -A physics
await_state "$JOB" RUNNING
submit bob --hold --array 1-5 -A 'a"b'
must scontrol update NodeName=n1,n2 State=DRAIN Reason=test

await 15 1 value nodes slurm_nodes_draining
while read -r name sample wanted; do await 15 "$wanted" value "$name" "$sample"; done <<'TABLE'
jobs slurm_jobs 6
jobs slurm_jobs_running 1
jobs slurm_jobs_hold 5
jobs slurm_jobs_memory_alloc 1000
jobs muster_jobs_pending{reason="JobHeldUser"} 5
jobs-users-accts slurm_user_jobs_cpus_alloc{username="alice"} 3
jobs-users-accts slurm_account_jobs_gpus_alloc{account="physics"} 1
jobs-users-accts slurm_account_jobs_pending{account="a\"b"} 5
nodes slurm_nodes_drained 1
nodes slurm_node_memory_alloc_bytes{node="n1"} 1000
nodes muster_cpus{state="allocated"} 3
nodes muster_cpus{state="down"} 5
nodes muster_cpus{state="idle"} 8
nodes muster_gpus{state="down"} 3
nodes muster_node_state{node="n1",state="draining"} 1
partitions slurm_partition_nodes_mixed{partition="debug"} 1
partitions slurm_partition_jobs_pending{partition="debug"} 5
scheduler slurm_sdiag_jobs_started 1
scheduler muster_job_wait_seconds_bucket{le="3600.0"} 1
TABLE
