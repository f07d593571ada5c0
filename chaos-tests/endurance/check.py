"""Applies all rules to the record of a run, and prints the findings."""

from __future__ import annotations

import re
from collections import Counter
from pathlib import Path

import lies
import outage_rules
import rules
from evidence import Evidence, Rule
from record import Record

RULES_AT_REST: list[Rule] = [rules.all_comes_to_rest, rules.daemons_live]
RULES_OF_STORM: list[Rule] = [
    rules.accepted_jobs_exist_once,
    rules.reads_are_current,
    rules.one_run_at_a_time,
    rules.nothing_is_shared,
    rules.cancels_hold,
    rules.changes_hold,
    rules.dependencies_hold,
    rules.healthy_jobs_go_on,
    rules.healthy_nodes_stay_on,
    rules.ends_are_true,
    rules.times_are_true,
    rules.sums_match,
    rules.commands_work,
    outage_rules.timeouts_are_true,
    outage_rules.exit_codes_outlast_a_cut,
    outage_rules.power_cuts_give_node_fail,
    outage_rules.outages_are_not_charged,
    *RULES_AT_REST,
]


def report(folder: Path) -> int:
    """Returns the exit code."""
    evidence = Evidence(Record.read(folder))
    if evidence.record.settings["mode"] == "storm":
        summarise(evidence.record, evidence)
        wrong = print_findings(evidence, RULES_OF_STORM)
        wrong += print_missed_lies(lies.without_faults(evidence.record))
    else:
        wrong = print_findings(evidence, RULES_AT_REST)
    wrong += print_panics(folder)
    print(f"expected no broken promise, got {wrong}" if wrong else "all promises have held")
    return int(wrong > 0)


def summarise(record: Record, evidence: Evidence) -> None:
    commands = Counter(
        event.outcome for event in record.events if event.argv and event.kind not in ("look", "setup", "stock")
    )
    ended = [
        row
        for row in record.rows
        if (row.job, row.restart) in evidence.runs and not evidence.runs[row.job, row.restart].ending
    ]
    loads = sorted(event.facts["load"] for event in record.of("sample")) or [0]
    print("site:", {key: value for key, value in record.settings.items() if value != ""})
    print("commands:", dict(commands))
    print("faults:", len(evidence.faults), dict(Counter(fault.facts["name"] for fault in evidence.faults)))
    print(
        f"jobs: {len(evidence.histories)}, runs: {len(record.runs)}, fences: {len(record.of('fenced'))},",
        dict(Counter(rows[-1].state for rows in evidence.histories.values())),
    )
    print("interrupted runs:", dict(Counter(evidence.excuse(row) for row in ended)))
    completed = list(outage_rules.completed_in_a_cut(evidence))
    killed = list(outage_rules.killed_by_a_power_cut(evidence))
    print(f"in outages of all nodes, {len(completed)} runs completed and {len(killed)} lost their power")
    print(f"load: {loads[len(loads) // 2]:.0f} at the median; a host was starved for {4 * len(record.of('stall'))} s")


def print_findings(evidence: Evidence, chosen: list[Rule]) -> int:
    """Returns the number of those that load does not explain."""
    wrong = 0
    for rule in chosen:
        for finding in dict.fromkeys(rule(evidence)):
            if evidence.is_load(finding):
                print(f"load  {rule.__name__}: {finding.text}")
            else:
                print(f"WRONG {rule.__name__}: {finding.text}")
                wrong += 1
    return wrong


def print_missed_lies(evidence: Evidence) -> int:
    """Returns their number, or 1 if no lie could be planted."""
    planted = list(lies.plant(evidence))
    missed = [rule.__name__ for rule, lie in planted if set(rule(Evidence(lie))) <= set(rule(evidence))]
    print(f"planted lies: {len(planted) - len(missed)} of {len(planted)} found", *missed)
    return len(missed) if planted else 1


def print_panics(folder: Path) -> int:
    """Returns their number."""
    panics = 0
    for log in (folder / "log").iterdir():
        for line in re.findall(r".*panicked at.*", log.read_text(errors="replace")):
            print(f"WRONG {log.name}: {line}")
            panics += 1
    return panics
