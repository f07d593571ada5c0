#!/bin/bash
# srun in a job of whole nodes deals its tasks out evenly: 8 tasks on 2 nodes are 4 and 4, as SLURM_TASKS_PER_NODE says
# Source: github ROCm/spur#460, NOAA-EMC/global-workflow#2044, ComputationalRadiationPhysics/picongpu#3152; centre FAQs
# on hybrid jobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cat >job <<'S'
#!/bin/bash
#SBATCH -N 2 -n 4 --exclusive -o out -e err
count() { srun "$@" sh -c 'echo $SLURM_NODEID' | sort | uniq -c | awk '{ printf "%s ", $1 }'; }
echo "$SLURM_TASKS_PER_NODE | $(count)| $(count -n 6)| $(count -n 3)"
S
id=$(new_job root job)
eventually 50 is_over "$id" || wrong "did not end"
[ "$(cat out)" = '2(x2) | 2 2 | 3 3 | 2 1 ' ] || wrong "on two nodes, SLURM_TASKS_PER_NODE | srun | -n 6 | -n 3: $(cat out)"
id=$(new_job root -N2 -n4 -c2 -o out2 -e err --wrap 'srun -n2 -c4 sh -c "echo \$SLURM_NODEID" | sort | tr "\n" " "; srun -n4 sh -c "echo \$SLURM_NODEID" | sort | tr "\n" " "')
eventually 50 is_over "$id" || wrong "did not end"
grep -q '0 0 1 1 $' out2 || wrong "-N2 -n4 -c2, then srun -n4: $(cat out2)"
