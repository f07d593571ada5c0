#!/bin/bash
# --cpus-per-gpu and --mem-per-gpu size the job by its GPUs; --ntasks-per-gpu makes that many tasks for each, and binds
# them to it.
# sbatch(1), srun(1) --cpus-per-gpu, --mem-per-gpu, --ntasks-per-gpu.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -G2 --cpus-per-gpu=3 --mem-per-gpu=300M -o out --wrap 'echo $SLURM_CPUS_PER_GPU $SLURM_MEM_PER_GPU $SLURM_CPUS_ON_NODE')
await_end "$j"
expect "3 300 6" "$(cat out)" "variables"
expect_part "cpu=6,mem=600M,node=1" "$(scontrol show job "$j" | grep TRES=)" "TRES"
eventually 15 is_idle
# The tasks alternate between the sockets, and each gets the GPU beside it.
expect "0:0 1:1 2:0 3:1 " "$(srun -G2 --ntasks-per-gpu=2 bash -c 'echo $SLURM_PROCID:$CUDA_VISIBLE_DEVICES' | sort | tr '\n' ' ')" "--ntasks-per-gpu=2"
