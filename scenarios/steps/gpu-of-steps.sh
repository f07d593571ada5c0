#!/bin/bash
# Steps find their GPUs wherever the job has them, and are sized and accounted by them. The site has defaults for jobs.
# srun(1) --gpus, --cpus-per-gpu, --gpu-bind; slurm.conf(5) DefCpuPerGPU, DefMemPerGPU.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps DefCpuPerGPU=2 DefMemPerGPU=300 AccountingStorageTRES=gres/gpu

await_state "$(new_job alice -w n1 -G1 --wrap 'sleep 500')" RUNNING
cat >job <<'JOB'
#!/bin/bash
step() { srun -Q "$@" bash -c 'echo $SLURMD_NODENAME:$CUDA_VISIBLE_DEVICES:$SLURM_CPUS_ON_NODE' 2>&1 | sort | paste -sd' '; }
echo "$SLURM_GPUS $SLURM_JOB_CPUS_PER_NODE"
step -N2 -G4
step -N1 -w n2 -G1 --cpus-per-gpu=3
step -N1 -w n2 -G2 --ntasks-per-gpu=1
step -N1 -w n2 -G2 -n1 --exact --gpu-bind=verbose,closest
step -N1 -w n2 -n1 --sockets-per-node=1 --gpus-per-socket=1
JOB
j=$(new_job alice -w 'n[1-3]' -N3 -G5 -o out job)
await_end "$j" 30
expect "5 2,4(x2)
n2:0,1:4 n3:0,1:4
n2:0:3
n2:0:4 n2:1:4
gpu-bind: usable_gres=0x1; bit_alloc=0x3; local_inx=0; global_list=0; local_list=0 n2:0:1
n2:0:4" "$(cat out)"
expect_part "cpu=10,mem=1500M" "$(shown job "$j" AllocTRES)"
expect "5 1 4 1 2 2 1" "$(sacct -nP -j "$j" -o AllocTRES | sed 's/.*gpu=\([0-9]*\).*/\1/' | paste -sd' ')" "GPUs in sacct"
