#!/bin/bash
# The commands that SkyPilot 0.14 sends: one job holds the nodes, and all work arrives as steps from outside.
# SkyPilot itself does not run.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
start_clients_site
state() { squeue -h --only-job-state --jobs "$1" -o %T; }
steps() { scontrol -o show step "$JOB" | grep -o ' Name=[^ ]*' | xargs; }
cat >holder <<'END'
#!/bin/bash
trap 'exit 0' TERM
srun --overlap --jobid="$SLURM_JOB_ID" --nodes=1 --ntasks=1 --job-name=keeper sleep 600 &
sleep 600 &
wait
END
JOB=$(new_job alice -J sky-a --nodes=2 -w 'n[1-2]' --wait-all-nodes=1 --no-requeue --cpus-per-task=2 --mem=500M --gres=gpu:2 holder)
await 15 RUNNING state "$JOB"
await 15 'Name=batch Name=keeper' steps
expect "$JOB" "$(as alice squeue --me -h -o %i --states running,pending --name sky-a)"
expect gres/gpu:2 "$(squeue -h --nodelist n1 -o %b)"

expect "n2 0,1" "$(words as alice srun --unbuffered --quiet --overlap --chdir=/tmp --jobid="$JOB" --nodelist=n2 --nodes=1 --ntasks=1 \
  printenv SLURMD_NODENAME CUDA_VISIBLE_DEVICES)"
expect "0 0" "$(words as alice srun --export=ALL --quiet --unbuffered --kill-on-bad-exit --jobid="$JOB" --ntasks-per-node=1 --nodes=2 \
  --cpus-per-task=1 --mem=0 --gpus-per-node=1 --exclusive printenv CUDA_VISIBLE_DEVICES)"

must as alice scancel --signal TERM "$JOB.0"
await 15 Name=batch steps
must as alice scancel --name sky-a --signal TERM --full
await 15 '' squeue -h --name sky-a -o %T
must state 60000000
expect '' "$OUT$ERR" "a job that the controller does not know"
