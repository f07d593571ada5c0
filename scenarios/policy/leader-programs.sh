#!/bin/bash
# The leader runs a user's trigger as that user, a job waits for EpilogSlurmctld, and scontrol chooses a PowerAction.
# docs/operating/site-programs.md, docs/operating/power-saving.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmctldParameters=allow_user_triggers,max_powered_nodes=3 \
  SuspendProgram=/bin/true ResumeProgram=/bin/true SuspendTimeout=1
install -m 755 /dev/stdin record <<END
#!/bin/sh
echo "\$2 \$(id)" >$WORK/\$1
END
install -m 755 /dev/stdin epilog <<END
#!/bin/sh
until [ -e $WORK/go ]; do sleep 0.1; done
END
printf '%s\n' "EpilogSlurmctld=$WORK/epilog" "PowerAction=hard Location=slurmctld Program=\"$WORK/record off\"" >>"$SLURM_CONF"
must scontrol reconfigure

# A user's trigger.
submit alice -H -w n1 --wrap true
must as alice strigger --set --fini --jobid "$JOB" --program "$WORK/record fired"
expect_part "Access/permission denied" "$(as bob strigger --clear --jobid "$JOB" 2>&1)" "the trigger of another user"
must scontrol release "$JOB"
await 15 "$JOB $(as alice id)" cat fired

# The epilog.
expect COMPLETING "$(squeue -h -o %T)" "the job while its epilog runs"
touch go
await_state "$JOB" COMPLETED

# Power saving.
expect "scontrol_power_nodes error:Invalid power action" "$(words scontrol power down n4 Action=soft)" "an unknown action"
must scontrol power down n4 Action=hard
await 15 "n4 *" cat off
submit alice -w n4
await_reason "$JOB" MaxPoweredUpNodes
expect "scontrol_power_nodes error:Max powered up nodes reached" "$(words scontrol power up n4)" "a fourth node"
