"""One fault, with its partition of five nodes, its job and its queue."""
import sys
import time

from node import Node
from setting import Setting, rows, sh

FAULTS = {
    "crash": "a node falls silent; its BMC answers",
    "power": "a node falls silent, and so does its BMC",
    "cut": "a node loses its network, and its processes live on",
    "noticed": "as crash, but the other ranks give up after 30 s, not after PyTorch's 600 s",
    "reboot": "a node falls silent, and is back after 60 s with a new boot",
    "gpu": "a GPU's device disappears, and its rank exits; the health check can see it",
    "epilog": "a rank exits on a broken node; only the epilog can see it",
    "drain": "the health check finds a fault under the job: DRAIN; DOWN if tuned; FAIL with resume",
    "rank": "one rank is killed once; the node is healthy",
    "hang": "one rank stops for good, and no time-out of the program fires",
    "lemon": "a node fails every job; no check can see it",
    "slow": "a node computes at a third of its speed",
}
# The files that cause a fault, where they are not named as it is.
FLAGS = {"gpu": "broken sick", "epilog": "broken epilog", "drain": "sick", "rank": "die", "lemon": "broken"}
# The watch does not wait for these.
PASSIVE = {"hang", "slow", "drain", "lemon"}
FINAL = {"FAILED", "NODE_FAIL", "CANCELLED", "COMPLETED", "TIMEOUT"}
COLUMNS = ["fault", "computes again, s", "node down, s", "job pending, s", "healthy nodes lost", "other jobs failed",
           "two runs, s", "job", "node"]
FIFTH_NODE_FREE_S = 60
REBOOT_S = 60
QUEUE_USERS = ("daemon", "bin")
QUEUE_JOBS = 30


class Lane:
    def __init__(self, setting: Setting, fault: str, first_number: int) -> None:
        self.setting = setting
        self.fault = fault
        self.folder = setting.folder / fault
        self.nodes = [Node(setting, f"{fault}{at + 1}", first_number + at) for at in range(5)]
        self.victim = self.nodes[2]
        self.job = ""
        self.fifth = ""
        self.struck = 0.0
        self.old_run = ""
        self.timeline: list[str] = []
        # The newest state of the job and of the node, and when each state was first seen.
        self.last: dict[str, str] = {}
        self.seen: dict[tuple[str, str], float] = {}
        self.folder.mkdir()
        (self.folder / "others").touch()
        (self.folder / "others").chmod(0o666)

    def progress(self) -> list[list[str]]:
        """For each step of the job: the time, the run, the number of the step, and the nodes."""
        return rows(self.folder / "progress")

    def submit(self) -> None:
        setting = self.setting
        patience_s = {"noticed": 30, "hang": 1e6}.get(self.fault, 600)
        script = f"srun -N4 -n4 --kill-on-bad-exit=1 {sys.executable} -IS {setting.folder}/etc/train.py {patience_s}"
        options = ["-N5 --no-kill" if setting.profile == "spare" else "-N4"]
        if setting.is_tuned:
            script = f"for try in 1 2 3; do {script} && exit; sleep 2; done; exit {1 if self.fault == 'epilog' else 75}"
            options.append("--requeue=expedite")
        if setting.profile == "resume":
            options.append("--auto-resume --hang-timeout=1:00")
        if self.fault == "gpu":
            options.append("--gres=gpu:1")
        sbatch = f"sbatch --parsable -J train -p {self.fault} -D {self.folder} --exclusive -t 1-0"
        output = "-o out --open-mode=append --mail-type=ALL"
        self.job = sh(f"{sbatch} {output} {' '.join(options)} {setting.program(f'job.{self.fault}', script)}")

    def fill_queue(self) -> None:
        partition = f"{self.fault}-low" if self.setting.profile == "preempt" else self.fault
        sbatch = f"sbatch --parsable -J queue -p {partition} -D {self.folder} --exclusive -t 3 -o /dev/null"
        self.fifth = sh(f"{sbatch} --wrap 'exec sleep 175'")
        for number in range(QUEUE_JOBS):
            user = QUEUE_USERS[number % len(QUEUE_USERS)]
            sh(f"setpriv --reuid={user} --regid={user} --clear-groups {sbatch} {self.setting.folder}/etc/other")

    def strike(self) -> None:
        node = self.victim
        if self.fault == "power":
            node.flag("no-bmc").touch()
        if self.fault in ("crash", "power", "noticed", "reboot"):
            node.switch_off()
        elif self.fault == "cut":
            node.cut()
        elif self.fault == "drain" and not self.setting.has_checks:
            sh(f"scontrol update NodeName={node.name} State=DRAIN Reason='health check'")
        else:
            for flag in FLAGS.get(self.fault, self.fault).split():
                node.flag(flag).touch()
        if self.fault == "gpu":
            (self.setting.folder / "dev" / node.name).unlink()
        self.struck = time.time()
        self.old_run = self.progress()[-1][1]

    def switch_power(self, passed_s: float) -> None:
        """Carries out the orders of the fence agent, and ends a reboot."""
        for node in self.nodes:
            if node.flag("fenced").exists() and not node.flag("off").exists():
                node.switch_off()
                self.note("fence", f"{node.name} is switched off")
        is_rebooting = self.fault == "reboot" and self.victim.flag("off").exists() and not self.victim.flag("fenced").exists()
        if is_rebooting and passed_s > REBOOT_S:
            self.victim.flag("off").unlink()
            self.victim.boot()
            self.note("boot", "the node is back")

    def note(self, what: str, state: str) -> None:
        if self.last.get(what) == state:
            return
        passed_s = time.time() - self.struck
        self.last[what] = state
        self.timeline.append(f"{passed_s:6.0f} s  {what}: {state}")
        self.seen.setdefault((what, state.split()[0].rstrip("*")), passed_s)

    def resumed_at(self) -> float | None:
        return next((float(row[0]) for row in self.progress() if row[1] != self.old_run), None)

    def is_settled(self) -> bool:
        is_passive = self.fault in PASSIVE and (self.setting.profile != "resume" or self.fault == "slow")
        return is_passive or self.resumed_at() is not None or self.last.get("job", "?").split()[0] in FINAL

    def result(self) -> list[str]:
        """The cells of COLUMNS."""
        resumed = self.resumed_at()
        others = [row for row in rows(self.folder / "others") if float(row[0]) > self.struck]
        healthy = {node.name for node in self.nodes[:4]} - {self.victim.name}
        taken = {row[1] for row in others if float(row[0]) < (resumed or time.time())}
        alive = self.folder / f"alive.{self.victim.name}.{self.old_run}"
        return [
            self.fault,
            f"{resumed - self.struck:.0f}" if resumed else self.speed(),
            self.first_seen("node", "down"),
            self.first_seen("job", "PENDING"),
            str(len(taken & healthy)),
            str(sum(row[2] == "failed" for row in others)),
            f"{max(0, alive.stat().st_mtime - resumed):.0f}" if resumed else "-",
            self.last["job"],
            self.last["node"],
        ]

    def speed(self) -> str:
        since = self.struck + 5
        steps = sum(float(row[0]) > since for row in self.progress())
        return f"speed {steps / (time.time() - since):.1f}" if steps else "no"

    def first_seen(self, what: str, state: str) -> str:
        return f"{self.seen[what, state]:.0f}" if (what, state) in self.seen else "-"

    def write_told(self) -> None:
        log = self.setting.folder / "log"
        questions = [f"cat {self.folder}/out", f"grep -E 'Job_id={self.job} ' {log}/mail", f"scontrol show job {self.job}",
                     f"sinfo -R -p {self.fault}", f"grep -h -w {self.victim.name} {log}/c[123] | tail -20"]
        if self.setting.is_muster:
            questions.append(f"muster why {self.job}")
            questions.append(f"sacct -D -X -j {self.job} -o JobID,State,ExitCode,Elapsed,NodeList%20,FailedNode")
        answers = [f"\n$ {question}\n{sh(question, check=False)}" for question in questions]
        (self.setting.folder / "told" / self.fault).write_text("\n".join([FAULTS[self.fault], *self.timeline, *answers]) + "\n")
