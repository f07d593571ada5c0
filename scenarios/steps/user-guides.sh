#!/bin/bash
# The examples of the user's guides run as they are written, on muster dev without root, and do what the guides say.
# docs/using/
# shellcheck disable=SC2016 # patterns and scripts are quoted on purpose
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/dev.sh"
. "$(dirname "$0")/../lib/guides.sh"
need mpicc.openmpi python3
start_guide_cluster --set TaskPlugin=task/affinity
read_guides using alice

# follow PAGE: runs its blocks of sh in one shell, which stops at the first failure.
follow() {
  sed -n '/^```sh$/,/^```$/{/^```/!p}' "$SCENARIOS/../docs/using/$1.md" >"$1.examples"
  must as alice bash -eu -o pipefail "$1.examples"
}

transcript first-jobs 'See what the cluster has'
follow first-jobs
expect_match 'Submitted batch job 1.*job 2 runs on n[1-4].*2\.batch +COMPLETED +0:0.*' "$OUT"
expect "$(seq -f 'input %g' 10)" "$(sort -V all.out)" "the array"
# The lines after a prompt are typed, so the shell of salloc reads those that follow it.
sed -n '/^## Interactive jobs/,/^## Arrays/s/^\$ //p' "$SCENARIOS/../docs/using/first-jobs.md" >typed
must as alice env SHELL=/bin/bash sh -c 'bash -e <typed'
expect "$HOSTNAME / $HOSTNAME" "$(one_line <<<"$OUT")" salloc
transcript first-jobs 'Output and result'
await 15 '' squeue -h
transcript waiting 'Why does my job wait?'
cancel_all
transcript waiting 'Change a job'
await 15 '' squeue -h

follow resources
for heading in 'See what the nodes have' 'Cores and memory' GPUs Nodes Binding; do
  await 15 idle sinfo -h -o %T
  VARYING='s/\[[0-9]+\]: mask 0x[0-9a-f]+/PID AND MASK/' transcript resources "$heading"
done

# The programs that the reader brings.
mpicc.openmpi -o hello-mpi "$SCENARIOS/steps/mpi.c" || wrong "mpicc.openmpi fails"
export OMPI_MCA_btl=self,tcp OMPI_MCA_btl_tcp_if_include=lo
echo 'import os; print("train {RANK}/{WORLD_SIZE} {LOCAL_RANK}".format(**os.environ))' >train.py
# It ends only if the other one runs at the same time.
printf '%s\n' '#!/bin/sh' 'touch "$1"; until [ -e a ] && [ -e b ]; do sleep 0.1; done; echo "solved $1"' >solve
chmod +x solve
follow parallel-jobs
for heading in MPI 'PyTorch and JAX' 'Steps in the background' 'Heterogeneous jobs'; do transcript parallel-jobs "$heading"; done
expect 'solved a / solved a / solved b / solved b' "$(sort slurm-*.[01].out | one_line)" "the output of the steps"

follow waiting
expect_match '.*begin time.*\(BeginTime\).*' "$OUT"
transcript waiting 'Jobs that repeat'
await 15 '' squeue -h
must as alice sacctmgr -i modify account dev set GrpTRESMins=cpu=60000
must as alice sacctmgr -i modify user alice set MaxJobs=20 MaxWall=1-0
VARYING='s/cpu=[0-9]+,mem=.*/USED/' transcript waiting 'Your limits and budget'
