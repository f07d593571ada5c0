"""What users and operators do. Each lane is a loop in a thread of its own, with its own random numbers."""

from __future__ import annotations

import itertools
import threading
from collections.abc import Callable
from random import Random
from typing import Any

from journal import Event
from lab import Lab
from settings import ACCOUNTS, slurm_conf

Lane = Callable[[Random], None]
QUEUE_MAX = 30


class Load:
    def __init__(self, lab: Lab, over: threading.Event) -> None:
        self.lab, self.over = lab, over
        self.job = str(lab.dir / "job.sh")
        self.numbers = itertools.count(2)
        self.submitted: list[Event] = []
        self.queue_length = 0

    def lanes(self) -> dict[str, tuple[Lane, float]]:
        """Each lane, with its mean pause in seconds."""
        return {
            "submit-1": (self.submit, 4),
            "submit-2": (self.submit, 5),
            "interact": (self.interact, 5),
            "cancel": (self.cancel, 12),
            "requeue": (self.requeue, 18),
            "hold": (self.hold, 8),
            "suspend": (self.suspend, 30),
            "comment": (self.comment, 20),
            "drain": (self.drain, 25),
            "reserve": (self.reserve, 40),
            "shares": (self.change_shares, 20),
            "configure": (self.configure, 35),
            "observe": (self.observe, 15),
            "term": (self.note_term, 10),
            "doctor": (self.doctor, 90),
            "renew": (self.renew, 120),
        }

    def _new_job(self, dice: Random) -> dict[str, Any]:
        return {
            "token": f"t{next(self.numbers)}",
            "user": dice.choice(list(ACCOUNTS)),
            "limit": 10,
            "work": dice.choice([0, 1, 2, 4, 8, 15, 30, 60]),
            "exit": dice.choice([0, 0, 0, 1, 7, 42]),
        }

    def submit(self, dice: Random) -> None:
        if self.queue_length > QUEUE_MAX:
            return
        job, options = self._new_job(dice), []
        traits = [trait for trait in ("stubborn", "stray") if dice.random() < 0.15]
        shapes = {
            "plain": 8,
            "steps": 4,
            "array": 3,
            "after": 3,
            "licensed": 2,
            "low": 2,
            "high": 1,
            "once": 2,
            "resume": 2,
            "brief": 4,
            "overrun": 0.4,
            "long": 0.6,
        }
        [job["shape"]] = dice.choices(list(shapes), list(shapes.values()))
        match job["shape"]:
            case "steps":
                options, traits = [f"-N{dice.choice([1, 2, 3])}"], [*traits, "steps"]
            case "array":
                job |= {"tasks": dice.randint(2, 8), "throttle": dice.randint(1, 4), "work": min(job["work"], 8)}
                options = [f"--array=1-{job['tasks']}%{job['throttle']}"]
            case "after" if self.submitted:
                job |= {
                    "parent": dice.choice(self.submitted[-5:]).facts["token"],
                    "condition": dice.choice(["afterok", "afterany", "afternotok"]),
                }
                parent = next(e for e in self.submitted if e.facts["token"] == job["parent"])
                options = [f"--dependency={job['condition']}:{parent.out.strip()}"]
            case "licensed":
                job["licenses"] = dice.randint(1, 2)
                options = [f"--licenses=solver:{job['licenses']}"]
            case "low":
                options, job["work"] = ["--qos=low", "-c3"], 40
            case "high":
                options, job["work"] = ["--qos=high", "-c4"], 4
            case "once":
                options = ["--no-requeue"]
            case "resume":
                options, traits, job["exit"] = ["--auto-resume", "-N2"], [*traits, "steps"], 0
            case "brief":
                job |= {"limit": 1, "work": 25}
            case "overrun":
                job |= {"limit": 1, "work": 400}
            case "long":
                job["work"] = 150
        event = self.lab.run(
            "submit",
            "sbatch",
            "--parsable",
            f"-J{job['token']}",
            f"-t{job['limit']}",
            "-o%x-%j.out",
            "--open-mode=append",
            *options,
            self.job,
            "main",
            job["token"],
            str(job["work"]),
            str(job["exit"]),
            *traits,
            **job,
        )
        if event.ok:
            self.submitted.append(event)
            if dice.random() < 0.25:
                self.lab.run("read-job", "squeue", "-h", "-tall", "-o%j", f"-j{event.out.strip()}", token=job["token"])

    def interact(self, dice: Random) -> None:
        job: dict[str, Any] = self._new_job(dice) | {"shape": dice.choice(["srun", "salloc"])}
        job["work"] = min(job["work"], 30)
        role, traits = ("task", []) if job["shape"] == "srun" else ("main", ["steps"])
        self.lab.run(
            "interact",
            job["shape"],
            f"-J{job['token']}",
            f"-N{dice.choice([1, 1, 2])}",
            "-t10",
            self.job,
            role,
            job["token"],
            str(job["work"]),
            str(job["exit"]),
            *traits,
            seconds=900,
            **job,
        )

    def _pick(self, dice: Random, states: str, arrays: bool = False) -> dict[str, Any] | None:
        """A batch job in one of these states. With `arrays` it may be a whole array, or one of its tasks."""
        rows = [
            line.split() for line in self.lab.run("look", "squeue", "-h", f"-t{states}", "-o%i %j %u").out.splitlines()
        ]
        batch = {event.facts["token"] for event in self.submitted}
        rows = [row for row in rows if row[1] in batch and (arrays or "_" not in row[0])]
        if not rows:
            return None
        job, token, user = dice.choice(rows)
        return {"job": job.split("_[")[0], "token": token, "user": user}

    def cancel(self, dice: Random) -> None:
        if job := self._pick(dice, "PD,R,CF,CG,S", arrays=True):
            self.lab.run("cancel", "scancel", "-v", job["job"], **job)

    def requeue(self, dice: Random) -> None:
        if job := self._pick(dice, "R"):
            self.lab.run("requeue", "scontrol", "requeue", job["job"], **job)

    def comment(self, dice: Random) -> None:
        if job := self._pick(dice, "PD,R"):
            text = f"v{next(self.numbers)}"
            self.lab.run("comment", "scontrol", "update", f"JobId={job['job']}", f"Comment={text}", text=text, **job)

    def hold(self, dice: Random) -> None:
        if job := self._pick(dice, "PD"):
            self._for_a_while(
                dice.uniform(5, 40),
                "hold",
                ["scontrol", "hold", job["job"]],
                ["scontrol", "release", job["job"]],
                **job,
            )

    def suspend(self, dice: Random) -> None:
        if job := self._pick(dice, "R"):
            self._for_a_while(
                dice.uniform(5, 15),
                "suspend",
                ["scontrol", "suspend", job["job"]],
                ["scontrol", "resume", job["job"]],
                job=job["job"],
                token=job["token"],
            )

    def drain(self, dice: Random) -> None:
        node = dice.choice(self.lab.nodes).name
        update = ["scontrol", "update", f"NodeName={node}"]
        self._for_a_while(
            dice.uniform(10, 50),
            "drain",
            [*update, "State=DRAIN", "Reason=repair"],
            [*update, "State=UNDRAIN"],
            ["scontrol", "-o", "show", "node", node],
            node=node,
        )

    def reserve(self, dice: Random) -> None:
        node, name = dice.choice(self.lab.nodes).name, f"r{next(self.numbers)}"
        create = [
            "scontrol",
            "create",
            f"reservation={name}",
            "users=root",
            "starttime=now",
            "duration=30",
            f"nodes={node}",
            "flags=ignore_jobs",
        ]
        self._for_a_while(
            dice.uniform(10, 40),
            "reserve",
            create,
            ["scontrol", "delete", f"reservation={name}"],
            ["scontrol", "-o", "show", "reservation"],
            node=node,
            name=name,
        )

    def _for_a_while(
        self, seconds: float, kind: str, do: list[str], undo: list[str], read: list[str] | None = None, **facts: Any
    ) -> None:
        """Makes a change, and takes it back later. The checker is told in which time it was surely in force."""
        done = self.lab.run(kind, *do, **facts)
        self.over.wait(seconds)
        seen = self.lab.run("look", *read) if read and done.ok else None
        undone = self.lab.run(f"undo-{kind}", *undo, **facts)
        if done.ok:
            facts |= {"since": done.end, "until": undone.begin, "seen": seen.out if seen and seen.ok else None}
            self.lab.journal.note("in-force", what=kind, **facts)
        for _ in range(5):
            if undone.outcome != "unknown":
                break
            undone = self.lab.run(f"undo-{kind}", *undo, **facts)

    def change_shares(self, _: Random) -> None:
        value = next(self.numbers)
        self.read_registers()
        self.lab.run(
            "write",
            "sacctmgr",
            "-i",
            "modify",
            "account",
            "register",
            "set",
            f"fairshare={value}",
            register="shares",
            value=value,
        )

    def configure(self, dice: Random) -> None:
        value, path = next(self.numbers), self.lab.dir / "conf/slurm.conf"
        path.write_text(slurm_conf(self.lab.settings, marker=value))
        if hosts := [host for host in self.lab.controllers if host.is_on]:
            self.lab.run(
                "write",
                "muster",
                "config",
                "apply",
                str(path),
                "--why",
                "endurance",
                host=dice.choice(hosts),
                register="marker",
                value=value,
            )

    def read_registers(self) -> None:
        self.lab.run(
            "read", "sacctmgr", "-nP", "list", "associations", "account=register", "format=share", register="shares"
        )
        self.lab.run("read", "scontrol", "-o", "show", "licenses", "marker", register="marker")

    def observe(self, _: Random) -> None:
        listing = self.lab.run("look", "squeue", "-hr", "-o%i %T %r %N")
        if listing.ok:
            self.queue_length = listing.out.count("PENDING")
        self.lab.run("status", "muster", "status", seconds=60)

    def note_term(self, _: Random) -> None:
        self.lab.note_term()

    def doctor(self, _: Random) -> None:
        self.lab.run("doctor", "muster", "doctor", "--no-jobs")

    def renew(self, _: Random) -> None:
        self.lab.run("renew", "muster", "renew")  # the timer of a login host
