#!/usr/bin/env python3
"""Runs generated cases on one site, and compares the answers of two. deploy/sweep and scenarios/reports/sweep.sh call it."""
import argparse
import json
import re
import sys
import zlib
from collections import Counter
from pathlib import Path

import accounts
import changes
import conditions
import files
import limits
import pages
import sequences
import steps
import threads

# `limits` gives the user root further QOS, so the subjects that compare all associations come before it.
SUBJECTS = {"pages": pages, "steps": steps, "accounts": accounts, "changes": changes, "sequences": sequences,
            "limits": limits, "files": files}
HERE = Path(__file__).parent
MANUAL = HERE / "../../docs/reference/compatibility.md"
# The sample has one case in so many.
SAMPLE_STRIDE = {"pages": 24, "steps": 16, "accounts": 8, "limits": 16, "files": 16, "changes": 32, "sequences": 20}
SUBJECTS["conditions"], SAMPLE_STRIDE["conditions"] = conditions, 64
SUBJECTS["threads"], SAMPLE_STRIDE["threads"] = threads, 8

# The lines of each answer, by subject and name of the case.
Sheet = dict[tuple[str, str], list[str]]


def read(path: Path) -> Sheet:
    rows = map(json.loads, path.read_text().splitlines())
    return {(subject, name): lines for subject, name, lines in rows}


def write(subject: str, name: str, lines: list[str]) -> None:
    print(json.dumps([subject, name, lines]), flush=True)


def answer(subjects: list[str], sample: Sheet | None) -> None:
    # `threads` needs a site of its own.
    for subject in subjects or [it for it in SUBJECTS if it != "threads"]:
        def is_chosen(name: str) -> bool:
            return sample is None or (subject, name) in sample

        for count, (name, lines) in enumerate(SUBJECTS[subject].answers(is_chosen), 1):
            if is_chosen(name):
                write(subject, name, lines)
            if sys.stderr.isatty():
                print(f"{subject}: {count} cases\033[K", end="\r", file=sys.stderr)


def documented() -> list[tuple[str, str]]:
    """The patterns of cases and lines that may differ. The manual must have the words that each row quotes."""
    manual = " ".join(MANUAL.read_text().split())
    rows = [line.split("\t") for line in (HERE / "documented.tsv").read_text().splitlines() if not line.startswith("#")]
    for *_, quote in rows:
        if quote not in manual:
            raise SystemExit(f"sweep: compatibility.md does not say: {quote}")
    return [(case, line) for case, line, _ in rows]


def differences(slurm: list[str], muster: list[str]) -> list[str]:
    return [f"Slurm:  {it}" for it in Counter(slurm) - Counter(muster)] + [f"Muster: {it}" for it in Counter(muster) - Counter(slurm)]


def compare(slurm: Sheet, muster: Sheet) -> bool:
    """Prints the differences that the manual does not name, and the counts. Returns whether there is none."""
    known, counts = documented(), Counter[tuple[str, str]]()
    for (subject, name), lines in slurm.items():
        patterns = [line for case, line in known if re.search(case, name)]
        found = differences(lines, muster.get((subject, name), ["no answer"]))
        unknown = [it for it in found if not any(re.search(pattern, it) for pattern in patterns)]
        counts[subject, "differ" if unknown else "documented" if found else "same"] += 1
        if unknown:
            print(name, *unknown, sep="\n  ")
    for subject in dict.fromkeys(subject for subject, _ in slurm):
        same, named, differ = (counts[subject, it] for it in ("same", "documented", "differ"))
        print(f"{subject}: {same + named + differ} cases, {named} differ as documented, {differ} differ otherwise")
    return bool(slurm) and not any(counts[subject, "differ"] for subject in SUBJECTS)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    verbs = parser.add_subparsers(dest="verb", required=True)
    of_answer = verbs.add_parser("answer", help="print the answers of the site whose commands are on the PATH")
    of_answer.add_argument("--only", type=Path, help="only the cases of this file")
    of_answer.add_argument("subjects", nargs="*", help=", ".join(SUBJECTS))
    of_compare = verbs.add_parser("compare", help="print the differences that the manual does not name")
    of_compare.add_argument("slurm", type=Path)
    of_compare.add_argument("muster", type=Path)
    verbs.add_parser("sample", help="print the answers that the merge check keeps").add_argument("slurm", type=Path)
    given = parser.parse_args()
    if given.verb == "answer":
        answer(given.subjects, given.only and read(given.only))
    elif given.verb == "compare":
        sys.exit(0 if compare(read(given.slurm), read(given.muster)) else 1)
    else:
        for (subject, name), lines in read(given.slurm).items():
            if zlib.crc32(name.encode()) % SAMPLE_STRIDE[subject] == 0:
                write(subject, name, lines)


if __name__ == "__main__":
    main()
