"""Samples of what the daemons use, and of how long the hosts wait for a processor."""

from __future__ import annotations

import contextlib
import os
import re
import threading
import time
from pathlib import Path
from typing import Any

from host import Host
from lab import Lab


def disk_use(folder: Path) -> tuple[int, int]:
    """The kB and the number of entries below a folder."""
    blocks = entries = 0
    for parent, folders, files in os.walk(folder):
        for name in folders + files:
            with contextlib.suppress(OSError):
                blocks += os.lstat(os.path.join(parent, name)).st_blocks
                entries += 1
    return blocks // 2, entries


def measure(host: Host) -> dict[str, int] | None:
    pid = host.daemon_pid()
    try:
        status = Path(f"/proc/{pid}/status").read_text()
        times = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        descriptors = len(os.listdir(f"/proc/{pid}/fd"))
    except OSError:
        return None
    values = {key: int(value) for key, value in re.findall(r"(\w+):\s+(\d+)", status)}
    disk, files = disk_use(host.disk / ("spool" if host in host.lab.nodes else "lib"))
    return {
        "pid": pid or 0,
        "memory_kb": values.get("RssAnon", 0),
        "threads": values["Threads"],
        "descriptors": descriptors,
        "cpu_ticks": sum(map(int, times)),
        "disk_kb": disk,
        "files": files,
        "log_kb": disk_use(host.disk / "log")[0],
    }


def sample(lab: Lab, **facts: Any) -> None:
    hosts = {host.name: values for host in (*lab.controllers, *lab.nodes) if (values := measure(host))}
    lab.journal.note("sample", load=os.getloadavg()[0], hosts=hosts, **facts)


def seconds_starved(host: Host) -> float:
    """For how long all processes of the host have waited for a processor."""
    with contextlib.suppress(OSError):
        return int((host.cgroup / "cpu.pressure").read_text().rpartition("total=")[2]) / 1e6
    return 0


def watch_stalls(lab: Lab, over: threading.Event) -> None:
    """Records when this machine was too busy to run a host, so that the checker can tell load from faults."""
    while not over.is_set():
        begin, before = time.time(), {host: seconds_starved(host) for host in lab.hosts.values()}
        over.wait(4)
        starved = [
            host.name
            for host, old in before.items()
            if old and seconds_starved(host) - old > 0.85 * (time.time() - begin)
        ]
        if starved:
            lab.journal.note("stall", begin, hosts=starved)
