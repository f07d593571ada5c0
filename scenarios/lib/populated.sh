# A cluster that has a record of each kind, for the checks of the OpenAPI document. Sourced after rest.sh.
# shellcheck shell=bash

# Job 1 runs, with a step and GPUs. Job 2 has failed, and the others wait.
start_populated_site() {
  start_site qos AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830 "$@"
  add_qos high MaxWall=120 MaxTRESPerUser=cpu=16,gres/gpu=4 MinTRESPerJob=cpu=1 Flags=DenyOnLimit UsageFactor=1.5
  add_account physics GrpTRES=cpu=24 GrpTRESMins=cpu=9000000000 MaxJobs=20 QOS=normal,high
  manage add user alice Account=physics WCKey=project
  manage add coordinator Account=physics Names=alice
  add_reservation repair StartTime=now+7days Duration=120 Nodes=n4 Users=root Flags=MAINT
  submit alice -q high -w 'n[1-2]' --gres=gpu:1 -L matlab:2 --wrap "srun true; touch $WORK/ran; srun sleep 1000"
  submit alice -w n3 --wrap 'exit 3'
  submit alice --hold --array=1-3 --comment='a "quoted" é'
  submit alice --hold -n1 : -n2
  must scontrol update NodeName=n4 State=DRAIN Reason='bad disk'
  await_state 2 FAILED
  eventually 30 test -e ran || wrong "the step of job 1 has not run"
}

# What stands for a word in braces.
# shellcheck disable=SC2034 # the checks read it
PATH_NAMES='{"job_id": "1", "node_name": "n1", "partition_name": "main", "reservation_name": "repair", "qos": "high",
  "name": "alice", "account_name": "physics", "cluster_name": "pol", "id": "1", "version": "1"}'
