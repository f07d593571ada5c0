"""The CPUs, the memory and the binding of a step, on nodes with two threads in each core."""
import re
import time

from probe import View, both_cases, clear_folder, is_wanted, take_views, write_program
from site_commands import Answers, Chosen, empty_the_queue
from user_commands import FOLDER, USER, run_as, text_lines

HEADERS = ["-n1", "-n2", "-n3", "-n4", "-n1 -c3", "-n2 -c2", "-n2 -c3", "--exclusive", "--exclusive -n2", "--exclusive -n2 -c2",
           "-n2 --ntasks-per-core=1", "-n2 --hint=nomultithread", "-n2 --threads-per-core=1", "--exclusive --hint=nomultithread",
           "-n4 --mem=300", "-n4 --mem-per-cpu=70", "-n4 --overcommit", "--exclusive --mem=0"]
OPTIONS = ["", "-n1", "-n2", "-n3", "-n1 --exact", "-n2 --exact", "-n3 --exact", "-n2 --exclusive", "-n1 -c1", "-n1 -c2", "-n1 -c3",
           "-n1 --overlap", "-n1 --mem-per-cpu=20", "-n1 --mem=60", "-n1 --threads-per-core=1", "-n2 --exact --threads-per-core=1",
           "-n2 --hint=nomultithread", "-n2 --hint=memory_bound", "-n2 --hint=compute_bound", "-n2 --hint=multithread",
           "-n2 --ntasks-per-core=1", "-n2 --exact --ntasks-per-core=1", "-n2 --cpu-bind=cores", "-n2 --exact --cpu-bind=cores",
           "-n9 --overcommit", "-n2 --exact --overcommit"]
SHOW_STEP = r"""#!/bin/sh
[ "$SLURM_PROCID" != 0 ] || scontrol -o show step "$SLURM_JOB_ID.$SLURM_STEP_ID" | grep -oE '\b(CPUs|Tasks|TRES)=\S*'
"""
STEP_SECONDS_MAX = 50


def answers(is_chosen: Chosen) -> Answers:
    # Each job is alone on its node, so that it always gets the same cores.
    for header in HEADERS:
        if steps := chosen_steps(f"sbatch {header}: ", is_chosen):
            yield from run_script(header, steps)
            empty_the_queue(USER)
    for name, options in chosen_steps("", is_chosen).items():
        begin_job()
        code, printed = run_as(srun(f"-t9 -N1 {options}", "task"))
        yield from step_cases(name, code, printed, take_views().get("task", []))
        empty_the_queue(USER)


def chosen_steps(prefix: str, is_chosen: Chosen) -> dict[str, str]:
    """The options of srun, by the name of the case."""
    steps = {f"{prefix}srun {options}".strip(): options for options in OPTIONS}
    return {name: options for name, options in steps.items() if is_wanted(name, is_chosen)}


def begin_job() -> None:
    clear_folder()
    write_program("show-step", SHOW_STEP)


def srun(options: str, label: str) -> str:
    return f"timeout {STEP_SECONDS_MAX} srun {options} ./probe {label} ./show-step"


def run_script(header: str, steps: dict[str, str]) -> Answers:
    begin_job()
    lines = [f"{srun(options, str(at))} >printed.{at} 2>&1; echo $? >exit.{at}" for at, options in enumerate(steps.values())]
    write_program("job.sh", "\n".join(["#!/bin/bash", *lines, "touch finished\n"]))
    code, _ = run_as(f"sbatch -t50 -o /dev/null -N1 -w n1 {header} job.sh")
    end = time.monotonic() + STEP_SECONDS_MAX * (len(steps) + 1)
    while not (FOLDER / "finished").exists():
        if code != "0" or time.monotonic() > end:
            raise SystemExit(f"sweep: the job of `sbatch {header}` has not run its steps")
        time.sleep(0.1)
    views = take_views()
    for at, name in enumerate(steps):
        code = (FOLDER / f"exit.{at}").read_text().strip()
        yield from step_cases(name, code, (FOLDER / f"printed.{at}").read_text(), views.get(str(at), []))


def step_cases(name: str, code: str, printed: str, tasks: list[View]) -> Answers:
    # The number of a step depends on the cases that have run before.
    for task in tasks:
        for key in task.keys() & {"SLURM_STEP_ID", "SLURM_STEPID"}:
            task[key] = re.sub(r"^\d+$", "NUMBER", task[key])
    return both_cases(name, [f"exit={code}", *text_lines("printed", printed)], {"task": tasks})
