#!/bin/bash
# With the default SlurmdTimeout, a job with --auto-resume loses a silent node after three heartbeats. A daemon that is
# dead for longer on a living host ends nothing, and a job that has not asked keeps its silent node.
# docs/using/training.md
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
SLURMD_TIMEOUT=300
MACHINES_CONF=SlurmctldParameters=enable_expedited_requeue
confine_machines
start_machines 6 "$RETRY" "NodeName=n[1-6] $IPMI Timeout=15" || exit 1
# A node registers again when its witnesses change, and gets no job in that moment.
await_witnesses
cp "$SCENARIOS/../deploy/lib/trainer" .
: >attempts
must sbatch --parsable -N2 --auto-resume -o train.out --wrap 'srun ./trainer'
await 30 'n\[1-2\]' attempt_node 1
submit root -w n6
await_state "$JOB" RUNNING

cut_network n6
nsenter --target "$(pgrep -f 'muster-noded -D .* -N n2$' | head -n 1)" --pid kill -9 "$(cat "$DIR/machines/n2/noded.pid")"
sleep 20
expect_first_attempt_alone "while the daemon of n2 is dead"
expect allocated "$(sinfo -hn n2 -o %T | tr -d '*')"

# The first rank computes on, so a second run without proof would interleave with it.
nsenter --target "$(pgrep -f 'machines/n2 boot$' | tail -n 1)" --all setsid -f "$BIN/muster-noded" -D -f "$SLURM_CONF" -N n2 \
  >>"$DIR/log/n2.out" 2>&1
cut_network n1
await 30 'n\[2[-,][345]\]' attempt_node 2
expect "0 off" "$(interleaved_lines) $(bmc_power n1)"
expect "RUNNING on" "$(job_state "$JOB") $(bmc_power n6)" "the job that has not asked"
