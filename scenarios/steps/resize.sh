#!/bin/bash
# A running job can give nodes back: NumNodes=1 keeps the first; scripts that set the new variables are left in the
# directory.
# sacct has a line for each size.
# scontrol(1) NumNodes; faq.html "Can Slurm... change a job's size".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
srun -Q hostname >/dev/null
scontrol update jobid=$SLURM_JOB_ID numnodes=1; echo "rc=$?"
ls slurm_job_${SLURM_JOB_ID}_resize.* | xargs
. ./slurm_job_${SLURM_JOB_ID}_resize.sh
echo "$SLURM_NNODES $SLURM_JOB_NODELIST $SLURM_JOB_NUM_NODES"
srun -Q bash -c 'echo $SLURMD_NODENAME'
X
j=$(new_job alice -N3 -o out x)
await_end "$j" 40
expect "rc=0" "$(grep rc= out)"
expect "slurm_job_${j}_resize.csh slurm_job_${j}_resize.sh" "$(grep ^slurm out)" "scripts"
expect "1 n1 1~n1~" "$(tail -2 out | tr '\n' '~')" "after it"

# Each size has a line with the steps that began in its time, and is a record of its own for the filters.
lines() { words sacct -nP -S now-1hour -E now "$@"; }
await 20 'RESIZING|n\[1-3\] COMPLETED|n1' lines -X -j "$j" -o state,nodelist
expect "$j $j.0 $j $j.1" "$(lines -j "$j" -o jobid | sed "s/ $j.\(batch\|extern\)//g")" "the steps of each size"
expect "RESIZING RESIZING COMPLETED" "$(lines -aX -N n3 -o state) $(lines -aX -s RS -o state) $(lines -aX -s CD -o state)" "filters"
expect 2 "$(sacct -j "$j" --json | grep -c '"allocation_nodes"')" "the records in JSON"
