"""Plants lies into a true record. A rule that misses its lie proves nothing."""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import Iterator
from typing import Any

import outage_rules
import rules
from evidence import Evidence, Rule
from journal import Event
from record import Line, Record, Row, Run
from settings import CPUS

SIMPLE = ("plain", "after", "licensed", "low", "long", "array", "brief")  # batch jobs on one node that may be requeued

Lies = Iterator[tuple[Rule, Record]]


def without_faults(record: Record) -> Evidence:
    """A fault could excuse a lie, so lies are planted into a record that has none."""
    events = [event for event in record.events if event.kind not in ("fault", "fenced")]
    return Evidence(Record(events, record.runs, record.rows))


def plant(evidence: Evidence) -> Lies:
    """Records with one lie each, and the rule that has to find it. There are none without an ordinary job."""
    for row in evidence.record.rows:
        if is_ordinary(evidence, row):
            run = evidence.runs[row.job, row.restart]
            yield from lies_about_a_run(evidence.record, row, run)
            yield from lies_about_outages(evidence, row, run)
            return


def is_ordinary(evidence: Evidence, row: Row) -> bool:
    """Whether it has completed after some seconds of work, well within its limit, and no user has interfered."""
    if row.state != "COMPLETED" or not row.start or (row.job, row.restart) not in evidence.runs:
        return False
    job = evidence.jobs[row.token].facts
    if job["shape"] not in SIMPLE or job["work"] < 5 or evidence.record.orders("suspend", row):
        return False
    return not evidence.cause_by_users(row) and not outage_rules.has_reached_limit(evidence, row)


def lies_about_a_run(record: Record, good: Row, run: Run) -> Lies:
    assert good.start and good.end
    [node], start = good.nodes, good.start
    other_rows = [row for row in record.rows if row.job != good.job]
    other_runs = [other for other in record.runs if other is not run]

    def with_row(**changes: Any) -> Record:
        return Record(record.events, record.runs, [*other_rows, dataclasses.replace(good, **changes)])

    def with_run(new: Run) -> Record:
        return Record(record.events, [*other_runs, new], record.rows)

    def with_event(kind: str, moment: float, **facts: object) -> Record:
        return Record([*record.events, Event(kind, moment, moment, facts=facts)], record.runs, record.rows)

    greedy = copy.deepcopy(run)
    greedy.lines.append(Line(run.last, node, "main", 1, "start", CPUS + 1))
    twin = dataclasses.replace(run, restart=run.restart + 1)
    drain = {"what": "drain", "node": node, "since": start - 5, "until": start + 5, "seen": None}
    yield rules.accepted_jobs_exist_once, Record(record.events, other_runs, other_rows)
    yield rules.reads_are_current, with_event("write", start, register="shares", value=10**9)
    yield rules.one_run_at_a_time, Record(record.events, [*record.runs, twin], record.rows)
    yield rules.nothing_is_shared, with_run(greedy)
    yield rules.cancels_hold, with_event("cancel", start - 5, token=good.token, job=good.label)
    yield rules.changes_hold, with_event("in-force", start, **drain)
    yield rules.healthy_jobs_go_on, with_run(dataclasses.replace(run, lines=run.lines[:3]))
    yield rules.healthy_nodes_stay_on, with_event("fenced", record.events[0].begin, node=node)
    yield rules.ends_are_true, with_row(state="FAILED", exit="1:0")
    yield rules.times_are_true, with_row(end=good.end - 60)
    yield rules.sums_match, with_row(cpu_seconds=good.cpu_seconds + 5000)
    yield rules.all_comes_to_rest, with_event("leftover", start, host=node, what="a process")


def lies_about_outages(evidence: Evidence, good: Row, run: Run) -> Lies:
    """Each record has only this run, and an outage that begins after its first second."""
    broken_off = dataclasses.replace(run, lines=[line for line in run.lines if line.role == "main"][:2])
    begin, end = broken_off.last, run.last + 2 * evidence.record.settings["slurmd_timeout"]

    def with_outage(name: str, run: Run, **changes: Any) -> Record:
        outage = Event("fault", begin, end, facts={"name": name, "silent": list(good.nodes), "all_silent": begin})
        terms = [Event("term", moment, moment, facts={"term": 1}) for moment in (begin, end)]
        events = [*evidence.record.of("settings"), evidence.jobs[good.token], outage, *terms]
        return Record(events, [run], [dataclasses.replace(good, **changes)])

    cut, power_cut = "cut_all_nodes", "switch_off_all_nodes"
    yield outage_rules.timeouts_are_true, with_outage(power_cut, broken_off, state="TIMEOUT")
    yield outage_rules.exit_codes_outlast_a_cut, with_outage(cut, run, state="NODE_FAIL")
    yield outage_rules.power_cuts_give_node_fail, with_outage(power_cut, broken_off, state="FAILED")
    yield outage_rules.outages_are_not_charged, with_outage(power_cut, broken_off, state="NODE_FAIL", end=end)
    yield rules.ends_are_true, with_outage(power_cut, broken_off, state="NODE_FAIL")
