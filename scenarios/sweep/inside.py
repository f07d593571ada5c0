"""The options of a job × the commands inside of it, and the nodes of steps that run together or one after the other."""
from itertools import product

from job_lines import answer_lines
from site_commands import Answers, Chosen

# The outer job stays on n4, so the inner job gets the same nodes whether or not the outer one has ended.
OUTER = ["sbatch -t9 -w n4 {} --wrap '{}'", "srun -t9 -w n4 {} sh -c '{}'"]
OPTIONS = ["-c2 --mem=600 -J outer -A guests -q second", "--mem-per-cpu=150 --gpus-per-task=1 -n1 --hint=nomultithread",
           "--export=PATH,SLURM_CONF --open-mode=append --signal=USR1@30 -m cyclic"]
INNER = ["sbatch -t8 -x n4 -o inner.out --wrap \"srun ./probe\"", "salloc -t8 -x n4 ./probe", "srun --overlap ./probe"]
# Each step waits until all have started, so that they hold their resources together.
TOGETHER = ('for i in 1 2 3 4; do srun {} ./probe step$i sh -c "touch up.$i; until [ -e up.4 ]; do sleep 0.3; done" & '
            'until [ -e up.$i ]; do sleep 0.3; done; done; wait')
SCRIPTS = [("-N4 -n8", TOGETHER.format("-N1 -n1 -c1")),
           ("-N4 -n8", TOGETHER.format("-N1 -n1 --overlap")),
           ("-N3", "for i in 1 2 3; do srun -N1 -n1 ./probe step$i; done"),
           ("-n2 --mem=600", "srun -n1 --mem=200 ./probe; srun -n1 --mem=700 true; srun -n3 true; srun -N2 true; srun -G1 true"),
           ("-n2 -G2", "srun -n1 -G1 ./probe one; srun -n1 --gres=none ./probe none"),
           ("-n1", "srun sh -c \"srun --interactive --jobid=\\$SLURM_JOB_ID ./probe\""),
           ("-N2", "sbcast probe copy.%n; echo $?; scontrol show hostnames; squeue -h -j $SLURM_JOB_ID -o %N,%C,%m,%l"),
           ("-n1", "scontrol update jobid=$SLURM_JOB_ID timelimit=5 name=new && srun ./probe"),
           ("-N2", "scontrol update jobid=$SLURM_JOB_ID numnodes=1 && . ./slurm_job_*_resize.sh && srun ./probe"),
           ("-n1", "trap \"echo caught\" USR1; scancel -b -s USR1 $SLURM_JOB_ID; sleep 3"),
           ("-n1", "srun false; echo $?")]


def answers(is_chosen: Chosen) -> Answers:
    lines = [outer.format(options, inner) for outer, options, inner in product(OUTER, OPTIONS, INNER)]
    lines += [f"sbatch -t9 {options} --wrap '{script}'" for options, script in SCRIPTS]
    return answer_lines(lines, is_chosen)
