#!/bin/bash
# srun --gres=gpu:1 in a job with more GPUs sees one, different steps at once see different ones, --gpus-per-task gives
# each task its own, too many are refused
# Source: github radical-cybertools/radical.pilot#2109, #2981, mehta-lab/recOrder#482,
# snakemake/snakemake-executor-plugin-slurm#373, ROCm/spur#22
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

p=$(sinfo -h -o '%R %G' | awk '$2 ~ /gpu[:a-z0-9]*:[2-9]/ { print $1; exit }')
cat >job <<'S'
#!/bin/bash
#SBATCH -N1 -n2 --gpus-per-node=2 -o out
echo "job $CUDA_VISIBLE_DEVICES"
srun -n1 --gres=gpu:1 sh -c 'echo "one $CUDA_VISIBLE_DEVICES"'
srun -n2 --gpus-per-task=1 sh -c 'echo "task$SLURM_PROCID $CUDA_VISIBLE_DEVICES"' | sort
meet='echo "step $CUDA_VISIBLE_DEVICES"; touch up.$0; until [ -e up.1 ] && [ -e up.2 ]; do sleep 0.1; done'
for i in 1 2; do srun -n1 --exact --mem=10 --gres=gpu:1 sh -c "$meet" $i & done | sort
wait
srun -n1 --gres=gpu:3 echo too many
echo "rc $?"
S
id=$(new_job root -p "$p" job)
eventually 50 is_over "$id" || wrong "did not end: $(cat out)"
n() { grep "^$1 " out | cut -d' ' -f2 | tr ',' '\n' | wc -l; }
[ "$(n job)" = 2 ] || wrong "the job sees $(grep ^job out)"
[ "$(n one)" = 1 ] || wrong "srun --gres=gpu:1 sees $(grep ^one out)"
[ "$(n task0)$(n task1)" = 11 ] && [ "$(grep ^task out | cut -d' ' -f2 | sort -u | wc -l)" = 2 ] || wrong "--gpus-per-task=1: $(grep ^task out | tr '\n' ';')"
[ "$(grep ^step out | sort -u | wc -l)" = 2 ] || wrong "two steps at once: $(grep ^step out | tr '\n' ';')"
grep -q '^too many' out && wrong "a step got three GPUs of two"
exit 0
