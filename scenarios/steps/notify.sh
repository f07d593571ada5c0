#!/bin/bash
# scontrol notify shows a line to the user of a batch job, an salloc or an srun. Other users may not send one.
# scontrol(1) notify.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

submit alice -w n1 -o "$WORK/batch"
await_state $JOB RUNNING
must as alice scontrol notify $JOB two words
await 15 "error: two words" sed 's/^\[[0-9T:.-]*\] //' batch
for n in {1..20}; do must scontrol notify $JOB burst $n; done
await 15 20 grep -c burst batch
run as bob scontrol notify $JOB hello
expect "1 job notify failure: Invalid user id" "$RC $ERR"
for command in salloc srun; do
  as alice $command -N2 sh -c 'echo $SLURM_JOB_ID; exec sleep 300' >$command.id 2>$command.err &
  eventually 15 has_lines $command.id 1
  for word in first second; do must scontrol notify "$(head -1 $command.id)" line $word; done
  await 15 "$command: line first?$command: line second" grep line $command.err
done
