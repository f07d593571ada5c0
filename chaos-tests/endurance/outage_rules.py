"""P14: a job's result is true, also after an outage of all nodes.

`rules.ends_are_true` checks that a batch job is requeued after NODE_FAIL.
"""

from __future__ import annotations

from collections.abc import Iterator

from evidence import HEARTBEAT, LATE, Evidence, Finding, Findings, clock
from journal import Event
from record import Row, Run

BEAT_GAP = 3  # seconds between two lines of a working job, at most


def timeouts_are_true(evidence: Evidence) -> Findings:
    """Silence alone never gives TIMEOUT."""
    for row in evidence.record.rows:
        if row.state == "TIMEOUT" and not has_reached_limit(evidence, row):
            run = evidence.runs.get((row.job, row.restart))
            work = f"worked until {clock(run.last_work)}" if run else "never began"
            yield Finding(f"{row} is TIMEOUT at {clock(row.end or 0)}, and {work}")


def exit_codes_outlast_a_cut(evidence: Evidence) -> Findings:
    for cut, row, run in completed_in_a_cut(evidence):
        assert run.ending
        if not row.has_exit_code(run.ending.value) or row is not evidence.histories[row.job][-1]:
            yield Finding(
                f"{run} exited with {run.ending.value} in the cut of {clock(cut.begin)}, "
                f"and is {row.state} {row.exit}, one of {len(evidence.histories[row.job])} runs"
            )


def power_cuts_give_node_fail(evidence: Evidence) -> Findings:
    for cut, row, run in killed_by_a_power_cut(evidence):
        if row.state != "NODE_FAIL" and not has_reached_limit(evidence, row):
            yield Finding(f"{run} lost its power at {clock(cut.begin)}, and is {row.state} {row.exit}")


def outages_are_not_charged(evidence: Evidence) -> Findings:
    """A charge ends with the work, or SlurmdTimeout after the last heartbeat. A new leader may lengthen it."""
    timeout = evidence.record.settings["slurmd_timeout"]
    for cut, row, run in (*completed_in_a_cut(evidence), *killed_by_a_power_cut(evidence)):
        latest = max(run.last_work, cut.facts["all_silent"] + timeout) + HEARTBEAT
        if row.end and row.end > latest and evidence.has_kept_leader(cut.begin, row.end):
            yield Finding(
                f"{run} worked until {clock(run.last_work)} in the outage of {clock(cut.begin)}, "
                f"and is charged until {clock(row.end)}"
            )


def has_reached_limit(evidence: Evidence, row: Row) -> bool:
    """The leader cannot know of a fault in the last seconds before the limit, so those count as work."""
    run = evidence.runs.get((row.job, row.restart))
    limit = evidence.jobs[row.token].facts["limit"] * 60
    return bool(run and row.start and run.last_work >= row.start + limit - LATE)


def completed_in_a_cut(evidence: Evidence) -> Iterator[tuple[Event, Row, Run]]:
    for cut, row, run in runs_with_fault(evidence, "cut_all_nodes"):
        if run.ending and cut.begin <= run.ending.time <= cut.end and not had_other_silence(evidence, cut, row):
            yield cut, row, run


def killed_by_a_power_cut(evidence: Evidence) -> Iterator[tuple[Event, Row, Run]]:
    for cut, row, run in runs_with_fault(evidence, "switch_off_all_nodes"):
        if run.was_at_work and cut.begin - BEAT_GAP <= run.last_work <= cut.facts["all_silent"]:
            yield cut, row, run


def runs_with_fault(evidence: Evidence, name: str) -> Iterator[tuple[Event, Row, Run]]:
    """Each fault of this name with each run of a batch job that no user has ended."""
    for fault in evidence.faults:
        if fault.facts["name"] != name:
            continue
        for key, run in evidence.runs.items():
            row = evidence.rows.get(key)
            if row and evidence.jobs[row.token].kind == "submit" and not evidence.cause_by_users(row):
                yield fault, row, run


def had_other_silence(evidence: Evidence, cut: Event, row: Row) -> bool:
    """Whether another fault may have made the leader lose a node of the run before that node could report."""
    since, until = cut.begin - LATE, cut.end + evidence.record.settings["slurmd_timeout"]
    others = [fault for fault in evidence.faults if fault is not cut and fault.begin <= until and fault.end >= since]
    return any(row.nodes & set(fault.facts.get("silent", [])) for fault in others)
