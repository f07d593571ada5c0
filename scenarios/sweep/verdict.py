"""Compares the answers of Slurm and Muster. A line may differ only if accepted.txt has both answers exactly."""
import json
import re
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Literal, NamedTuple

HERE = Path(__file__).parent
MANUAL = HERE / "../../docs/reference/compatibility.md"

# The lines of each answer, by the family and the name of the case.
Sheet = dict[tuple[str, str], list[str]]
Verdict = Literal["equal", "accepted", "differing"]


class Difference(NamedTuple):
    """The lines that only Slurm has, and those that only Muster has."""
    slurm: tuple[str, ...]
    muster: tuple[str, ...]


NO_ANSWER = Difference(("an answer",), ("no answer",))


@dataclass
class Accepted:
    # A pattern of "FAMILY: NAME".
    cases: str
    slurm: Counter[str] = field(default_factory=Counter)
    muster: Counter[str] = field(default_factory=Counter)


def read(path: Path) -> Sheet:
    """Reads a file of answers, or all files of a folder."""
    files = sorted(path.glob("*.jsonl")) if path.is_dir() else [path]
    rows = [json.loads(line) for file in files for line in file.read_text().splitlines()]
    return {(family, name): lines for family, name, lines in rows}


@cache
def read_accepted() -> list[Accepted]:
    manual = " ".join(MANUAL.read_text().split())
    entries: list[Accepted] = []
    for line in (HERE / "accepted.txt").read_text().splitlines():
        label, _, text = (part.strip() for part in line.partition(":"))
        if label == "Manual":
            if text not in manual:
                raise SystemExit(f"sweep: accepted.txt quotes words that compatibility.md does not have: {text}")
        elif label == "Cases" and entries and not entries[-1].slurm and not entries[-1].muster:
            entries[-1].cases += f"|{text}"
        elif label == "Cases":
            entries.append(Accepted(text))
        elif label == "Slurm":
            entries[-1].slurm[text] += 1
        elif label == "Muster":
            entries[-1].muster[text] += 1
        elif line and not line.startswith("#"):
            raise SystemExit(f"sweep: accepted.txt has a line without a known label: {line}")
    return entries


def judge(case: tuple[str, str], slurm: Sheet, muster: Sheet, accepted: list[Accepted]) -> tuple[Verdict, list[Difference]]:
    """Returns the verdict on a case, and the differences that are not accepted."""
    if case not in muster:
        return "differing", [NO_ANSWER]
    of_slurm = Counter(line.strip() for line in slurm[case])
    of_muster = Counter(line.strip() for line in muster[case])
    if of_slurm == of_muster:
        return "equal", []
    only_slurm = of_slurm - of_muster
    only_muster = of_muster - of_slurm
    for entry in accepted:
        if re.search(entry.cases, ": ".join(case)) and entry.slurm <= only_slurm and entry.muster <= only_muster:
            only_slurm -= entry.slurm
            only_muster -= entry.muster
    if not only_slurm and not only_muster:
        return "accepted", []
    return "differing", by_key(list(only_slurm.elements()), list(only_muster.elements()))


def by_key(slurm: list[str], muster: list[str]) -> list[Difference]:
    def lines_of(key: str, lines: list[str]) -> tuple[str, ...]:
        return tuple(line for line in lines if key_of(line) == key)

    return [Difference(lines_of(key, slurm), lines_of(key, muster)) for key in dict.fromkeys(map(key_of, slurm + muster))]


def key_of(line: str) -> str:
    return line.partition("=")[0] if "=" in line else ""


def compare(slurm: Sheet, muster: Sheet) -> bool:
    """Prints the differences that are not accepted, and the counts of each family. Returns whether there is none."""
    accepted = read_accepted()
    counts: dict[str, Counter[Verdict]] = defaultdict(Counter)
    cases_of: dict[Difference, list[str]] = defaultdict(list)
    for case in slurm:
        verdict, differences = judge(case, slurm, muster, accepted)
        counts[case[0]][verdict] += 1
        for difference in differences:
            cases_of[difference].append(": ".join(case))
    print_differences(cases_of)
    for family, count in counts.items():
        print(f"{family}: {count.total()} cases, {count['equal']} equal, {count['accepted']} accepted, {count['differing']} differing")
    return bool(slurm) and not cases_of


def print_differences(cases_of: dict[Difference, list[str]]) -> None:
    """One cause often shows in hundreds of cases, so each difference stands only under its first case."""
    last_heading = ""
    for difference, (first, *others) in cases_of.items():
        heading = f"{first} (and {len(others)} more)" if others else first
        if heading != last_heading:
            print(heading)
        last_heading = heading
        for line in difference.slurm:
            print(f"  Slurm:  {line}")
        for line in difference.muster:
            print(f"  Muster: {line}")
