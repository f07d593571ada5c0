"""What all rules share: the evidence of a run, and the form of a finding.

A finding has the time from which to which it was late, if lateness is all that is wrong. It counts as load, and fails
no run, if a host got no processor for a quarter of that time.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from record import Record, Row

LATE = 20  # seconds that an order may need to take effect on a healthy node
ROUNDING = 1.5  # sacct has whole seconds
HEARTBEAT = 5


@dataclass(frozen=True)
class Finding:
    text: str
    late: tuple[float, float] | None = None


Findings = Iterator[Finding]
Rule = Callable[["Evidence"], Findings]


def clock(moment: float) -> str:
    return time.strftime("%H:%M:%S", time.gmtime(moment))


def span_of(row: Row) -> tuple[float, float]:
    """The time in which the run may have had its nodes."""
    return (row.start or 0) - ROUNDING, (row.end or time.time()) + ROUNDING


class Evidence:
    """The record of a run, indexed, with the causes that the journal has for the end of a job."""

    def __init__(self, record: Record) -> None:
        self.record = record
        self.jobs = {event.facts["token"]: event for event in record.of("submit", "interact")}
        self.histories = record.histories()
        self.runs = {(run.job, run.restart): run for run in record.runs}
        self.rows = {(row.job, row.restart): row for row in record.rows}
        self.faults = record.of("fault")
        self.outages = record.of("fenced") + [fault for fault in self.faults if "off" in fault.facts]

    def silences(self, node: str) -> list[tuple[float, float]]:
        """When a fault has kept the node from the leader. Faults count as one if it had no heartbeat in between."""
        spans = [(fault.begin, fault.end) for fault in self.faults if node in fault.facts.get("silent", [])]
        for fence in self.record.of("fenced"):
            ends = [e.end for e in self.record.of("repaired") if e.facts["node"] == node and e.end > fence.end]
            if fence.facts["node"] == node:
                spans.append((fence.begin, min(ends, default=fence.end)))
        merged: list[tuple[float, float]] = []
        for begin, end in sorted(spans):
            if merged and begin < merged[-1][1] + 2 * HEARTBEAT:
                merged[-1] = merged[-1][0], max(end, merged[-1][1])
            else:
                merged.append((begin, end))
        return merged

    def was_silent(self, nodes: set[str], since: float, until: float, seconds: float = 0) -> bool:
        return any(
            end - begin >= seconds and begin <= until and end + LATE >= since
            for node in nodes
            for begin, end in self.silences(node)
        )

    def was_disturbed(self, nodes: set[str], since: float, until: float) -> bool:
        """Whether orders and reports may have been delayed."""
        return self.was_silent(nodes, since, until) or any(
            fault.begin <= until and fault.end + LATE >= since for fault in self.faults if "outage" in fault.facts
        )

    def was_switched_off(self, nodes: set[str], since: float, until: float) -> bool:
        return any(
            nodes & set(event.facts.get("off") or [event.facts["node"]]) and since <= event.begin <= until
            for event in self.outages
        )

    def has_kept_leader(self, since: float, until: float) -> bool:
        """False also if that is not known."""
        terms = self.record.of("term")
        before = {event.facts["term"] for event in terms if event.end <= since}
        after = {event.facts["term"] for event in terms if event.begin >= until}
        return bool(before & after)

    def cause_by_users(self, row: Row) -> str | None:
        """The order or the other job that may have ended this run."""
        since, until = span_of(row)
        if any(order.begin <= until + LATE or row.state == "CANCELLED" for order in self.record.orders("cancel", row)):
            return "cancelled"
        if any(order.end >= since for order in self.record.orders("requeue", row) if order.begin <= until + 60):
            return "requeued by its user"
        if self.jobs[row.token].facts["shape"] == "low" and row.state in ("PREEMPTED", "REQUEUED"):
            urgent = [other for other in self.record.rows if self.jobs[other.token].facts["shape"] == "high"]
            if any((other.end or until) >= until - LATE and self.jobs[other.token].begin <= until for other in urgent):
                return "preempted"
        return None

    def excuse(self, row: Row) -> str | None:
        """Why this run may have ended early, or may have been repeated."""
        since, until = span_of(row)
        job, timeout = self.jobs[row.token].facts, self.record.settings["slurmd_timeout"]
        if cause := self.cause_by_users(row):
            return cause
        if row.state == "TIMEOUT" and until - since >= job["limit"] * 60:
            return "time limit"
        if self.was_switched_off(row.nodes, since - timeout - LATE, until):
            return "node was switched off"
        if self.was_silent(
            row.nodes, since, until, (3 * HEARTBEAT if job["shape"] == "resume" else timeout) - HEARTBEAT - 2
        ):
            return "node was lost"
        if (row.job, row.restart) not in self.runs and self.was_silent(row.nodes, since, until):
            return "daemon ended before the script began"
        return None

    def is_load(self, finding: Finding) -> bool:
        begin, end = finding.late or (0, 0)
        stalled = sum(max(0, min(end, stall.end) - max(begin, stall.begin)) for stall in self.record.of("stall"))
        return stalled > abs(end - begin) / 4
