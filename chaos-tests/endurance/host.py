"""A host with its own network, processes, name and disk, and the power switch of all hosts."""

from __future__ import annotations

import contextlib
import os
import signal
import socketserver
import subprocess
import threading
import time
from pathlib import Path
from typing import TYPE_CHECKING

from settings import SWITCH, USERS
from system import HERE, LabError, child_of, favour_session, remove_cgroup, sh, wait_for

if TYPE_CHECKING:
    from lab import Lab


class Host:
    def __init__(self, lab: Lab, name: str, number: int, program: str | None) -> None:
        self.lab, self.name, self.number, self.program = lab, name, number, program
        self.address = f"10.77.0.{number}"
        self.disk = lab.dir / "hosts" / name
        self.cgroup = lab.cgroup / name
        self.lock = threading.RLock()
        self.init = 0
        self._machine: subprocess.Popen[str] | None = None
        self._munged: subprocess.Popen[bytes] | None = None
        self._daemon: subprocess.Popen[bytes] | None = None

    @property
    def is_on(self) -> bool:
        return self._machine is not None

    def power_on(self, with_daemon: bool = True) -> None:
        with self.lock:
            if self.is_on:
                return
            self.cgroup.mkdir(parents=True, exist_ok=True)
            spaces = "--net --mount --uts --ipc --cgroup --pid --fork --kill-child --mount-proc".split()
            argv = self._in_cgroup(["unshare", *spaces, str(HERE / "boot.sh"), self.name, str(self.disk)])
            machine = subprocess.Popen(
                argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
            )
            if not machine.stdout or machine.stdout.readline() != "booted\n":
                raise LabError(f"{self.name} did not boot")
            self.init = child_of(machine) or 0
            port, mac = f"to-{self.name}", f"02:00:00:00:00:{self.number:02x}"
            sh(
                "ip",
                "-batch",
                "-",
                stdin=f"link add {port} type veth peer name eth0 address {mac} netns {self.init}\n"
                f"link set {port} master bridge0 up\n",
            )
            sh(
                "nsenter",
                "-t",
                str(self.init),
                "-n",
                "ip",
                "-batch",
                "-",
                stdin=f"address add {self.address}/24 dev eth0\nlink set eth0 up\n",
            )
            self._machine = machine
            self._munged = self._spawn(
                "munged", "-F", "--force", f"--key-file={self.lab.dir}/munge.key", "--seed-file=/run/munge/seed"
            )
            wait_for(60, Path(f"/proc/{self.init}/root/run/munge/munge.socket.2").exists, 0.1)
            if with_daemon:
                self.start_daemon()

    def power_off(self) -> None:
        """The network goes first, because a machine without power closes no connection."""
        with self.lock:
            if not self._machine:
                return
            sh("ip", "link", "delete", f"to-{self.name}")
            os.kill(self.init, signal.SIGKILL)
            for process in (self._daemon, self._munged, self._machine):
                if process:
                    process.send_signal(signal.SIGCONT)  # nsenter stops together with its child
                    process.wait(120)
            self._machine = self._munged = self._daemon = None
            remove_cgroup(self.cgroup)

    def start_daemon(self) -> None:
        with self.lock:
            if self.is_on and self.program and not self._daemon:
                self._daemon = self._spawn(self.program, "-D")

    def daemon_pid(self) -> int | None:
        daemon = self._daemon
        return child_of(daemon) if daemon else None

    def signal_daemon(self, number: signal.Signals) -> None:
        with self.lock, contextlib.suppress(ProcessLookupError):
            if self._daemon and (pid := self.daemon_pid()):
                os.kill(pid, number)
                self._daemon.send_signal(signal.SIGCONT)

    def pause_daemon(self) -> None:
        with self.lock, contextlib.suppress(ProcessLookupError):
            if pid := self.daemon_pid():
                os.kill(pid, signal.SIGSTOP)

    def stop_daemon(self, number: signal.Signals = signal.SIGKILL) -> None:
        with self.lock:
            if not self._daemon:
                return
            self.signal_daemon(number)
            try:
                self._daemon.wait(90)
            except subprocess.TimeoutExpired:
                self.lab.journal.note("daemon-does-not-stop", host=self.name)
                self.signal_daemon(signal.SIGKILL)
                self._daemon.wait(90)
            self._daemon = None

    def restart_if_crashed(self) -> None:
        """What systemd would do. No daemon should end by itself."""
        with self.lock:
            if self._daemon and (code := self._daemon.poll()) is not None:
                self.lab.journal.note("crash", host=self.name, code=code)
                self._daemon = None
                self.start_daemon()

    def processes(self) -> dict[int, str]:
        """The command lines of all processes of this host."""
        own, found = os.readlink(f"/proc/{self.init}/ns/pid"), {}
        for entry in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if os.readlink(entry / "ns/pid") == own:
                    found[int(entry.name)] = (entry / "cmdline").read_text().replace("\0", " ").strip()
        return found

    def enter(self, user: str = "root") -> list[str]:
        ids = [f"--setuid={USERS[user]}", f"--setgid={USERS[user]}"]
        return [
            "nsenter",
            f"--target={self.init}",
            "-m",
            "-n",
            "-u",
            "-i",
            "-p",
            "-C",
            f"--wdns={self.lab.dir}/work",
            *ids,
        ]

    def _in_cgroup(self, argv: list[str]) -> list[str]:
        return ["sh", "-c", 'echo 0 >"$0/cgroup.procs" && exec "$@"', str(self.cgroup), *argv]

    def _spawn(self, *argv: str) -> subprocess.Popen[bytes]:
        with (self.lab.dir / "log" / f"{self.name}.{argv[0]}").open("a") as log:
            process = subprocess.Popen(
                self._in_cgroup([*self.enter(), *argv]),
                env=self.lab.env,
                start_new_session=True,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        if argv[0] == "muster-controller":
            favour_session(process.pid)
        return process


class PowerSwitch(socketserver.ThreadingTCPServer):
    """Answers fence-agent.sh. "off" really kills all processes of the node."""

    daemon_threads = True

    def __init__(self, lab: Lab) -> None:
        class Order(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                begin = time.time()
                action, name = self.rfile.readline().decode().split()
                host = lab.hosts[name]
                with host.lock:
                    if action == "off" and host.is_on:
                        host.power_off()
                        lab.journal.note("fenced", begin, node=name)
                    self.wfile.write(b"on\n" if host.is_on else b"off\n")

        super().__init__((SWITCH, 7000), Order)
