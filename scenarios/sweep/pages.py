"""Whole pages of `scontrol show` and of each version of the REST API, for every sort of job and node.

An answer has a line for each field. Values that differ from run to run are masked.
"""
import json
import os
import re
import socket
import urllib.error
import urllib.request
from collections.abc import Iterator

from site_commands import Answers, Chosen, await_output, await_state, empty_the_queue, must, output, run, submit

VERSIONS = ["v0.0.42", "v0.0.43", "v0.0.44", "v0.0.45"]
# The options of each sort of job, a command that changes it, and the state in which it is shown.
JOBS = {
    "running": ("-w n1 -t9", "", "RUNNING"),
    "wide": ("-w n[1-2] --ntasks-per-node=2 -c2 --mem=300 -t9 -J wide --comment=text --mail-type=end -L matlab:2", "", "RUNNING"),
    "with GPUs": ("-w n2 -n2 --gpus-per-task=1 --mem-per-gpu=200 -C fast -t9", "", "RUNNING"),
    "with shards": ("-w n4 --gres=shard:2 -t9", "", "RUNNING"),
    "exclusive": ("-w n3 --exclusive -t9 --no-requeue --nice=5", "", "RUNNING"),
    "suspended": ("-w n1 -t9", "scontrol suspend {}", "SUSPENDED"),
    "held": ("-H -p short -x n1 --tmp=0 --signal=USR1@30 -e error", "", "PENDING"),
    "late": ("--begin=now+1day -t9 --time-min=3 --deadline=now+3day -N1-2", "", "PENDING"),
    "dependent": ("-d singleton -J wide -t9 --switches=1 --contiguous", "", "PENDING"),
    "array": ("-H -a 1-9:2%2 -t9", "", "PENDING"),
    "heterogeneous": ("-H -t9 -n1 : -n2 -t9", "", "PENDING"),
    "cancelled": ("-w n1 -t9", "scancel {}", "CANCELLED"),
}
ENDED = {"completed": ("true", "COMPLETED"), "failed": ("exit 3", "FAILED")}
STEP = "srun -n2 -c1 --gpus-per-task=1 --mem=100 -o step.out sleep 600"
NODES = {"n1": "mixed", "n3": "allocated", "n4": "draining, with shards"}
CHANGES = ["scontrol update nodename=n4 state=drain reason=fan comment=note extra=more",
           "scontrol create reservation=later users=root nodes=n2 starttime=now+5days duration=60 flags=maint,ignore_jobs"]
MASKS = [(r"\d{4}-\d\d-\d\dT[\d:]+", "TIME"), (r"\b1\d{9}\b", "TIME"), (r"\b7\d{5}\b", "JOB"), (r"\bs[0-9A-Z]{13}\b", "SLUID"),
         (re.escape(os.getcwd()), "FOLDER"), (rf"\b({re.escape(socket.gethostname())}|localhost)\b", "HOST"), (r"26\.05\.\d+", "26.05")]
# Measurements, and what describes the host or the program.
VARYING = re.compile(r"(RunTime|SecsPreSuspend|AllocNode:Sid|CPULoad|FreeMem|OS|Time|SrunHost:Pid|meta/.*|.*cpu_load|.*free_mem/.*"
                     r"|.*operating_system|.*/(elapsed|suspended|seconds|microseconds|(pre_sus_time|planned)/number|steps/.*/(statistics|tres)/.*))$")
# The length of these lists depends on whether a sample has met the step.
SAMPLED = re.compile(r"/steps/\d+/tres/(requested|consumed)/")


def answers(is_chosen: Chosen) -> Answers:
    pages = {name: place for name, place in all_pages().items() if is_chosen(name)}
    if not pages:
        return
    ids = make_jobs()
    must(" && ".join(CHANGES))
    token = must("scontrol token").removeprefix("SLURM_JWT=")
    for name, place in pages.items():
        place = place.format_map(ids)
        fields = rest_fields(place, token) if place.startswith("/") else text_fields(place)
        yield name, [masked(key, value) for key, value in fields if not SAMPLED.search(key)]
    run("scontrol delete reservation=later; scontrol update nodename=n4 state=resume; scrontab -r")
    empty_the_queue()


def all_pages() -> dict[str, str]:
    """The command or the path of each page. `{sort}` stands for the id of that job."""
    things = [("job", sort, f"{{{sort}}}") for sort in [*JOBS, *ENDED, "cron"]]
    things += [("node", sort, name) for name, sort in NODES.items()]
    things += [("partition", "main", "main"), ("partition", "short", "short"), ("reservation", "later", "later")]
    pages = {"scontrol show step": "scontrol show step {with GPUs}.0"}
    for kind, sort, name in things:
        pages[f"scontrol show {kind}: {sort}"] = f"scontrol show {kind} {name}"
        pages[f"scontrol -d show {kind}: {sort}"] = f"scontrol -d show {kind} {name}"
        pages.update({f"GET slurm/{version}/{kind}: {sort}": f"/slurm/{version}/{kind}/{name}" for version in VERSIONS})
    for sort in ENDED:
        pages.update({f"GET slurmdb/{version}/job: {sort}": f"/slurmdb/{version}/job/{{{sort}}}" for version in VERSIONS})
    return pages


def make_jobs() -> dict[str, str]:
    ids = {}
    for sort, (script, state) in ENDED.items():
        ids[sort] = submit("-w n1 -t9", script)
        await_output(f"sacct -nX -j {ids[sort]} -o state", lambda text: state in text)
    for sort, (options, change, state) in JOBS.items():
        ids[sort] = submit(options, STEP if sort == "with GPUs" else "exec sleep 600")
        if change:
            await_state(ids[sort], "RUNNING")
            must(change.format(ids[sort]))
        await_state(ids[sort], state)
    await_output(f"squeue -hs -j {ids['with GPUs']} -o %i", lambda steps: ".0" in steps)
    must("printf '#SCRON -J cron -t9\\n5 4 2 2 * true\\n' | scrontab -")
    return {**ids, "cron": must("squeue -h -n cron -o %i")}


def text_fields(command: str) -> list[tuple[str, str]]:
    return re.findall(r"(\S+?)=(.*?)(?= +[A-Z][\w/:]*=|\s*$)", output(command), re.MULTILINE)


def rest_fields(path: str, token: str) -> list[tuple[str, str]]:
    request = urllib.request.Request(os.environ["SWEEP_URL"] + path, headers={"X-SLURM-USER-TOKEN": token})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return sorted((key.removeprefix("/"), value) for key, value in leaves("", json.load(answer)))
    except urllib.error.HTTPError as error:
        return [("status", str(error.code))]


def leaves(path: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict) and value:
        for key, member in value.items():
            yield from leaves(f"{path}/{key}", member)
    elif isinstance(value, list) and any(isinstance(it, dict) for it in value):
        for at, item in enumerate(value):
            yield from leaves(f"{path}/{at}", item)
    elif isinstance(value, list) and re.fullmatch(r"(/jobs/\d+)?/flags", path):
        # Some flags of a job depend on the timing of the scheduler, so each is compared alone.
        yield from ((f"{path}/{flag}", "true") for flag in value)
    else:
        yield path, json.dumps(value)


def masked(key: str, value: str) -> str:
    for pattern, mask in MASKS:
        value = re.sub(pattern, mask, value)
    return key if VARYING.match(key) else f"{key}={value}"
