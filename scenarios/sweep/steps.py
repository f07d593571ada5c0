"""The header of a job × the options of an srun, which runs in the job's script or outside.

Each step is the first of its job, because the nodes of a later step depend on the steps before it.
"""
from itertools import product

from job_lines import answer_line
from site_commands import Answers, Chosen

HEADERS = ["-N4", "-N4 -n8", "-N4 -n6", "-N4 --ntasks-per-node=2", "-N4 -n8 --ntasks-per-node=2", "-N4 --ntasks-per-node=2 -c2",
           "-N4 --ntasks-per-node=1 -c4", "-N4 --exclusive", "-N4 --exclusive --ntasks-per-node=2",
           "-N4 --ntasks-per-node=2 --gpus-per-node=2"]
OPTIONS = ["", "-N1", "-N2", "-N4", "-n1", "-n2", "-n4", "-n5", "-N1 -n1", "-N2 -n2", "-N2 -n4", "-w n3", "-w n[2-3]", "-N1 -w n3",
           "-N2 -w n3", "-n1 -w n3", "-n2 -w n3", "-N1 -n1 -w n3", "-x n1", "-N2 -x n1", "--ntasks-per-node=1",
           "-N2 --ntasks-per-node=1", "-w n3 --ntasks-per-node=1", "-w n[2-3] --ntasks-per-node=2", "-N1 -r2", "-m cyclic", "-m block"]
PLACES = {
    "in the script": "sbatch -t9 {header} --wrap 'srun {options} ./probe'",
    "outside": """job=$(sbatch --parsable -t9 {header} --wrap 'touch up; until [ -e over ]; do sleep 0.5; done') || exit
                  until [ -e up ]; do sleep 0.5; done
                  trap 'touch over' EXIT
                  srun --jobid=$job --overlap {options} ./probe""",
}


def answers(is_chosen: Chosen) -> Answers:
    for header, place, options in product(HEADERS, PLACES, OPTIONS):
        name = f"sbatch {header}, {place}: srun {options}".strip()
        yield from answer_line(name, PLACES[place].format(header=header, options=options), is_chosen)
