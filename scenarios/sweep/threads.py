"""The CPUs, the memory and the binding of a step, on nodes with two threads in each core."""
import re
from pathlib import Path

from site_commands import Answers, Chosen, await_output, empty_the_queue, must

HEADERS = ["-n1", "-n2", "-n3", "-n4", "-n1 -c3", "-n2 -c2", "-n2 -c3", "--exclusive", "--exclusive -n2", "--exclusive -n2 -c2",
           "-n2 --ntasks-per-core=1", "-n2 --hint=nomultithread", "-n2 --threads-per-core=1", "--exclusive --hint=nomultithread",
           "-n4 --mem=300", "-n4 --mem-per-cpu=70", "-n4 --overcommit", "--exclusive --mem=0"]
OPTIONS = ["", "-n1", "-n2", "-n3", "-n1 --exact", "-n2 --exact", "-n3 --exact", "-n2 --exclusive", "-n1 -c1", "-n1 -c2", "-n1 -c3",
           "-n1 --overlap", "-n1 --mem-per-cpu=20", "-n1 --mem=60", "-n1 --threads-per-core=1", "-n2 --exact --threads-per-core=1",
           "-n2 --hint=nomultithread", "-n2 --hint=memory_bound", "-n2 --hint=compute_bound", "-n2 --hint=multithread",
           "-n2 --ntasks-per-core=1", "-n2 --exact --ntasks-per-core=1", "-n2 --cpu-bind=cores", "-n2 --exact --cpu-bind=cores",
           "-n9 --overcommit", "-n2 --exact --overcommit"]
TASK = """[ "$SLURM_PROCID" = 0 ] || exit 0
echo "BOUND=$SLURM_CPU_BIND_LIST ON_NODE=$SLURM_CPUS_ON_NODE"
scontrol -o show step "$SLURM_JOB_ID.$SLURM_STEP_ID"
"""


def answers(is_chosen: Chosen) -> Answers:
    Path("task.sh").write_text(TASK)
    outputs: dict[str, str] = {}
    for number, header in enumerate(HEADERS):
        steps = []
        for options in OPTIONS:
            name = f"sbatch {header}: srun {options}".strip()
            if is_chosen(name):
                outputs[name] = f"step.{len(outputs)}"
                steps.append(f"{srun(options)} >{outputs[name]};")
        # Each job is alone on its node, so that it always gets the same cores.
        node = f"n{number % 4 + 1}"
        await_output(f"squeue -hn {node} -o %i", lambda jobs: not jobs, seconds=600)
        must(f"sbatch -o /dev/null -N1 -w {node} -J {node} {header} --wrap '{''.join(steps)} true'")
    await_output("squeue -h -o %i", lambda jobs: not jobs, seconds=900)
    for name, file in outputs.items():
        yield name, answer(Path(file).read_text())
    for options in OPTIONS:
        name = f"srun {options}".strip()
        if is_chosen(name):
            empty_the_queue()
            yield name, answer(must(f"{srun('-N1 ' + options)} || true"))


def srun(options: str) -> str:
    return f"timeout 50 srun {options} sh task.sh 2>/dev/null </dev/null"


def answer(printed: str) -> list[str]:
    return re.findall(r"\b(?:BOUND|ON_NODE|CPUs|Tasks|TRES)=\S*", printed) or ["refused"]
