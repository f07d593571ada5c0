#!/bin/bash
# A silent cluster is named, and stops nothing in the other. A job exists once, also if leaders die while it is submitted.
# docs/operating/several-clusters.md
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clusters.sh"
unset SCENARIO_KILL_LEADER
set_local_time 11 59 0
start_clusters
add_account both
add_user alice both

# pol is full, so beta gets each job while it has a leader.
submit alice -N4 --exclusive -J full
await_state "$JOB" RUNNING
for number in {1..24}; do batch alice -M all -H -J "once$number" || echo "$number failed"; done >submitted 2>errors &
submitting=$!
for count in 4 12; do
  eventually 30 has_lines submitted "$count" || fail "$count jobs" "$(cat submitted errors)"
  kill_leader
done
wait $submitting
expect "$(sed 's/\(.*\);\(.*\)/\2 \1/' submitted | sort)" "$(squeue -M all -h -t PD -O 'cluster: ,jobid:' | sort)" "$(<errors)"
expect 24 "$(squeue -M all -h -t PD -o %j | sort -u | wc -l)"

# beta goes silent between the choice and the submit. Its filter stops it there, and the job then goes nowhere else.
cat >"$DIR/beta/job_submit.lua" <<LUA
function slurm_job_submit(job)
  if job.name == "late" then os.execute("cd $RECORDS; mkdir asked || { mkdir sent && cat $DIR/run/d?.pid | xargs kill -STOP; }") end
  return slurm.SUCCESS
end
function slurm_job_modify() return slurm.SUCCESS end
LUA
echo JobSubmitPlugins=lua >>"$BETA_CONF"
must beta scontrol reconfigure
batch alice -M all -H -J late >late.out 2>&1 &
late=$!
await 30 '*T (stopped)*' cat "/proc/$(<"$DIR/run/d1.pid")/status"

# Each of these waits for one time-out.
export MUSTER_CLUSTER_TIMEOUT=20
waits=()
beside() {
  { "${@:2}" >"$1.out" 2>"$1.err"; echo $? >"$1.code"; } &
  waits+=($!)
}
beside squeue squeue -M all -h -o %j
beside sbatch batch alice -M all -H -J next
beside alone batch alice -M beta
beside change sacctmgr -i add account new
beside list sacctmgr -nP list cluster format=cluster
beside clusters muster cluster list
wait "${waits[@]}"
expect "1 full" "$(<squeue.code) $(grep -v next squeue.out)"
expect_part "'beta' can't be reached now" "$(<squeue.err)"
expect_match "0 [0-9]+;pol" "$(<sbatch.code) $(<sbatch.out)"
expect_part "Problem with submit to cluster beta" "$(<sbatch.err)"
expect "1 " "$(<alone.code) $(<alone.out)"
expect_match "1 .*Nothing was changed, because this needs cluster beta.*" "$(<change.code) $(<change.err)"
expect "1 pol" "$(<list.code) $(<list.out)"
expect_match "1 .*beta +does not answer .*pol +answers .*" "$(<clusters.code) $(<clusters.out)"
expect "" "$(squeue -h -n late)$(sacctmgr -n list assoc cluster=pol account=new)"

signal_beta KILL
for name in d1 d2 d3; do
  until_true 60 "the end of $name" is_gone $name || exit 1
  start_beta_controller $name
done
export MUSTER_CLUSTER_TIMEOUT=60
wait $late
expect "beta" "$(squeue -M all -h -n late -O cluster:)" "$(<late.out)"
must sacctmgr -i add account new

# The hour has ended meanwhile, and a report has the rows of each cluster.
report() { words sreport -nP "$@" cluster utilization start=11:00 end=12:00 format=cluster; }
await 70 "beta pol" report -a
expect "beta pol " "$(report -M beta) $(report) $(report -M all)"
