"""The device files that tasks get: by request, by binding, beside other jobs, and after an edit of gres.conf."""
import os
import re
import time
from pathlib import Path

from probe import clear_folder, write_program
from site_commands import Answers, Chosen, await_output, empty_the_queue, must, output, run
from user_commands import USER, run_as

# A runtime counts the devices that its task can open, in this order. The MIG devices have gpu4 in common.
SHOW_DEVICES = r"""#!/bin/bash
opens=() uses=()
for name in ${DEVICES:-gpu0 gpu1 gpu2 gpu3 mig0 mig1}; do
  [[ $({ : <"/dev/shm/$name"; } 2>&1) == *permitted* ]] || opens+=("$name")
done
for number in ${CUDA_VISIBLE_DEVICES//,/ }; do uses+=("${opens[number]:-none}"); done
echo "task $SLURM_PROCID opens [${opens[*]}] and uses [${uses[*]}]"
"""
ON_MIXED_NODE = [
    "", *(f"--gres=gpu:{count}" for count in range(1, 8)), "--gres=gpu:a100:1", "--gres=gpu:a100:2", "--gres=gpu:v100:1",
    "--gres=gpu:1g.10gb:1", "--gres=gpu:1g.10gb:2", "--gres=gpu:a100:3", "--gres=gpu:a100:1,gpu:v100:1",
    "--gres=gpu:v100:2,gpu:1g.10gb:1", "--gpus=1", "--gpus=3", "--gpus=a100:1", "--gpus-per-node=2", "--gpus-per-node=1g.10gb:1",
    "-n2 --gpus-per-task=1", "-n2 --gpus-per-task=a100:1", "-n2 --gpus-per-task=1g.10gb:1", "-n2 --tres-per-task=gres/gpu:v100=1",
    "--gpus=2 --ntasks-per-gpu=1", "--exclusive", "--exclusive --gres=gpu:1", "--gres=shard:1", "--gres=shard:4", "--gres=shard:5"]
# This node has the devices of the mixed one, at two sockets.
ON_WIRED_NODE = [
    "--gres=gpu:1", "--gres=gpu:2", "--gres=gpu:4", "--gres=gpu:a100:1", "--gres=gpu:1g.10gb:1", "--gres=shard:1",
    "-n2 --gpus-per-task=a100:1", "--gres=gpu:1 --gres-flags=disable-binding", "-n1 -c4 --gres=gpu:1 --gres-flags=enforce-binding",
    "-n1 -c5 --gres=gpu:1 --gres-flags=enforce-binding", "-n1 -c2 --gres=gpu:1g.10gb:1 --gres-flags=enforce-binding",
    "-n2 -c2 --gres=gpu:a100:2 --gres-flags=enforce-binding"]
BINDINGS = ["closest", "none", "single:1", "single:2", "per_task:1", "map:1,0", "map_gpu:3,2,1,0", "map:0*3,2", "mask:0x3,0xc",
            "mask_gpu:5,0xa", "mask:1*2,0xe"]
# The first socket of this node has the last two GPUs.
ON_CROSSED_NODE = [
    *(f"-n4 -c2 --gres=gpu:4 --gpu-bind={binding}" for binding in BINDINGS),
    *(f"-n2 -c4 --gres=gpu:4 --gres-flags=allow-task-sharing --tres-bind=gres/gpu:{binding}" for binding in BINDINGS),
    "-n4 -c2 --gpus-per-task=1", "-n2 -c4 --gpus-per-task=2", "-n8 --gpus=4 --ntasks-per-gpu=2", "--gres=gpu:1", "-c4 --gres=gpu:2",
    "-n2 -c4 --gres=gpu:4 --gpu-bind=map", "-n2 -c4 --gres=gpu:4 --gpu-bind=mask:zz"]
# The options of running jobs, and those of the next one.
BESIDE = [
    (["--gres=gpu:1"], "--gres=gpu:1"), (["--gres=gpu:2"], "--gres=gpu:1"), (["--gres=gpu:v100:2", "--gres=gpu:a100:2"], "--gres=gpu:1"),
    (["--gres=gpu:a100:1"], "--gres=gpu:a100:1"), (["--gres=gpu:1g.10gb:1"], "--gres=gpu:1g.10gb:1"), (["--gres=gpu:2"], "-n1"),
    (["--gres=shard:1"], "--gres=shard:1"), (["--gres=shard:3"], "--gres=shard:2"), (["--gres=gpu:v100:2"], "--gres=shard:1"),
    (["--gres=gpu:v100:2", "--gres=gpu:a100:2"], "--gres=shard:1")]
BESIDE_ON_CROSSED_NODE = [(["--gres=gpu:1"], "--gres=gpu:1"), (["--gres=gpu:1"] * 2, "--gres=gpu:1"), (["-c3"], "--gres=gpu:2")]
SPREAD = [(["--gres=shard:1"], "--gres=shard:1"), (["--gres=shard:2"] * 2, "--gres=shard:1"), (["--gres=shard:2"] * 5 + ["--gres=shard:1"], "--gres=shard:1")]
# The options of a job, and those of its step.
STEPS = [("--gres=gpu:a100:1,gpu:v100:1", "--gres=gpu:1"), ("--gres=gpu:6", "--gres=gpu:1"), ("--gres=gpu:6", "--gres=gpu:a100:1"),
         ("--gres=gpu:6", "--gres=gpu:1g.10gb:1"), ("--gres=gpu:2", "--gres=none"), ("--exclusive", "--gpus=3")]
DEVICES = {"n2": "gpu0 gpu1 gpu2 gpu3"}
FIRST_LINE = (2, "File=/dev/shm/gpu[1-2]")
# The new count of n3, and the rest of its new line.
EDITS = [(1, "File=/dev/shm/gpu2"), (1, "File=/dev/shm/gpu1"), (2, "File=/dev/shm/gpu[2-3]"), (2, "File=/dev/shm/gpu[0-1]"),
         (3, "File=/dev/shm/gpu[0-2]"), (3, "File=/dev/shm/gpu[1-3]")]
ETC = Path(os.environ.get("SLURM_CONF", "slurm.conf")).parent


def answers(is_chosen: Chosen) -> Answers:
    clear_folder()
    write_program("show", SHOW_DEVICES)
    for node, all_options in [("n1", ON_MIXED_NODE), ("n2", ON_CROSSED_NODE), ("n4", ON_WIRED_NODE)]:
        for options in all_options:
            if is_chosen(name := f"srun -w {node} {options}".strip()):
                yield name, tasks(f"-w {node} {options}", DEVICES.get(node, ""))
    for node, cases in [("n1", BESIDE), ("n2", BESIDE_ON_CROSSED_NODE), ("n4", BESIDE)]:
        yield from beside("", node, cases, is_chosen)
    for job, step in STEPS:
        if is_chosen(name := f"srun {step} in a job with {job}"):
            yield name, tasks(f"--jobid={start_job(f'-w n1 {job}')} -n1 {step}")
    if any(is_chosen(name_beside("LL_SHARED_GRES: ", "n1", *case)) for case in SPREAD):
        reconfigure(r"^SelectTypeParameters=.*", r"\g<0>,LL_SHARED_GRES")
        yield from beside("LL_SHARED_GRES: ", "n1", SPREAD, is_chosen)
    for count, line in EDITS:
        yield from after_edit(count, line, is_chosen)


def tasks(options: str, devices: str = "") -> list[str]:
    """Leaves the cluster without jobs."""
    lines = tasks_beside_jobs(options, devices)
    empty_the_queue(USER)
    return lines


def tasks_beside_jobs(options: str, devices: str) -> list[str]:
    code, printed = run_as(f"DEVICES='{devices}' srun -t9 -N1 --immediate=20 {options} ./show")
    return ["ran" if code == "0" else "refused", *sorted(line for line in printed.splitlines() if line.startswith("task "))]


def start_job(options: str, state: str = "RUNNING") -> str:
    code, job = run_as(f"sbatch --parsable -t9 -N1 -o /dev/null {options} --wrap 'exec sleep 600'")
    if code != "0":
        raise SystemExit(f"sweep: sbatch {options}: {job}")
    await_output(f"squeue -h -j {job.strip()} -o %T", lambda text: text == state)
    return job.strip()


def name_beside(prefix: str, node: str, running: list[str], options: str) -> str:
    return f"{prefix}srun -w {node} {options} beside {' and '.join(running)}"


def beside(prefix: str, node: str, cases: list[tuple[list[str], str]], is_chosen: Chosen) -> Answers:
    for running, options in cases:
        if is_chosen(name := name_beside(prefix, node, running, options)):
            for job in running:
                start_job(f"-w {node} {job}")
            yield name, tasks(f"-w {node} {options}", DEVICES.get(node, ""))


def after_edit(count: int, line: str, is_chosen: Chosen) -> Answers:
    """Slurm denies no file that gres.conf does not name. So the tasks try only those of the new line."""
    first, _, last = re.sub(r".*gpu|[][]", "", line).partition("-")
    devices = " ".join(f"gpu{number}" for number in range(int(first), int(last or first) + 1))
    if is_chosen(name := f"{line} on an idle node"):
        set_devices(count, line)
        yield name, tasks(f"-w n3 --gres=gpu:{count}", devices)
        set_devices(*FIRST_LINE)
    if is_chosen(name := f"{line} while a job waits"):
        job = start_job("-w n3 --gres=gpu:1 --hold", "PENDING")
        set_devices(count, line)
        must(f"scontrol release {job}")
        await_output(f"squeue -h -j {job} -o %T", lambda text: text == "RUNNING")
        yield name, [f"{len(opened(job, devices))} device"]
        empty_the_queue(USER)
        set_devices(*FIRST_LINE)
    if is_chosen(name := f"{line} while a job runs"):
        job = start_job("-w n3 --gres=gpu:1")
        set_devices(count, line)
        yield name, [output(f"squeue -h -t all -j {job} -o %T"), f"its next step opens {opened(job, 'gpu1 gpu2')}",
                     *tasks("-w n3 --gres=gpu:1", devices)]
        set_devices(*FIRST_LINE)


def opened(job: str, devices: str) -> list[str]:
    lines = tasks_beside_jobs(f"--jobid={job} --overlap", devices)
    return re.findall(r"gpu\d", lines[-1].partition("and uses")[0])


def set_devices(count: int, line: str) -> None:
    gres = ETC / "gres.conf"
    gres.write_text(re.sub(r"(?m)^(NodeName=n3 Name=gpu) .*", rf"\1 {line}", gres.read_text()))
    reconfigure(r"^(NodeName=n3 .*Gres=gpu):\d", rf"\1:{count}")
    # Slurm drains a node whose new registration comes too early or too late.
    run("scontrol update NodeName=n3 State=RESUME")


def reconfigure(pattern: str, replacement: str) -> None:
    for file in [ETC / "slurm.conf", ETC / "sweep-gpu.conf"]:
        if file.exists():
            file.write_text(re.sub(pattern, replacement, file.read_text(), flags=re.MULTILINE))
    must("scontrol reconfigure")
    # Slurm's daemons start again after the command has ended.
    time.sleep(3)
