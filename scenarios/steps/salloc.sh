#!/bin/bash
# salloc tells what it does on stderr, runs the command here, ends with its exit code and gives the job back; --no-shell
# keeps it.
# salloc(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

# On a busy machine, salloc may also say that its job waits.
n() { sed -E '/Pending job|queued and waiting|has been allocated/d; s/allocation [0-9]+/allocation N/' "$1" | tr '\n' '~'; }
as alice salloc -n1 -w n1 bash -c 'exit 5' 2>err
expect 5 $? "exit code"
expect "salloc: Granted job allocation N~salloc: Nodes n1 are ready for job~salloc: Relinquishing job allocation N~" "$(n err | sed 's,salloc: Job allocation N has been revoked.~,,; s,salloc: Waiting for resource configuration~,,')" "(it tells of waiting for the node only if it waits)"
as alice salloc -n1 /nonexist 2>err
expect 1 $?
expect_part 'Unable to find command "/nonexist"' "$(cat err)"
run salloc -D /nonexist true
expect 1 "$RC" "the exit code without a directory"
expect_part 'chdir(/nonexist): No such file or directory' "$ERR"
eventually 15 is_idle
as alice salloc --no-shell -n1 2>err
expect 0 $? --no-shell
j=$(sed -n 's/.*Granted job allocation //p' err)
expect "no-shell R" "$(squeue -h -j "$j" -o '%j %t')"
expect "n1" "$(as alice srun -Q --jobid="$j" printenv SLURMD_NODENAME)" "srun --jobid"
scancel "$j"
eventually 15 is_idle
k=$(new_job alice -N4 --exclusive --wrap 'sleep 60')
await_state "$k" RUNNING
as alice salloc -I1 -n1 true 2>err
expect 1 $? "-I1 on a full cluster"
expect_part "salloc: error: Unable to allocate resources: Requested nodes are busy" "$(cat err)"
