"""The header of a job × the options of an srun, which runs in the job's script or outside.

Nodes are named only if the options name them, because Slurm gives each step the nodes after those of the last one.
"""
import re
import shlex
from collections import Counter
from pathlib import Path

from site_commands import Answers, Chosen, await_output, empty_the_queue, must, output

HEADERS = ["-N4", "-N4 -n8", "-N4 -n6", "-N4 --ntasks-per-node=2", "-N4 -n8 --ntasks-per-node=2", "-N4 --ntasks-per-node=2 -c2",
           "-N4 --ntasks-per-node=1 -c4", "-N4 --exclusive", "-N4 --exclusive --ntasks-per-node=2",
           "-N4 --ntasks-per-node=2 --gpus-per-node=2"]
OPTIONS = ["", "-N1", "-N2", "-N4", "-n1", "-n2", "-n4", "-n5", "-N1 -n1", "-N2 -n2", "-N2 -n4", "-w n3", "-w n[2-3]", "-N1 -w n3",
           "-N2 -w n3", "-n1 -w n3", "-n2 -w n3", "-N1 -n1 -w n3", "-x n1", "-N2 -x n1", "--ntasks-per-node=1",
           "-N2 --ntasks-per-node=1", "-w n3 --ntasks-per-node=1", "-w n[2-3] --ntasks-per-node=2", "-N1 -r2", "-m cyclic", "-m block"]
NAMED_NODES = {"-w n3": "n3", "-r2": "n3", "-w n[2-3]": "n[23]", "-x n1": "n1"}
VARIABLES = ["SLURM_NTASKS", "SLURM_NPROCS", "SLURM_NNODES", "SLURM_JOB_NUM_NODES", "SLURM_STEP_NUM_NODES", "SLURM_STEP_NUM_TASKS",
             "SLURM_CPUS_PER_TASK", "SLURM_NTASKS_PER_NODE", "SLURM_GPUS_ON_NODE"]
TASK = " ".join(["echo $SLURM_PROCID $SLURMD_NODENAME $SLURM_NODEID $SLURM_LOCALID", *(f"{name}=${name}" for name in VARIABLES)])


def answers(is_chosen: Chosen) -> Answers:
    for header in HEADERS:
        inside = [it for it in OPTIONS if is_chosen(name_of(header, "in the script", it))]
        outside = [it for it in OPTIONS if is_chosen(name_of(header, "outside", it))]
        if not inside and not outside:
            continue
        job = run_script(header, inside)
        for number, options in enumerate(inside):
            yield name_of(header, "in the script", options), answer(options, Path(f"step.{number}").read_text())
        for options in outside:
            yield name_of(header, "outside", options), answer(options, output(srun(f"--jobid {job} --overlap", options)))
        empty_the_queue()


def name_of(header: str, place: str, options: str) -> str:
    return f"sbatch {header}, {place}: srun {options}".strip()


def srun(job_options: str, options: str) -> str:
    return f"timeout 20 srun {job_options} {shlex.join(options.split())} sh -c '{TASK}' 2>/dev/null </dev/null"


def run_script(header: str, all_options: list[str]) -> str:
    """Returns the id of a job that has run these steps, and still has its nodes."""
    steps = [f"{srun('', options)} >step.{number}" for number, options in enumerate(all_options)]
    Path("job.sh").write_text("\n".join(["#!/bin/bash", *steps, "touch finished", "exec sleep 600\n"]))
    job = must(f"rm -f finished && sbatch --parsable -o /dev/null {header} job.sh")
    await_output("ls", lambda files: "finished" in files, seconds=600)
    return job


def answer(options: str, printed: str) -> list[str]:
    tasks = sorted((line.split() for line in printed.splitlines()), key=lambda words: int(words[0]))
    if not tasks:
        return ["refused"]
    named = next((nodes for option, nodes in NAMED_NODES.items() if option in options), "")
    counts = Counter(words[1] for words in tasks)
    sizes = sorted(f"{node}*{count}" if re.fullmatch(named, node) else str(count) for node, count in counts.items())
    # With uneven nodes, the ranks depend on which of them the step has got.
    are_even = len(set(counts.values())) == 1 or len(counts) == 4
    ranks = [f"{words[2]}.{words[3]}" for words in tasks if are_even]
    return ["tasks " + " ".join(sizes), "ranks " + " ".join(ranks), *tasks[0][4:]]
