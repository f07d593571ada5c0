"""Measures the processor time and the memory that a command costs, in itself and in all daemons."""
import os
import resource
import signal
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from rows import PRELUDE

SERVERS = ("muster-controll", "slurmctld", "slurmdbd", "mariadbd", "slurmrestd")
ROW_LIMIT_S = 240


@dataclass
class Cost:
    ms: float
    wall_s: float = 0
    command_mb: int = 0
    server_mb: int = 0
    lines: int = 0
    failure: str = ""


class Meter:
    """The daemons and their children stay in the cgroup `daemons`. This program and its commands leave it."""

    def __init__(self, cgroup: Path) -> None:
        self.stat = cgroup / "daemons/cpu.stat"
        self.idle_ms_per_s = 0.0
        (cgroup / "commands/cgroup.procs").write_text("0")

    def daemons_ms(self) -> float:
        return int(self.stat.read_text().split()[1]) / 1000

    def rate(self, seconds: float) -> float:
        """The daemons' processor time, ms a second."""
        before, start = self.daemons_ms(), time.monotonic()
        time.sleep(seconds)
        return (self.daemons_ms() - before) / (time.monotonic() - start)

    def settle(self, window_s: float, at_most_s: float) -> None:
        end = time.monotonic() + at_most_s
        while self.rate(window_s) > 2 * self.idle_ms_per_s + 15 and time.monotonic() < end:
            pass

    def find_idle_rate(self) -> None:
        self.idle_ms_per_s = sorted(self.rate(1) for _ in range(7))[2]

    def cost(self, command: str, changes: bool) -> Cost:
        """The cost of a command that `changes` something includes the daemons' work until they are idle again."""
        before_mb, before_ms, start = servers_mb("VmHWM", reset=True), self.daemons_ms(), time.monotonic()
        with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
            shell = subprocess.Popen(["bash", "-c", PRELUDE + command], stdin=subprocess.DEVNULL, stdout=output, stderr=errors, process_group=0)
            timer = threading.Timer(ROW_LIMIT_S, os.killpg, (shell.pid, signal.SIGKILL))
            timer.start()
            _, status, usage = os.wait4(shell.pid, 0)
            timer.cancel()
            wall_s = time.monotonic() - start
            if changes:
                self.settle(1, 30)
            daemons_ms = self.daemons_ms() - before_ms - self.idle_ms_per_s * (time.monotonic() - start)
            output.seek(0)
            errors.seek(0)
            # A new process inherits the peak of this one.
            has_own_peak = usage.ru_maxrss > resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
            return Cost(
                ms=(usage.ru_utime + usage.ru_stime) * 1000 + max(daemons_ms, 0),
                wall_s=wall_s,
                command_mb=usage.ru_maxrss // 1024 if has_own_peak else 0,
                server_mb=max(size - before_mb.get(pid, size) for pid, size in servers_mb("VmHWM").items()),
                lines=sum(part.count(b"\n") for part in iter(lambda: output.read(1 << 16), b"")),
                failure=f"status {status}: {errors.read(200).decode(errors='replace')!r}" if status else "",
            )


def servers_mb(field: str, reset: bool = False) -> dict[str, int]:
    """A size from /proc/PID/status for each server of this PID namespace. `reset` clears its peak first."""
    sizes = {}
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "comm").read_text().startswith(SERVERS):
                if reset:
                    (process / "clear_refs").write_text("5")
                sizes[process.name] = int((process / "status").read_text().split(f"{field}:")[1].split()[0]) // 1024
        except (OSError, IndexError):
            continue  # it has just ended
    return sizes
