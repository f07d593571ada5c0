"""The nine questions of sacct, and what each of them costs."""
import os
import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from jobs import DAY_S, History
from progress import progress
from sites import Site

ALL_DAYS = 1900
# A question that takes less than this gets more tries, because one late wake-up can double its time.
SHORT_S = 1
SHORT_TRIES = 12
# A controller may reuse an answer for a moment.
PAUSE_S = 1


@dataclass
class Cost:
    # None: the command has failed.
    lines: int | None
    seconds: float
    command_mb: int
    # The most by which one server has grown.
    server_mb: int

    def cells(self) -> list[object]:
        return ["failed" if self.lines is None else self.lines, f"{self.seconds:.4f}", self.command_mb, self.server_mb]


def cost_titles(system: str) -> list[str]:
    return ["lines", f"{system} s", "command MB", "server MB"]


def last_days(history: History, days: int) -> str:
    moments = (history.until_s - days * DAY_S, history.until_s)
    start, end = (time.strftime("%FT%T", time.localtime(moment)) for moment in moments)
    return f"-S {start} -E {end}"


def questions(history: History) -> Iterator[tuple[str, str]]:
    year, five_years = last_days(history, 365), last_days(history, ALL_DAYS)
    yield "one job", f"-j {history.jobs // 2}"
    yield "a day, with steps", f"-a {last_days(history, 1)}"
    yield "a month, with steps", f"-a {last_days(history, 30)}"
    yield "a busy user, five years", f"-X -u 65534 {five_years}"
    yield "one name, five years", f"-aX --name align_77 {five_years}"
    yield "one node, a year", f"-aX -N r77 {year}"
    yield "out of memory, a year", f"-aX -s OOM {year}"
    yield "a year, with steps", f"-a {year}"
    yield "five years", f"-aX {five_years}"


def ask_all(sites: list[Site], history: History) -> dict[str, list[Cost]]:
    """The sites take turns, because the speed of a virtual machine changes from minute to minute."""
    costs = {}
    for name, options in questions(history):
        with progress(f"asking: {name}"):
            rounds = [ask_each(sites, options)]
            is_short = all(it.seconds < SHORT_S for it in rounds[0])
            while len(rounds) < (SHORT_TRIES if is_short else 2):
                rounds.append(ask_each(sites, options))
        costs[name] = [best_of(tries) for tries in zip(*rounds)]
    return costs


def ask_each(sites: list[Site], options: str) -> list[Cost]:
    costs = []
    for site in sites:
        time.sleep(PAUSE_S)
        costs.append(ask(site, options))
    return costs


def best_of(tries: Sequence[Cost]) -> Cost:
    """The best time and the highest memory."""
    return Cost(
        lines=tries[0].lines if all(it.lines == tries[0].lines for it in tries) else None,
        seconds=min(it.seconds for it in tries),
        command_mb=max(it.command_mb for it in tries),
        server_mb=max(it.server_mb for it in tries),
    )


def ask(site: Site, options: str) -> Cost:
    site.reset_peaks()
    before = site.read_peaks_mb()
    lines, seconds, command_mb = time_sacct(site, options, "root")
    grown_mb = max(peak - before[server] for server, peak in site.read_peaks_mb().items())
    return Cost(lines, seconds, command_mb, grown_mb)


def time_sacct(site: Site, options: str, user: str) -> tuple[int | None, float, int]:
    """Returns the lines of the answer, the seconds, and the command's peak memory in MB."""
    with tempfile.TemporaryFile() as answer:
        start = time.perf_counter()
        command = site.start("sacct", "-nP", *options.split(), output=answer, user=user)
        _, status, usage = os.wait4(command.pid, 0)
        seconds = time.perf_counter() - start
        answer.seek(0)
        lines = None if status else sum(1 for _ in answer)
    return lines, seconds, usage.ru_maxrss // 1024
