#!/bin/bash
# A node whose Epilog fails is drained (`Epilog error`); the job's own result stands.
# prolog_epilog.html "Failure handling"; slurm.conf(5) Epilog.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

touch "$RECORDS/fail.epilog.n4"
j=$(new_job alice -w n4 --wrap true)
await_end "$j"
expect "COMPLETED 0:0" "$(job_state "$j") $(shown job "$j" ExitCode)"
eventually 10 eval 'sinfo -h -p debug -n n4 -o %T | grep -q drained'
expect "drained Epilog error" "$(sinfo -h -p debug -n n4 -o '%T %E')"
