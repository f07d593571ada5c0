"""A user who submits jobs and looks at the queue while a cluster does something else."""
import math
import re
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from sites import Site

# Ordinary users that each Debian has. The first one submits the jobs.
USERS = ["nobody", "daemon", "bin", "sys"]
COMMANDS = [["sbatch", "-D", "/", "-o", "/dev/null", "--wrap", "true"], ["squeue"]]
PAUSE_S = 0.2


@contextmanager
def traffic(site: Site, report: list[str]) -> Iterator[None]:
    """Adds the times of the commands and the number of elections to the report."""
    seconds: dict[str, list[float]] = {command[0]: [] for command in COMMANDS}
    failures: list[str] = []
    done = threading.Event()

    def use() -> None:
        while True:
            for command in COMMANDS:
                start = time.perf_counter()
                if site.start(*command, output=subprocess.DEVNULL, user=USERS[0]).wait() != 0:
                    failures.append(command[0])
                seconds[command[0]].append(time.perf_counter() - start)
            if done.wait(PAUSE_S):
                return

    first_term = term(site)
    thread = threading.Thread(target=use)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    for name, times in seconds.items():
        times.sort()
        p99 = times[math.ceil(0.99 * len(times)) - 1]
        report.append(f"{name}: {len(times)} calls, {failures.count(name)} failed, p99 {p99:.3f} s, longest {times[-1]:.3f} s")
    report.append(f"elections: {term(site) - first_term}")


def term(site: Site) -> int:
    """Each election begins a new term of Raft."""
    status = site.await_output(" term ", "muster", "status")
    return int(re.findall(r" term (\d+)", status)[0])
