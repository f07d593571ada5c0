#!/bin/bash
# In a heterogeneous job srun uses the first component. `A : B` and --het-group make one step with common ranks.
# heterogeneous_jobs.html "Launching Applications".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
say='echo $SLURM_PROCID/$SLURM_NTASKS:$SLURMD_NODENAME:$SLURM_NODEID:$SLURM_JOB_ID.$SLURM_STEP_ID'
srun bash -c "$say" | sort | xargs >first
srun bash -c "$say" : bash -c "$say" | sort | xargs >both
srun --het-group=1 bash -c "$say" | sort | xargs >second
echo in | srun -l --het-group=0,1 cat | sort | xargs >input
echo in | srun -l -K0 cat : -K1 -W60 -i <(echo own) cat | sort | xargs >inputs
srun --mpi=none : --mpi=pmi2 printenv PMI_RANK | sort | xargs >ranks
srun -o file echo a : echo b
srun --het-group=5 true 2>high
srun true : true : true 2>many
srun -K sleep 600 : false 2>/dev/null || echo ended >killed
exit 3
X
j=$(new_job alice -o out -n1 : -N2 -c2 x)
await_end "$j" 40
expect "" "$(without_step_waits out)" "messages"
expect "0/1:n1:0:$j.0" "$(cat first)"
expect "0/3:n1:0:$j.1 1/3:n2:1:$j.1 2/3:n3:2:$j.1" "$(cat both)"
expect "0/2:n2:0:$j.2 1/2:n3:1:$j.2" "$(cat second)"
expect "0: in 1: in 2: in" "$(cat input)"
expect "0: in 1: own 2: own" "$(cat inputs)" "--input of a later component"
expect "0 1 2" "$(cat ranks)" "the last --mpi counts"
expect "a b b ended" "$(sort file killed | xargs)"
expect "srun: error: Requested het-group offset exceeds highest hetjob index (5 > 1)" "$(cat high)"
expect_part "het group value of 2, but the job allocation has maximum value of 1" "$(cat many)"
listed() { sacct -nXP -o jobid,exitcode "$@" | xargs; }
expect "$j+0|3:0 $j+1|3:0" "$(listed -j "$j")"
expect "$j+1|3:0" "$(listed -j "$j+1")"
expect "$j+0|3:0" "$(listed -j "$j" --whole-hetjob=no)"
expect "$j+0|3:0 $j+1|3:0" "$(listed -j "$j+1" --whole-hetjob=yes)"
eventually 15 is_idle
expect "0: n1 1: n2" "$(as alice salloc -Q -N2 srun -l -N1 : -N1 printenv SLURMD_NODENAME | sort | xargs)" "a plain job"
eventually 15 is_idle
expect "0: n1 1: n2" "$(as alice salloc -Q -N3 srun -l : printenv SLURMD_NODENAME 2>&1 | sort | xargs)" "without sizes"
eventually 15 is_idle
expect "0: n1 1: n2 2: n3" "$(as alice salloc -Q -N3 srun -l -n2 : printenv SLURMD_NODENAME 2>&1 | sort | xargs)" "one size"
