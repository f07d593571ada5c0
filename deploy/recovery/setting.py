"""What is measured, and the folder in which that happens."""
import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

PROFILES = {
    "muster": ("default", "agents", "resume", "tuned", "preempt", "spare"),
    "slurm": ("default", "tuned", "preempt", "spare"),
}
READY_S_MAX = 240


@dataclass(frozen=True)
class Setting:
    system: str
    profile: str
    folder: Path
    has_queue: bool

    @property
    def is_muster(self) -> bool:
        return self.system == "muster"

    @property
    def is_tuned(self) -> bool:
        return self.profile in ("tuned", "preempt", "spare")

    @property
    def has_checks(self) -> bool:
        """Whether the site has a health check and an epilog."""
        return self.is_tuned or self.profile == "resume"

    def make_folder(self) -> None:
        for name in "bin dev etc faults log run spool state told".split():
            (self.folder / name).mkdir(parents=True)
        os.environ["SLURM_CONF"] = f"{self.folder}/etc/slurm.conf"
        os.environ["PATH"] = f"{self.folder}/bin:{os.environ['PATH']}:/usr/sbin"
        os.environ["MUSTER_HOME"] = f"{self.folder}/home"
        if self.is_muster:
            # Other users must be able to run the commands, wherever they were built.
            sh(f"cp {Path(os.environ['MUSTER_BIN_DIR'])}/muster {self.folder}/bin/")
            for name in "sbatch srun squeue sinfo scontrol scancel sacct".split():
                (self.folder / "bin" / name).symlink_to("muster")
            for name in ("muster-controller", "muster-noded"):
                (self.folder / "bin" / name).symlink_to(Path(os.environ["MUSTER_BIN_DIR"], name).resolve())

    def wait_for(self, what: str, is_ready: Callable[[], bool]) -> None:
        end = time.time() + READY_S_MAX
        while not is_ready():
            if time.time() > end:
                sys.exit(f"{what} did not get ready; see {self.folder}/log")
            time.sleep(0.5)

    def spawn(self, name: str, line: str) -> subprocess.Popen[bytes]:
        with open(self.folder / "log" / name, "a") as log:
            return subprocess.Popen(f"exec {line}", shell=True, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def program(self, name: str, text: str) -> Path:
        path = self.folder / "etc" / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return path


def sh(line: str, check: bool = True) -> str:
    done = subprocess.run(line, shell=True, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if check and done.returncode:
        sys.exit(f"{line}: {done.stdout}")
    return done.stdout.strip()


def table(line: str) -> dict[str, str]:
    """The lines that a command prints, by their first word."""
    pairs = (row.partition(" ") for row in sh(line, check=False).splitlines())
    return {first: rest for first, _, rest in pairs}


def rows(path: Path) -> list[list[str]]:
    return [line.split() for line in path.read_text().splitlines()] if path.exists() else []
