#!/bin/bash
# strigger --set --jobid --fini runs a program when the job ends; --get lists it and --clear removes it. Only SlurmUser
# may set one.
# strigger(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

need strigger
u=$(conf SlurmUser | sed 's/(.*//')
printf '#!/bin/sh\necho "$(id -un) $*" >>%s/fired\n' "$WORK" >p
chmod 755 p
j=$(new_job alice --wrap 'until [ -e '"$WORK"'/go ]; do sleep 0.2; done')
await_state "$j" RUNNING
as "$u" strigger --set --jobid="$j" --fini --program="$WORK/p"
expect 0 $? "--set"
expect "slurm_set_trigger: Access/permission denied" "$(as alice strigger --set --jobid="$j" --fini --program="$WORK/p" 2>&1)" "by a user"
expect "job $j fini 0 $u $WORK/p" "$(as "$u" strigger --get --jobid="$j" | awk 'END { print $2, $3, $4, $5, $6, $NF }')" "--get"
touch go
await_end "$j"
eventually 30 [ -s fired ] || fail "the program to run" "nothing"
expect_match "$u( $j)?" "$(head -1 fired | sed 's/ *$//')"
k=$(new_job alice --wrap 'sleep 60')
await_state "$k" RUNNING
as "$u" strigger --set --jobid="$k" --fini --program="$WORK/p"
i=$(as "$u" strigger --get --jobid="$k" | awk 'END { print $1 }')
as "$u" strigger --clear --id="$i"
expect "" "$(as "$u" strigger --get --jobid="$k" | awk 'NR > 1')" "--clear"
must as "$u" strigger --set --primary_slurmdbd_failure --program="$WORK/p" --flags=PERM
