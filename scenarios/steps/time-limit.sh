#!/bin/bash
# A job over its limit is ended: TIMEOUT, and its file tells so. Limits are whole minutes: this takes 70 to 100 s.
# sbatch(1) --time; slurm.conf(5) OverTimeLimit.
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -t 0:30 -o out --wrap 'exec sleep 300')
await_state "$j" RUNNING
expect 00:01:00 "$(shown job "$j" TimeLimit)" "-t 0:30 is a minute"
k=$(new_job alice -t 0-0:1 -o out2 --wrap 'trap "" TERM; srun -Q sleep 300; exit 0')
await_state "$k" RUNNING
# shellcheck disable=SC2016 # each task expands it
wide=$(new_job alice -t 1 -N3 -o out3 --wrap 'srun sh -c '\''trap "sleep 1; echo saved \$SLURM_NODEID; exit" TERM; sleep 300 & wait'\')
as alice salloc -J interactive -t 1 -N2 srun sleep 300 >/dev/null 2>&1 &
await_end "$j" 110
expect "TIMEOUT TimeLimit 0:15" "$(job_state "$j") $(shown job "$j" Reason) $(shown job "$j" ExitCode)"
expect_match "\[[0-9T:.-]+\] error: \*\*\* JOB $j ON n1 CANCELLED AT .* DUE TO TIME LIMIT \*\*\*" "$(cat out)"
await_end "$k" 30
expect TIMEOUT "$(job_state "$k")" "a script that ignores SIGTERM"

await_end "$wide" 30
expect "saved 0 saved 1 saved 2" "$(grep saved out3 | sort | xargs)" "the tasks on all nodes get SIGTERM and KillWait"
await 30 TIMEOUT squeue -h -t all -n interactive -o %T
