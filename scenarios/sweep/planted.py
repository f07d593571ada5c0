#!/usr/bin/env python3
"""Plants wrong and missing answers, and fails unless the comparison catches each of them. It needs no cluster.

Without an argument, it plants them in the samples of the merge check. With a folder of deploy/sweep, it plants them in those answers.
"""
import io
import sys
from collections.abc import Iterator
from contextlib import redirect_stdout
from pathlib import Path

from sweep import FAMILIES
from verdict import HERE, Accepted, Sheet, compare, judge, read, read_accepted


def wrong_answers(lines: list[str]) -> Iterator[tuple[str, list[str] | None]]:
    yield "a missing answer", None
    yield "a further line", [*lines, "planted"]
    if lines:
        yield "a wrong line", [*lines[:-1], lines[-1] + "0"]
        yield "an empty answer", []


def report(slurm: Sheet, muster: Sheet) -> tuple[bool, str]:
    with redirect_stdout(io.StringIO()) as printed:
        has_passed = compare(slurm, muster)
    return has_passed, printed.getvalue()


def misses_of_family(family: str, slurm: Sheet, muster: Sheet, accepted: list[Accepted]) -> Iterator[str]:
    passing = [case for case in slurm if case[0] == family and judge(case, slurm, muster, accepted)[0] != "differing"]
    # Not every family is in the samples.
    right = {case: slurm[case] for case in passing} or {(family, "made up"): ["exit 0"]}
    given = right | {case: muster[case] for case in passing}
    if not report(right, given)[0]:
        yield f"{family}: right answers fail"
    first = next(iter(right))
    for what, lines in wrong_answers(given[first]):
        planted = {case: given[case] for case in given if case != first}
        if lines is not None:
            planted[first] = lines
        has_passed, printed = report(right, planted)
        if has_passed or first[1] not in printed or not printed.endswith(" accepted, 1 differing\n"):
            yield f"{family}: {what} is not caught"


def misses_of_entry(entry: Accepted) -> Iterator[str]:
    """An entry accepts its own pair of answers in its own cases, and nothing else."""
    case = ("any", "case")
    for_this_case = [Accepted("any: case", entry.slurm, entry.muster)]
    slurm = ["common", *entry.slurm.elements()]
    muster = ["common", *entry.muster.elements()]
    if judge(case, {case: slurm}, {case: muster}, for_this_case)[0] != "accepted":
        yield f"{entry}: its own answers fail"
    if judge(case, {case: slurm}, {case: muster}, [Accepted("other", entry.slurm, entry.muster)])[0] != "differing":
        yield f"{entry}: it holds for cases that it does not name"
    # An answer that has neither the lines of Slurm nor those of Muster is a third one.
    halves = [("half of the difference", ["common"])] if entry.slurm and entry.muster else []
    for what, lines in [*wrong_answers(muster), *halves]:
        if judge(case, {case: slurm}, {} if lines is None else {case: lines}, for_this_case)[0] != "differing":
            yield f"{entry}: {what} is not caught"


def main() -> None:
    if len(sys.argv) > 1:
        slurm = read(Path(sys.argv[1], "slurm"))
        muster = read(Path(sys.argv[1], "muster"))
    else:
        slurm = muster = read(HERE)
    accepted = read_accepted()
    misses = [it for family in FAMILIES for it in misses_of_family(family, slurm, muster, accepted)]
    misses += [it for entry in accepted for it in misses_of_entry(entry)]
    if report({}, {})[0]:
        misses.append("a sweep without cases passes")
    print(*misses, f"{len(FAMILIES)} families, {len(accepted)} accepted differences, {len(misses)} plants not caught", sep="\n")
    sys.exit(1 if misses else 0)


if __name__ == "__main__":
    main()
