"""What the lab needs of this machine: programs, processes and cgroups."""

from __future__ import annotations

import contextlib
import os
import subprocess
import time
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent


class LabError(Exception):
    """The lab could not be set up, or a step of the manual has failed."""


def sh(*argv: str | Path, stdin: str = "") -> str:
    done = subprocess.run([str(a) for a in argv], input=stdin, text=True, capture_output=True, timeout=120)
    if done.returncode:
        raise LabError(f"{' '.join(map(str, argv))}: {done.stderr.strip()}")
    return done.stdout


def wait_for(seconds: float, is_true: Callable[[], object], pause: float = 1) -> bool:
    deadline = time.monotonic() + seconds
    while not is_true():
        if time.monotonic() > deadline:
            return False
        time.sleep(pause)
    return True


def child_of(process: subprocess.Popen[Any]) -> int | None:
    """The process that unshare or nsenter has forked."""

    def children() -> list[str]:
        with contextlib.suppress(OSError):
            return Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
        return []

    wait_for(20, lambda: children() or process.poll() is not None, 0.05)
    return next(map(int, children()), None)


def favour_session(pid: int) -> None:
    """Triples the share of the processors that the kernel gives to the session of a controller, or of all commands."""
    with contextlib.suppress(OSError):
        Path(f"/proc/{pid}/autogroup").write_text("-5")


def find_faketime() -> Path | None:
    return next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)


def cgroup_of(folder: Path) -> Path:
    tree = Path(sh("findmnt", "-fnt", "cgroup2", "-o", "TARGET").strip())
    return tree / f"endurance-{zlib.crc32(bytes(folder)):08x}"


def remove_cgroup(group: Path) -> bool:
    for folder, _, _ in os.walk(group, topdown=False):
        with contextlib.suppress(OSError):
            os.rmdir(folder)
    return not group.exists()
