#!/bin/bash
# Options and variables that Slurm has got since 22.05.
# sbatch(1), srun(1), squeue(1), scontrol(1), "Prolog and Epilog Guide"
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

# output OPTION...: sets OUT to what a job has printed, in one line.
output() {
  submit alice -o "$WORK/out" "$@"
  await_state "$JOB" COMPLETED
  OUT=$(xargs <out)
}

submit bob -w n3 --exclusive
await_state "$JOB" RUNNING
await 15 "JOBID*$JOB*" env SLURMD_NODENAME=n3 scontrol listjobs
expect RUNNING "$(squeue -h --only-job-state -j "$JOB" -o %T)"
must squeue -h --only-job-state -j 99999
expect "" "$OUT$ERR" "the state of an unknown job"
expect "$JOB|" "$(as alice squeue -h --notme -o %i)|$(as bob squeue -h --notme -o %i)"
output -N1 -w 'n[3-4]' --wrap 'printenv SLURM_JOB_NODELIST'
expect n4 "$OUT" "a node of a pool"

output -N1 -n2 --tres-per-task=cpu=3,gres/gpu=1 --wrap 'printenv SLURM_CPUS_ON_NODE; srun printenv CUDA_VISIBLE_DEVICES | sort'
expect '6 0 1' "$OUT"
output -N1 -n2 --gpus-per-task=1 --tres-bind=gres/gpu:none --gpu-freq=high --profile=none --stepmgr \
  --wrap 'srun printenv CUDA_VISIBLE_DEVICES'
expect '0,1 0,1' "$OUT"
must salloc -Q -G1 --gpu-freq=low sh -c 'srun true; srun --gpu-freq=high --profile=task true'
expect 'srun: warning: --gpu-freq=high is not carried out: the frequency of GPUs is not changed' "$(grep warning <<<"$ERR")"
output -N2 -x n3 --wrap "srun sleep 100 & srun \$OMPI_MCA_plm_slurm_args --ntasks-per-node=1 echo daemon"
expect_part 'daemon daemon' "$OUT"

output -w n1 -t 5 -L matlab --extra=x1 --wrap true
for hook in "prolog.$JOB.n1" "prologslurmctld.$JOB"; do
  value() { sed -n "s/^SLURM_JOB_$1=//p" "$DIR/records/$hook"; }
  expect 'matlab x1 300' "$(value LICENSES) $(value EXTRA) $(($(value END_TIME) - $(value START_TIME)))" "$hook"
done

must scontrol create partition=alone nodes=n4 Exclusive=NODE
output -p alone -n1 --wrap 'printenv SLURM_CPUS_ON_NODE'
expect '8 NODE NODE' "$OUT $(shown job "$JOB" Exclusive) $(shown partition alone Exclusive)"

must scontrol update nodename=n4 instanceid=i-0123 instancetype=c5.xlarge
expect 'i-0123 c5.xlarge' "$(shown node n4 InstanceId) $(shown node n4 InstanceType)"

TZ=Europe/Berlin submit alice --begin=2035-07-01T12:00
expect '2035-07-01T19:00:00 2066896800' \
  "$(TZ=Asia/Tokyo shown job "$JOB" EligibleTime) $(SLURM_TIME_FORMAT=%s shown job "$JOB" EligibleTime)"

# Requests that can never be right, and small texts.
run sbatch -H -N1 --gres=gpu:2 --gpus=4 --wrap true
expect_part "required nodes (2) doesn't fall between min_nodes (1) and max_nodes (1) boundaries." "$ERR"
expect block,nopack "$(srun -Q -m block,NoPack printenv SLURM_DISTRIBUTION)"
run srun --cpu-bind=nonsense true
expect_part "srun: fatal: Failed to parse --cpu-bind= values." "$ERR"
j=$(sbatch --parsable -H --wrap true)
run scontrol update job="$j" SiteFactor=2147483646
expect "1 scontrol: error: SiteFactor value out of range (+/- 2147483645). Value ignored" "$RC $ERR"
run scontrol update job="$j" ArrayTaskThrottle=1
expect_part "only allowed on ArrayJobId" "$ERR"
expect "JobId=99999 does not exist on node n1." "$(scontrol listpids 99999 n1 2>&1)"
