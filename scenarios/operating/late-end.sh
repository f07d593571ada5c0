#!/bin/bash
# A job that ends while no controller answers ends, and is charged, by the time of its node.
# docs/reference/guarantees.md: P5
. "$(dirname "$0")/../lib/scenario.sh"
start_site policy PriorityDecayHalfLife=0 PriorityUsageResetPeriod=NONE
add_account physics
add_user alice physics

submit alice --wrap "touch $WORK/began; until [ -e $WORK/end ]; do sleep 0.1; done; date +%s >$WORK/ended"
await_state "$JOB" RUNNING
eventually 15 test -e began || wrong "the script has not started"
for name in "${CONTROLLERS[@]}"; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
for name in "${CONTROLLERS[@]}"; do until_true 60 "the end of $name" is_gone "$name" || exit 1; done
touch end
await 15 '?*' eval 'cat ended 2>/dev/null'
# The outage is the subject.
sleep 8
for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done

await_state "$JOB" COMPLETED 30
expect_near "$(cat ended)" "$(SLURM_TIME_FORMAT=%s sacct -nPX -j "$JOB" -o end)" 3 "the end"
expect_near "$(sacct -nPX -j "$JOB" -o elapsedraw)" "$(share physics alice rawusage)" 1 "the usage"
