"""The cluster of `deploy/demo up` or `deploy/peer start` in a temporary folder, with its commands and its memory."""
import os
import pwd
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

from jobs import History

DEPLOY = Path(__file__).resolve().parent.parent


class Site:
    def __init__(self, folder: Path, servers: list[str], variables: dict[str, str]) -> None:
        self.folder = folder
        # The daemons that answer sacct, by the names of their pid files.
        self.servers = servers
        self.peaks_mb: dict[str, int] = {}
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("SLURM_", "SACCT_"))}
        own = {"PATH": f"{folder}/bin:{os.environ['PATH']}", "SLURM_CONF": f"{folder}/etc/slurm.conf"}
        self.environment = inherited | own | variables

    def start(self, *command: object, output: IO[bytes] | int, user: str = "root") -> subprocess.Popen[bytes]:
        words = [str(word) for word in command]
        entry = pwd.getpwnam(user)
        return subprocess.Popen(
            words, env=self.environment, cwd=self.folder, stdout=output, user=entry.pw_uid, group=entry.pw_gid
        )

    def run(self, *command: object) -> str:
        """Returns the output of the command. If that fails, the benchmark ends."""
        # A daemon that the command leaves behind would keep a pipe open.
        with tempfile.TemporaryFile() as output:
            code = self.start(*command, output=output).wait()
            output.seek(0)
            text = output.read().decode()
        if code != 0:
            sys.exit(f"{text}{' '.join(map(str, command))}: exit code {code}")
        return text

    def await_output(self, text: str, *command: str) -> str:
        """Repeats the command until its output has the text. There is no time limit, because a history may have any size."""
        while True:
            output = self.start(*command, output=subprocess.PIPE).communicate()[0].decode()
            if text in output:
                return output
            for server in self.servers:
                if not self.is_running(server):
                    sys.exit(f"{server} has ended")
            time.sleep(1)

    def is_running(self, server: str) -> bool:
        try:
            return "VmHWM" in Path(f"/proc/{self.pid(server)}/status").read_text()
        except OSError:
            return False

    def pid(self, server: str) -> int:
        return int((self.folder / f"run/{server}.pid").read_text())

    def state_of(self, controller: str) -> Path:
        return self.folder / "state/demo" / controller

    def wipe(self, controller: str) -> None:
        """Stops it, and deletes its store."""
        os.kill(self.pid(controller), signal.SIGTERM)
        while self.is_running(controller):
            time.sleep(0.1)
        shutil.rmtree(self.state_of(controller))

    def read_peaks_mb(self) -> dict[str, int]:
        """Returns the most memory that each server has had since the last reset. `peaks_mb` keeps that of all times."""
        peaks = {}
        for server in self.servers:
            status = Path(f"/proc/{self.pid(server)}/status").read_text()
            peaks[server] = int(status.split("VmHWM:")[1].split()[0]) // 1024
            self.peaks_mb[server] = max(peaks[server], self.peaks_mb.get(server, 0))
        return peaks

    def reset_peaks(self) -> None:
        self.read_peaks_mb()
        for server in self.servers:
            Path(f"/proc/{self.pid(server)}/clear_refs").write_text("5")


@contextmanager
def muster(controllers: int) -> Iterator[Site]:
    with tempfile.TemporaryDirectory(prefix="long-history.") as folder:
        variables = {
            "MUSTER_DEMO_DIR": folder,
            "MUSTER_DEMO_CONTROLLERS": str(controllers),
            "MUSTER_DEMO_CPUS": "8",
            "MUSTER_DEMO_PROFILE": os.environ.get("MUSTER_DEMO_PROFILE", "release"),
            "MUSTER_DEMO_CONF": "AccountingStorageType=accounting_storage/slurmdbd\nPrivateData=none",
        }
        site = Site(Path(folder), [f"c{number + 1}" for number in range(controllers)], variables)
        try:
            site.run(DEPLOY / "demo", "up")
            # Other users than root run commands too.
            site.folder.chmod(0o755)
            yield site
        except (Exception, SystemExit):
            for log in sorted(site.folder.glob("log/c?.out")):
                print(f"the end of {log.name}:", *log.read_text().splitlines()[-20:], sep="\n", file=sys.stderr)
            raise
        finally:
            site.run(DEPLOY / "demo", "stop")


@contextmanager
def slurm() -> Iterator[Site]:
    """MariaDB gets a buffer pool that holds everything."""
    with tempfile.TemporaryDirectory(prefix="long-history.", ignore_cleanup_errors=True) as folder:
        variables = {
            "MUSTER_PEER_ACCOUNTING": "yes",
            "MUSTER_PEER_DATABASE": "--innodb-buffer-pool-size=4G --innodb-log-file-size=1G --local-infile",
        }
        site = Site(Path(folder), ["slurmdbd", "mariadb"], variables)
        try:
            site.folder.chmod(0o755)
            site.run(DEPLOY / "peer", "start", folder)
            yield site
        finally:
            site.run(DEPLOY / "peer", "stop", folder)


def import_into_muster(site: Site, history: History) -> None:
    writer = history.start_export(site.folder / "export")
    try:
        site.run("muster", "import", "slurm", "--from", site.folder / "export")
    finally:
        writer.kill()
        writer.wait()


def load_into_slurm(site: Site, history: History) -> None:
    statements = history.write_tables(site.folder)
    database = ["mariadb", "-S", site.folder / "run/mariadb.sock", "slurm_acct_db"]
    site.run(DEPLOY / "peer", "run", site.folder, *database, "-e", statements)


def settle(history: History) -> None:
    """Waits for followers, compactions and writes in the background: 30 seconds from 500,000 jobs on."""
    time.sleep(min(30, 30 * history.jobs / 500_000))
