#!/usr/bin/env python3
"""A change touches the records that it names, and no others.

As a family of the sweep, an answer is the records that a case has changed. As a program, this checks all cases on Muster. With --all,
it reads the state after each case. Otherwise it takes a sample, and reads the state once for the cases that are to change nothing.
"""
import re
import sys

from conditions_cases import FRONT_ENDS, Case
from conditions_site import Site
from site_commands import Answers, Chosen, empty_the_queue, output, run

OWN_LISTINGS = {"power rules": "muster power show", "tokens": "muster token list", "versions": "muster config versions"}
# The sample has one in so many of the cases that change something, and of the others.
CHANGING_STRIDE = 8
OTHERS_STRIDE = 5
NOT_FOR_SLURM = re.compile("|".join([
    # Slurm lacks these, or they would stop its daemons.
    r"muster|shutdown|takeover|reconfigure",
    # Slurm ignores a condition of these, and Muster refuses them: compatibility.md, "Conditions of a change".
    r"\b(\w+)=\S* (--)?\1=|--me -u|only|partitionname-=|state=pending|@held userid|create partitionname",
    r"strigger --set|strigger --clear --user=root --(?!jobid|cluster|id=[@9])",
    r'"partitions": \[\{"name": "[, ]?"|\?job_state|null\}|: \[\]|"(nodes|job_state)": "[, ]?"|node/n4 .*"name"',
    # Only Muster's REST API takes an account in capitals, and a new reservation with an empty partition.
    r'"CA"|"partition": "", "node_list"',
    # Slurm selects other records than its listings show: the whole array, the batch step, no job with a list.
    r"jobname=five|stepid=@reserved|-R ra",
]))


def answers(is_chosen: Chosen) -> Answers:
    cases = [case for front_end in FRONT_ENDS for case in front_end() if is_chosen(case.line) and not NOT_FOR_SLURM.search(case.line)]
    if not cases:
        return
    site = Site({})
    for case in cases:
        site.succeeds(case.line)
        changed = site.changes()
        # A cancel of Slurm does not find a job by one entry of its lists.
        if "choosing" in case.changes and "scontrol" not in case.line:
            changed.discard("choosing")
        yield case.line, sorted(changed)
    run(site.with_ids("scrontab -r; scancel -u @user"))
    empty_the_queue()


def faults(site: Site, cases: list[Case]) -> list[str]:
    """Runs the cases, and then compares the state."""
    found = []
    for case in cases:
        if case.listing and set(output(f"squeue -h -o %k {site.with_ids(case.listing)}").split()) != case.changes:
            found.append(f"{case.line}: squeue lists other jobs")
        succeeds = site.succeeds(case.line)
        if succeeds != (bool(case.changes) or case.may_succeed):
            found.append(f"{case.line}: {'succeeds' if succeeds else 'fails'}")
    changed = site.changes()
    if changed != cases[0].changes:
        others = f", or one of the next {len(cases) - 1} cases (--all names it)" if len(cases) > 1 else ""
        found.append(f"{cases[0].line}{others}: changes {sorted(changed)}, and not {sorted(cases[0].changes)}")
    return found


def batches(cases: list[Case], takes_all: bool) -> list[list[Case]]:
    if takes_all:
        return [[case] for case in cases]
    changing = [case for case in cases if case.changes]
    others = [case for case in cases if not case.changes]
    return [others[::OTHERS_STRIDE], *([case] for case in changing[::CHANGING_STRIDE])]


def main() -> None:
    work = [batch for front_end in FRONT_ENDS for batch in batches(list(front_end()), "--all" in sys.argv)]
    site = Site(OWN_LISTINGS)
    wrong = 0
    for batch in work:
        if found := faults(site, batch):
            wrong += 1
            print(*found, sep="\n", flush=True)
    print(f"{sum(map(len, work))} cases, {wrong} wrong")
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
