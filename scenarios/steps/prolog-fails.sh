#!/bin/bash
# A node whose Prolog fails is drained (`Prolog error`); the batch job is requeued and held, srun fails.
# prolog_epilog.html "Failure handling"; slurm.conf(5) Prolog.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

touch "$RECORDS/fail.prolog.n4"
j=$(new_job alice -w n4 --wrap true)
await_reason "$j" "launch failed requeued held"
expect "PENDING 1 (launch failed requeued held)" "$(job_state "$j") $(shown job "$j" Restarts) $(squeue -h -j "$j" -o %R)"
expect "drained Prolog error" "$(sinfo -h -p debug -n n4 -o '%T %E')"
scontrol update nodename=n4 state=resume
as alice srun -w n4 true 2>err
expect_match "[1-9][0-9]*" $? srun
expect_part "Job prolog failed" "$(cat err)"
expect "drained Prolog error" "$(
  eventually 5 eval 'sinfo -h -p debug -n n4 -o %T | grep -q drained'
  sinfo -h -p debug -n n4 -o '%T %E'
)" "again"
rm -f "$RECORDS/fail.prolog.n4"
scontrol update nodename=n4 state=resume
scontrol release "$j"
scontrol update jobid="$j" starttime=now
await_end "$j"
expect COMPLETED "$(job_state "$j")" "after its repair"
