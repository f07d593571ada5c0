"""The records that the cases of conditions.py could change, and how their state is read."""
import http.client
import json
import os
import re
import urllib.error
import urllib.request
from collections import defaultdict
from typing import Any

from site_commands import await_output, must, output, run, submit

# The comment of each job is its label. `running` asks for two partitions and two QOS, and `reserved` for two reservations.
JOBS = {
    "held": "-H -J one -A ca -q qa -p short --reservation=ra --wckey=ka",
    "foreign": "-H -J one -A cb -q qb -p main --uid=@user",
    "choosing": "--begin=now+1hour -J two -A cb -q qa,qb -p main,short --reservation=ra,rb",
    "running": "-J three -A cb -q qa,qb -p main,short -w n3",
    "reserved": "-J four -A cb -q qb -p main --reservation=ra,rb",
    "array": "--begin=now+1hour -J five -A cb -q qb -p main -a 1-3",
}
RUNNING = {"running": "srun sleep 1500", "reserved": "exec sleep 1500"}
# The line that brings each other record into its first state.
RECORDS = {
    "ra": "scontrol create reservation=ra nodes=n1 start=now duration=600 user=root",
    "rb": "scontrol create reservation=rb nodes=n2 start=now+2days duration=600 user=root",
    "rc": "scontrol delete reservation=rc; scontrol create reservation=rc nodes=n4 start=now+2days duration=600 user=root",
    "rd": "scontrol delete reservation=rd",
    "spare": "scontrol delete partition=spare; scontrol create partition=spare nodes=n4",
    "triggers": "strigger --clear --user=root; strigger --set --node=n4 --up -p /bin/true; strigger --set --node=n2 --up -p /bin/true",
    "crontab": r"printf '#SCRON --comment=crontab -J cron -t 5\n0 0 29 2 * true\n' | scrontab -",
    **{f"n{at}": f"scontrol update nodename=n{at} comment=first; scontrol update nodename=n{at} state=resume" for at in range(1, 5)},
}
# These follow from time, or from the jobs, partitions and reservations that a node has.
VOLATILE = re.compile(r"\b(RunTime|LastSchedEval|Scheduler|CPULoad|FreeMem|LastBusyTime|CPUAlloc|AllocMem|AllocTRES|Partitions)=\S*"
                      r"|(?<=State=)(IDLE|MIXED|ALLOCATED)|\+(COMPLETING|PLANNED|RESERVED)|Reason=(None|BeginTime)| +ReservationName=\S*")
SHOW = r"printf 'show %s\n' job step node partition reservation | scontrol -o"

# The lines that describe each record, by its label.
State = dict[str, list[str]]


class Site:
    def __init__(self, more_listings: dict[str, str]) -> None:
        self.listings = {"triggers": "strigger --get", "crontab": "scrontab -l", **more_listings}
        # Slurm takes no job of nobody, and a scenario has no user daemon.
        self.ids = {"user": "daemon" if run("id daemon")[0] == 0 else "nobody"}
        self.token = must("scontrol token lifespan=7200").removeprefix("SLURM_JWT=")
        must("sacctmgr -i add qos qa && sacctmgr -i add qos qb priority=10 && sacctmgr -i add account ca,cb qos=qa,qb")
        must(self.with_ids("sacctmgr -i add user root,@user account=ca,cb"))
        self.restore({*RECORDS, *JOBS})

    def restore(self, labels: set[str]) -> None:
        """Makes these records again, and remembers the state."""
        for label in sorted(labels & RECORDS.keys()):
            run(RECORDS[label])
        for label in sorted(labels & JOBS.keys()):
            if label in self.ids:
                run(f"scancel {self.ids[label]}")
            self.ids[label] = submit(f"-t 28 --comment={label} {self.with_ids(JOBS[label])}", RUNNING.get(label, "true"))
        for label in labels & RUNNING.keys():
            await_output(f"squeue -h -s -j {self.ids[label]} -o %i", lambda text: (".0" if label == "running" else ".batch") in text)
        if "array" in labels:
            must(f"scontrol update jobid={self.ids['array']}_1 name=six")
        self.known = self.state()
        self.ids["trigger"] = self.known["triggers"][0].splitlines()[1].split()[0]

    def changes(self) -> set[str]:
        """The labels of the records that have changed. They are restored."""
        now = self.state()
        changed = {label for label in {*now, *self.known} if now.get(label) != self.known.get(label)}
        if changed:
            self.restore({label.removesuffix("_1") for label in changed})
        return changed

    def state(self) -> State:
        state: State = defaultdict(list, {label: [output(line)] for label, line in self.listings.items()})
        labels = {job: label for label, job in self.ids.items()}
        for line in output(SHOW).splitlines():
            fields = dict(re.findall(r"(\w+)=(\S*)", line))
            kind = line.partition("=")[0]
            if kind == "JobId" and fields["JobState"] in ("PENDING", "RUNNING", "SUSPENDED"):
                label = fields["Comment"] + ("_1" if fields.get("ArrayTaskId") == "1" else "")
            elif kind == "StepId" and (job := fields[kind].partition(".")[0]) in labels:
                label = labels[job]
                line = f"{fields[kind]} {fields['TimeLimit']}"
            elif kind in ("NodeName", "PartitionName", "ReservationName"):
                label = fields[kind]
            else:
                continue
            state[label].append(VOLATILE.sub("", line).strip())
        return {label: sorted(lines) for label, lines in state.items()}

    def with_ids(self, line: str) -> str:
        """`@held` stands for the id of that job, and `@user` for the name of the second user."""
        return re.sub(r"@([a-z]+)", lambda found: self.ids[found[1]], line)

    def succeeds(self, line: str) -> bool:
        """Runs a line of bash, or `METHOD PATH [BODY]`."""
        line = self.with_ids(line)
        if not re.match(r"(GET|POST|DELETE) ", line):
            return run(line)[0] == 0
        try:
            return not self.request(*line.split(" ", 2)).get("status")
        except (urllib.error.HTTPError, http.client.BadStatusLine):
            # slurmrestd sends some of its refusals without a status line.
            return False

    def request(self, method: str, path: str, body: str = "") -> Any:
        headers = {"X-SLURM-USER-TOKEN": self.token, "Content-Type": "application/json"}
        request = urllib.request.Request(os.environ["SWEEP_URL"] + path, body.encode() or None, headers, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return json.load(answer)
