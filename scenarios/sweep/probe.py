"""What tasks can see. `./probe [LABEL [COMMAND]...]` records it, and then becomes the command.

A run with tasks gives two cases. NAME has the exit code, the output, and the place and the resources of each task.
`NAME, environment` has all other variables, the ids, the limits and the signals, so that one wrong variable does not hide the rest.
"""
import re
import shutil
from collections import defaultdict
from pathlib import Path

from site_commands import Answers, Chosen
from user_commands import FOLDER, masked, set_up

PROBE = f"""#!/bin/sh
label=${{1:-task}} terminals=
for stream in 0 1 2; do [ ! -t $stream ] || terminals=$terminals$stream; done
[ ! -t 0 ] || terminals="$terminals of $(/bin/stty size)"
{{ printf '%s\\0' "$label" "$terminals" "$(pwd -P)"; /bin/cat /proc/$$/environ /proc/$$/limits /proc/self/status; }} >{FOLDER}/seen.$$
[ $# -le 1 ] || {{ shift; exec "$@"; }}
"""
RESOURCES = re.compile(r"\(terminals\)|SLURMD_NODENAME|CUDA_VISIBLE_DEVICES|SLURM_(PROCID|NODEID|LOCALID|NTASKS.*|NPROCS|NNODES|.*NUM_NODES"
                       r"|.*NODELIST|STEP_NUM_TASKS|.*TASKS_PER_NODE|.*CPUS_.*|CPU_BIND_LIST|MEM_PER_.*|GPUS_ON_NODE|JOB_PARTITION)$")
# Any positive number is right for these.
NUMBERS = re.compile(r"PMI_FD$|SLURM_(TASK_PID|SRUN_COMM_PORT|STEP_LAUNCHER_PORT|PTY_PORT)$")
STATUS = re.compile(r"^(Umask|Uid|Gid|Groups|SigBlk|SigIgn):(.*)", re.MULTILINE)
# glibc keeps the signals 32 and 33 for itself, and its posix_spawn leaves them ignored. No program can use them.
SIGNALS_OF_GLIBC = 0b11 << 31
SOFT_LIMIT = re.compile(r"^(Max .*?) +(\d+|unlimited) ", re.MULTILINE)
HOST_LIMITS = set(SOFT_LIMIT.findall(Path("/proc/self/limits").read_text()))

# The variables of a task, and what else it sees under keys in parentheses.
View = dict[str, str]


def is_wanted(name: str, is_chosen: Chosen) -> bool:
    return is_chosen(name) or is_chosen(f"{name}, environment")


def clear_folder() -> None:
    set_up()
    for path in FOLDER.iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()
    write_program("probe", PROBE)


def write_program(name: str, text: str) -> None:
    (FOLDER / name).write_text(text)
    (FOLDER / name).chmod(0o755)


def take_views() -> dict[str, list[View]]:
    """Returns the tasks of each label in the order of their ranks, and removes their records."""
    views = defaultdict(list)
    for path in FOLDER.glob("seen.*"):
        label, _, record = path.read_text(errors="replace").partition("\0")
        views[label].append(view_of(record))
        path.unlink()
    return {label: sorted(views[label], key=lambda view: int(view.get("SLURM_PROCID", 0))) for label in sorted(views)}


def view_of(record: str) -> View:
    terminals, folder, *variables, process = record.split("\0")
    view = {name: value for name, _, value in (it.partition("=") for it in variables)}
    for name, value in view.items():
        if NUMBERS.match(name) and value != "0":
            view[name] = re.sub(r"^\d+$", "NUMBER", value)
    # A task without GPUs has this on Muster, and no variable on Slurm.
    if view.get("CUDA_VISIBLE_DEVICES") == "":
        del view["CUDA_VISIBLE_DEVICES"]
    if "MUSTER_STEP" in view:
        view["MUSTER_STEP"] = "MARK"
    if view.get("SLURM_JOB_END_TIME", "").isdigit() and view.get("SLURM_JOB_START_TIME", "").isdigit():
        minutes = round((int(view["SLURM_JOB_END_TIME"]) - int(view["SLURM_JOB_START_TIME"])) / 60)
        view["SLURM_JOB_END_TIME"] = f"{minutes} minutes after the start"
    view["(terminals)"] = terminals
    view["(folder)"] = folder
    view.update({f"({key})": " ".join(value.split()) for key, value in STATUS.findall(process)})
    view["(SigIgn)"] = f"{int(view['(SigIgn)'], 16) & ~SIGNALS_OF_GLIBC:016x}"
    view.update({f"({key})": value for key, value in set(SOFT_LIMIT.findall(process)) - HOST_LIMITS})
    return view


def both_cases(name: str, outcome: list[str], views: dict[str, list[View]]) -> Answers:
    """A key has one value if all tasks agree, and otherwise the value of each task."""
    resources = list(outcome)
    environment = []
    for label, tasks in views.items():
        prefix = "" if label == "task" else f"{label} "
        resources.append(f"{prefix}tasks={len(tasks)}")
        for key in sorted({key for task in tasks for key in task}):
            values = [task.get(key, "(not set)").replace("\n", "\\n") for task in tasks]
            line = masked(f"{prefix}{key}={values[0] if len(set(values)) == 1 else ' | '.join(values)}")
            if RESOURCES.match(key):
                resources.append(line)
            else:
                environment.append(line)
    yield name, resources
    if environment:
        yield f"{name}, environment", environment
