"""The part of the site that belongs to one case of admin.py: two nodes, and names that end with the number of the case."""
import os
import re
import threading
import time

from account_state import script
from admin_scenes import Job, Scene
from site_commands import COMMAND_SECONDS_MAX, await_output, must, run, submit

STANDING_SECONDS = 3
POLL_SECONDS = 0.75
LOG = os.environ.get("MUSTER_SWEEP_LOG")
# scenarios/lib/sweep-users.sh adds the users and the group with each number.
OWN_NAMES = ["ann", "bob", "carl", "dan", "eve", "olga", "team", "faculty", "lab", "dept", "guests", "visitors", "fresh",
             "high", "small", "spare", "extra", "open", "own", "course", "cad", "fem"]
# Changes are made one at a time, so that no exit code depends on a lock in the database of slurmdbd.
ONE_CHANGE = threading.Lock()

# What each job does, by its label.
States = dict[str, str]


class Part:
    def __init__(self, number: int, nodes: tuple[str, str]) -> None:
        self.number = number
        self.words = {name: f"{name}{number}" for name in OWN_NAMES}
        self.words["first"], self.words["second"] = nodes
        # A job that was refused has no id.
        self.ids: dict[str, str | None] = {}

    def prepare(self, scene: Scene) -> None:
        # Without its users, a case would have the same refusals on both systems, and pass.
        must(self.with_own_names("id ann"))
        with ONE_CHANGE:
            must(self.with_own_names(script(scene.records)))
        # slurmctld learns of the records after sacctmgr has returned. The last one is that of eve.
        await_output(self.with_own_names("sshare -nP -u eve -A visitors -o user"), lambda users: "eve" in users)
        for line in scene.lines:
            must(self.with_own_names(line))
        self.words["gate"] = submit("--hold")

    def change(self, user: str, line: str) -> int:
        """Returns the exit code of a change from the table."""
        if not line.startswith(("scontrol ", "scancel ")):
            line = f"sacctmgr -i {line}"
        with ONE_CHANGE:
            return self.run_as(user, line)[0]

    def submit(self, jobs: dict[str, Job]) -> None:
        for label, job in jobs.items():
            code, printed = self.run_as(job.user, f"sbatch --parsable -o /dev/null -t 60 {job.options} --wrap 'exec sleep 900'")
            self.ids[label] = printed.splitlines()[-1] if code == 0 else None

    def open_gate(self) -> None:
        must(self.with_own_names("scancel gate"))

    def standing_states(self) -> States:
        """Returns the states once they have stood for three seconds."""
        await_scheduler()
        end = time.monotonic() + COMMAND_SECONDS_MAX
        states = self.states()
        since = time.monotonic()
        while time.monotonic() < end:
            time.sleep(POLL_SECONDS)
            asked = time.monotonic()
            latest = self.states()
            if latest != states:
                states = latest
                since = time.monotonic()
            elif asked - since >= STANDING_SECONDS:
                self.log_reasons()
                return states
        raise SystemExit(f"sweep: the states do not stand: {states}")

    def clear(self) -> None:
        """Frees the nodes for the next case. The accounts stay, because no other case has their names."""
        run(f"scancel {self.job_list()}")
        await_output(f"squeue -h -j {self.job_list()} -o %i", lambda jobs: not jobs)
        run(self.with_own_names("scontrol delete reservation=course; for it in open own extra; do scontrol delete partition=$it; done"))

    def states(self) -> States:
        listing = must(f"squeue -h -t all -j {self.job_list()} -o '%i|%T|%a|%q' 2>/dev/null")
        states = {}
        for line in listing.splitlines():
            job, state, account, qos = line.split("|")
            states[job] = describe(state, account.removesuffix(str(self.number)), qos.removesuffix(str(self.number)))
        return {label: "is refused" if job is None else states.get(job, "is not listed") for label, job in self.ids.items()}

    def log_reasons(self) -> None:
        if LOG:
            self.run_as("root", f"squeue -h -t all -j {self.job_list()} -o '%i %u %a %q %P %v %T %r'")

    def job_list(self) -> str:
        return ",".join(job for job in self.ids.values() if job is not None)

    def run_as(self, user: str, line: str) -> tuple[int, str]:
        code, printed = run(self.with_own_names(f"setpriv --reuid {user} --regid $(id -g {user}) --init-groups {line}"))
        if LOG:
            with open(LOG, "a") as log:
                log.write("".join(f"{self.number} {it}\n" for it in [f"{user}: {line}: exit {code}", *printed.splitlines()]))
        return code, printed

    def with_own_names(self, line: str) -> str:
        return re.sub(r"[a-z_]+", lambda word: self.words.get(word[0], word[0]), line)


def await_scheduler() -> None:
    """On a busy machine, states could stand only because the scheduler has not run yet. A later job that starts shows that it has."""
    job = submit("-t 1", "true")
    await_output(f"sleep 0.3; squeue -h -t pending -j {job} -o %i", lambda jobs: not jobs)


def describe(state: str, account: str, qos: str) -> str:
    if state == "PENDING":
        return "waits"
    if state == "RUNNING":
        return f"runs for {account} with {qos}"
    return "has ended"
