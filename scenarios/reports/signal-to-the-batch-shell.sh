#!/bin/bash
# --signal=B:USR1@50 with a limit of one minute: the batch shell alone gets the signal, its trap runs, and the job ends
# by itself
# Source: github martius-lab/cluster_utils#64; services.criann.fr (signals sent by Slurm)
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cat >job <<'S'
#!/bin/bash
#SBATCH --time=1          # one minute
#SBATCH --signal=B:USR1@50
#SBATCH --output=out
trap 'echo shell got it; exit 0' USR1
srun sh -c 'trap "echo task got it" USR1; for i in $(seq 60); do sleep 1; done' &
while :; do wait; done
S
id=$(new_job root job)
eventually 50 grep -q 'got it' out || wrong "no signal in 50 s"
sleep 1
grep -q 'shell got it' out || wrong "not to the shell: $(cat out)"
grep -q 'task got it' out && wrong "also to the task of a step"
exit 0
