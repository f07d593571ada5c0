#!/bin/bash
# A file that srun writes itself has the job's name and array task in its name, and the step shows it.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >script <<'SCRIPT'
#!/bin/bash
srun -o %x.%A.%a scontrol show step "$SLURM_JOB_ID.0"
srun scontrol show step "$SLURM_JOB_ID.1" >plain
SCRIPT
job=$(new_job alice -J big -a 3 script)
await_end "$job" 40
expect "StdOut=$WORK/big.$job.3" "$(grep Std "big.$job.3" | xargs)" "scontrol show step"
expect 0 "$(grep -c Std plain)" "a step without files"
expect_part "${job}_3.0|$WORK/%x.%A.%a" "$(sacct -nP -j "$job" -o jobid,stdout)" "sacct"
