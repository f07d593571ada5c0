"""The three accounts of a run, which the checker compares: the journal, the jobs' own ledger, and sacct."""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from journal import REFUSED, Event, read_journal

SACCT_FIELDS = "JobIDRaw,JobID,JobName,User,State,ExitCode,Start,End,CPUTimeRAW,NodeList,Restarts,Comment"


@dataclass
class Line:
    """What one process of a job has written into the ledger."""

    time: float
    node: str
    role: str
    pid: int
    what: str
    value: int


@dataclass
class Run:
    """One run of a job, as its processes have seen it."""

    token: str
    job: int
    restart: int
    lines: list[Line] = field(default_factory=list)

    def __str__(self) -> str:
        return f"job {self.job} ({self.token}) run {self.restart} on {','.join(sorted(self.nodes))}"

    @property
    def on_nodes(self) -> list[Line]:
        return [line for line in self.lines if line.node != "login"] or self.lines

    @property
    def nodes(self) -> set[str]:
        return {line.node for line in self.lines} - {"login"}

    @property
    def first(self) -> float:
        return min(line.time for line in self.on_nodes)

    @property
    def last(self) -> float:
        return max(line.time for line in self.on_nodes)

    @property
    def last_work(self) -> float:
        """The last line of a process that was not left behind."""
        return max((line.time for line in self.on_nodes if line.role != "stray"), default=0)

    @property
    def was_at_work(self) -> bool:
        """Whether the ledger breaks off before the script has ended, failed or got SIGTERM."""
        return not any(line.role == "main" and line.what in ("end", "term", "step-failed") for line in self.lines)

    @property
    def ending(self) -> Line | None:
        """The last line of its own end, if nothing has interrupted it."""
        own = [line for line in self.lines if line.role != "stray"]
        starts, ends = ([line for line in own if line.what == what] for what in ("start", "end"))
        is_whole = len(starts) == len(ends) and not any(line.what in ("term", "step-failed") for line in own)
        return max(ends, key=lambda line: line.time) if ends and is_whole else None


@dataclass
class Row:
    """One run of a job, as sacct has it."""

    job: int
    label: str
    token: str
    user: str
    state: str
    exit: str
    start: float | None
    end: float | None
    cpu_seconds: int
    nodes: set[str]
    restart: int
    comment: str

    def __str__(self) -> str:
        return f"job {self.job} ({self.token}) run {self.restart}"

    def has_exit_code(self, code: int) -> bool:
        """Whether it is recorded as a run that has exited by itself with this code."""
        return (self.state, self.exit) == ("FAILED" if code else "COMPLETED", f"{code}:0")

    @staticmethod
    def parse(text: str) -> Row:
        job, label, token, user, state, code, start, end, cpu, nodes, restart, comment = text.split("|")
        ranges = re.findall(r"(\d+)(?:-(\d+))?", nodes)
        return Row(
            int(job),
            label,
            token,
            user,
            state.split()[0],
            code,
            float(start) if start.isdigit() else None,
            float(end) if end.isdigit() else None,
            int(cpu),
            {f"n{i}" for low, high in ranges for i in range(int(low), int(high or low) + 1)},
            int(restart or 0),
            comment,
        )


@dataclass
class Record:
    events: list[Event]
    runs: list[Run]
    rows: list[Row]

    @staticmethod
    def read(folder: Path) -> Record:
        runs: dict[tuple[str, int, int], Run] = {}
        for path in (folder / "ledger").iterdir():
            for text in path.read_text().splitlines():
                time, job, restart, node, role, pid, what, *value = text.split()
                key = path.name, int(job), int(restart)
                line = Line(float(time), node, role, int(pid), what, int(value[0]) if value else 0)
                runs.setdefault(key, Run(*key)).lines.append(line)
        record = Record(read_journal(folder / "journal"), [runs[key] for key in sorted(runs)], [])
        record.rows = [Row.parse(text) for text in (record.stock("sacct") or "").splitlines()]
        return record

    def of(self, *kinds: str) -> list[Event]:
        return [event for event in self.events if event.kind in kinds]

    @property
    def settings(self) -> dict[str, Any]:
        return self.of("settings")[0].facts

    def stock(self, name: str) -> str | None:
        """The output of a command of `life.take_stock`."""
        return next(
            (event.out for event in reversed(self.of("stock")) if event.facts["name"] == name and event.ok), None
        )

    def orders(self, kind: str, row: Row) -> list[Event]:
        """The commands that may have acted on this job."""
        return [
            event
            for event in self.of(kind)
            if event.outcome != REFUSED
            and event.facts["token"] == row.token
            and ("_" not in event.facts["job"] or event.facts["job"] == row.label or "[" in row.label)
        ]

    def histories(self) -> dict[int, list[Row]]:
        """The rows of each job, oldest first."""
        found = defaultdict(list)
        for row in sorted(self.rows, key=lambda row: (row.restart, row.end or 0)):
            found[row.job].append(row)
        return found
