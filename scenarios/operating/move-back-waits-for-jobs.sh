#!/bin/bash
# `muster node move-back` refuses while the host has a step, or a run whose end the cluster has not confirmed, whatever
# the state of the daemon and the controllers is. A refusal only drains the node. Otherwise it needs no controller.
# It takes a minute.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
. "$(dirname "$0")/../lib/moving.sh"
install_moving_node SlurmdTimeout=300
found_cluster
signal_daemon() { kill "-$1" "$(cat "$DIR/run/$2.pid")"; }

start_job() {
  must on_node muster node move-in "$FOR_NODES"
  rm -f "$WORK"/{began,go}
  submit root -w n1 --wrap "touch $WORK/began; until [ -e $WORK/go ]; do sleep 0.1; done"
  eventually 15 test -e "$WORK/began" || fail "job $JOB to begin" "$(job_state "$JOB")"
}

end_job() {
  touch "$WORK/go"
  await 15 '' supervisors
}

# The daemon hangs, and then it is off, beside a step that is stopped.
start_job
signal_daemon STOP n1
stays "n1 is drained in Muster, which still runs there: $JOB. Repeat"
expect slurm "$(in_muster)"
signal_daemon CONT n1
must on_node systemctl disable --now muster-noded.service
supervisors | xargs kill -STOP
stays "still runs there: $JOB. Start muster-noded"
supervisors | xargs kill -CONT

# The job has ended, and nobody has reported that.
end_job
stays "still runs there: $JOB. Start muster-noded"
must on_node systemctl enable muster-noded.service
must on_node systemctl start muster-noded.service
must on_node muster node move-back --wait
expect_slurms "after the last job"
expect COMPLETED "$(job_state "$JOB")"

# The job ends while the controller hangs.
start_job
signal_daemon STOP c1
end_job
stays "n1 has jobs whose end Muster's controllers have not confirmed: $JOB. Repeat"
signal_daemon CONT c1
await_state "$JOB" COMPLETED

# The node learns with its next heartbeat that the end is confirmed. Then the controller is not needed.
await 15 daemon on n1 muster-noded remains
must on c1 systemctl stop muster-controller.service
must on_node muster node move-back
expect_slurms "without a controller"
advice=$(grep -o 'scontrol update.*' <<<"$ERR") || fail "a command for the controllers" "$ERR"
start_controller c1
must eval "$advice"
expect slurm "$(in_muster)"
