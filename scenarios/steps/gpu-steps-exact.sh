#!/bin/bash
# Steps with --exact take a part of the job's GPUs: two at a time have different ones, a third waits; --overlap shares
# them; --gres=none has none.
# srun(1) --exact, --overlap, --gres; gres.html "Job steps".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
g='echo $SLURM_STEP_GPUS $CUDA_VISIBLE_DEVICES'
srun -Q -n1 --exact --gres=gpu:1 bash -c "$g >a; touch a.up; until [ -e stop ]; do sleep 0.1; done" &
srun -Q -n1 --exact --gres=gpu:1 bash -c "$g >b; touch b.up; until [ -e stop ]; do sleep 0.1; done" &
until [ -e a.up ] && [ -e b.up ]; do sleep 0.1; done
srun -n1 --exact --gres=gpu:1 --immediate=1 bash -c "$g" >c 2>&1; echo "rc=$?" >>c
srun -Q -n1 --overlap --gres=gpu:1 bash -c "$g" >d 2>&1
touch stop; wait
srun -Q -n1 --gres=none bash -c "$g" >e 2>&1
srun -Q -n1 --gres=gpu:2 bash -c "$g" >f 2>&1
X
j=$(new_job alice -w n1 -n4 --gres=gpu:2 -o out x)
await_end "$j" 30
expect "0 0 1 1 " "$(cat a b | sort | tr '\n' ' ')" "two exact steps"
expect_part "rc=1" "$(cat c)" "the third, --immediate=1"
expect_match "[01] [01]" "$(cat d)" "--overlap"
expect "" "$(xargs <e)" "--gres=none"
expect "0,1 0,1" "$(cat f)" "--gres=gpu:2"
