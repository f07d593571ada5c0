#!/usr/bin/env python3
"""Runs generated cases on one site, and compares the answers of two. deploy/sweep and scenarios/reports/sweep.sh call it."""
import argparse
import json
import re
import subprocess
import sys
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import accounts
import admin
import allocations
import changes
import common_requests
import conditions
import devices
import files
import forms
import inside
import limits
import logins
import pages
import partitions
import refusals
import rest
import sequences
import steps
import terminal
import threads
import traces
import updates
from site_commands import Answers, Chosen
from verdict import Sheet, compare, judge, read, read_accepted


class Family(NamedTuple):
    answers: Callable[[Chosen], Answers]
    # The sample has one case in so many, or none.
    stride: int | None
    site: str = "sweep"


# The families run in this order. Those that compare all associations come before those that leave users and QOS behind.
FAMILIES = {
    "pages": Family(pages.answers, 24),
    "accounts": Family(accounts.answers, 20),
    "changes": Family(changes.answers, 64),
    "sequences": Family(sequences.answers, 40),
    "limits": Family(limits.answers, 32),
    "files": Family(files.answers, 24),
    "requests": Family(common_requests.answers, 24),
    "steps": Family(steps.answers, 40),
    "allocations": Family(allocations.answers, 16),
    "partitions": Family(partitions.answers, 24),
    "inside": Family(inside.answers, 32),
    "logins": Family(logins.answers, 16),
    "terminal": Family(terminal.answers, 11),
    "traces": Family(traces.answers, 16),
    "forms": Family(forms.answers, 24),
    "updates": Family(updates.answers, 12),
    "refusals": Family(refusals.answers, 32),
    "rest": Family(rest.answers, 12),
    # scenarios/reports/conditions.sh checks these cases in the merge check.
    "conditions": Family(conditions.answers, None),
    "threads": Family(threads.answers, 48, "sweep-smt"),
    "admin": Family(admin.answers, 28, "sweep-admin"),
    "devices": Family(devices.answers, 8, "sweep-gpu"),
}
# These cases depend on the speed of the machine, or on shells that it may lack.
NOT_IN_SAMPLE = re.compile(r"tcsh|zsh|slow|sleep|\^C| -I\b|--immediate")


def is_one_in(stride: int, name: str) -> bool:
    """The same cases are drawn on every machine, and a new case does not displace others."""
    return zlib.crc32(name.removesuffix(", environment").encode()) % stride == 0


def row(family: str, name: str, lines: list[str]) -> str:
    return json.dumps([family, name, lines]) + "\n"


def answer(family: str, only: Sheet | None, stride: int) -> str:
    def is_chosen(name: str) -> bool:
        return is_one_in(stride, name) and (only is None or (family, name) in only)

    rows = []
    for name, lines in FAMILIES[family].answers(is_chosen):
        if is_chosen(name):
            rows.append(row(family, name, lines))
        if sys.stderr.isatty():
            print(f"{family}: {len(rows)} cases\033[K", end="\r", file=sys.stderr)
    return "".join(rows)


def write_answers(folder: Path, families: list[str], only: Sheet | None, stride: int) -> None:
    """A family that cannot finish gets no file, so its answers count as missing. The others still run."""
    folder.mkdir(exist_ok=True)
    for family in families:
        try:
            (folder / f"{family}.jsonl").write_text(answer(family, only, stride))
        except (SystemExit, subprocess.TimeoutExpired) as error:
            print(f"{family} has no answers: {error}", file=sys.stderr)


def of_families(sheet: Sheet, families: list[str]) -> Sheet:
    return {case: lines for family in families for case, lines in sheet.items() if case[0] == family}


def sample(slurm: Sheet, muster: Sheet) -> str:
    """A case that differs today would only block the merge check, so it is left out."""
    accepted = read_accepted()
    rows = []
    for (family, name), lines in slurm.items():
        stride = FAMILIES[family].stride
        if stride is None or not is_one_in(stride, name) or NOT_IN_SAMPLE.search(name):
            continue
        if judge((family, name), slurm, muster, accepted)[0] != "differing":
            rows.append(row(family, name, lines))
    return "".join(rows)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    verbs = parser.add_subparsers(dest="verb", required=True)
    verbs.add_parser("families", help="print the names of the families")
    of_answer = verbs.add_parser("answer", help="write the answers of the site whose commands are on the PATH")
    of_answer.add_argument("--only", type=Path, help="only the cases of this file or folder")
    of_answer.add_argument("--every", type=int, default=1, help="only one case in so many")
    of_answer.add_argument("folder", type=Path, help="gets a file for each family")
    for verb, purpose in [("compare", "print the differences that are not accepted"), ("sample", "print the answers for the merge check")]:
        of_verb = verbs.add_parser(verb, help=purpose)
        of_verb.add_argument("slurm", type=Path)
        of_verb.add_argument("muster", type=Path)
    for of_verb in verbs.choices.values():
        of_verb.add_argument("--site", help="only the families of this site")
        of_verb.add_argument("families", nargs="*", help=", ".join(FAMILIES))
    given = parser.parse_args()
    if unknown := set(given.families) - FAMILIES.keys():
        parser.error(f"no such family: {', '.join(sorted(unknown))}")
    return given


def main() -> None:
    given = arguments()
    named = given.families or FAMILIES
    families = [name for name, family in FAMILIES.items() if name in named and given.site in (None, family.site)]
    if given.verb == "families":
        print(*families)
    elif given.verb == "answer":
        write_answers(given.folder, families, given.only and read(given.only), given.every)
    elif given.verb == "compare":
        sys.exit(0 if compare(of_families(read(given.slurm), families), read(given.muster)) else 1)
    else:
        print(sample(of_families(read(given.slurm), families), read(given.muster)), end="")


if __name__ == "__main__":
    main()
