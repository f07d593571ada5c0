"""A site on one machine, installed as the manual says. Each host has its own network, processes, name and disk.

    c1 … c5 (10.77.0.1 …) ─┐
    n1 … n6 (10.77.0.11 …) ─┼─ bridge ── the power switch (10.77.0.254)
    login   (10.77.0.100)  ─┘

It must run in private network, mount and process namespaces, which endurance.py makes.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from host import Host, PowerSwitch
from journal import OK, REFUSED, UNKNOWN, Event, Journal
from settings import ACCOUNTS, SWITCH, USERS, Settings, fence_conf, slurm_conf
from system import HERE, LabError, cgroup_of, favour_session, find_faketime, sh, wait_for

# After these messages a command is known to have changed nothing. After any other failure that is unknown.
REFUSALS = re.compile(
    r"Invalid job id|already (finished|completing)|no longer pending|is pending execution|not running|not suspended"
    r"|Job dependency problem|Requested operation is presently disabled|Only batch jobs|Invalid node state"
    r"|Requested nodes are busy|overlaps|stale base|reservation is invalid"
)


class Lab:
    def __init__(self, folder: Path, programs: Path, settings: Settings) -> None:
        self.dir, self.programs, self.settings = folder, programs, settings
        self.journal = Journal(folder / "journal")
        self.cgroup = cgroup_of(folder)
        self.controllers = [Host(self, f"c{i}", i, "muster-controller") for i in range(1, settings.controllers + 1)]
        self.nodes = [Host(self, f"n{i}", 10 + i, "muster-noded") for i in range(1, settings.nodes + 1)]
        self.login = Host(self, "login", 100, None)
        self.hosts = {host.name: host for host in (*self.controllers, *self.nodes, self.login)}
        self.env = {
            "PATH": f"{folder}/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "TZ": settings.zone,
            "ENDURANCE": str(folder),
        }
        self.ahead = 0
        self._rules: dict[str, list[str]] = {}
        self._rules_lock = threading.Lock()

    def run(
        self, kind: str, *argv: str, user: str = "root", host: Host | None = None, seconds: float = 120, **facts: Any
    ) -> Event:
        """Runs a command, by default on the login host, and records its outcome."""
        event = Event(kind, argv=list(argv), facts={"user": user, **facts})
        process = subprocess.Popen(
            [*(host or self.login).enter(user), *argv],
            env=self.env,
            process_group=0,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        try:
            event.out, event.err = process.communicate(timeout=seconds)
            event.code = process.returncode
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            event.out, event.err = process.communicate(timeout=60)
        event.end = time.time()
        event.outcome = OK if event.code == 0 else UNKNOWN
        # scancel exits with 0 after some errors, as in Slurm. srun and salloc have the exit code of their job.
        if REFUSALS.search(event.err) and kind != "interact":
            event.outcome = REFUSED
        elif kind == "interact" and event.code == facts["exit"]:
            event.outcome = OK
        return self.journal.add(event)

    def must(self, *argv: str, host: Host | None = None) -> str:
        event = self.run("setup", *argv, host=host, seconds=240)
        if not event.ok:
            raise LabError(f"{' '.join(argv[:4])}: {event.err.strip() or 'no answer'}")
        return event.out

    def status(self, seconds: float = 20) -> list[dict[str, Any]]:
        event = self.run("look", "muster", "status", "--json", seconds=seconds)
        return list(json.loads(event.out)["replicas"]) if event.ok else []

    def leader(self) -> Host | None:
        return next((self.hosts[row["name"]] for row in self.status() if row["leader"]), None)

    def note_term(self) -> None:
        """Records Raft's term. The leader has not changed between two equal terms."""
        event = self.run("look", "muster", "status", "--json", seconds=20)
        if event.ok:
            self.journal.note("term", event.begin, term=json.loads(event.out)["term"])

    def do_all_vote(self) -> bool:
        roles = [row["role"] for row in self.status()]
        return len(roles) == len(self.controllers) and set(roles) <= {"leader", "follower"}

    def are_nodes_idle(self) -> bool:
        return self.run("look", "sinfo", "-hN", "-o%T").out.split() == ["idle"] * len(self.nodes)

    def is_queue_empty(self) -> bool:
        listing = self.run("look", "squeue", "-h", "-o%i %T %r")
        return listing.ok and not listing.out

    def drop(self, owner: str, links: Iterable[tuple[Host, Host]], percent: int = 100) -> None:
        """The bridge silently drops the packets from the first to the second host of each link, until the next call."""
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        with self._rules_lock:
            self._rules[owner] = [f"ip saddr {a.address} ip daddr {b.address} {chance} drop" for a, b in links]
            rules = "\n".join(rule for some in self._rules.values() for rule in some)
            sh(
                "nft",
                "-f",
                "-",
                stdin="flush ruleset\ntable bridge faults { chain forward {\n"
                f"type filter hook forward priority 0;\n{rules}\n}}\n}}\n",
            )

    def fake_clocks(self) -> None:
        """From now on, new processes of all hosts follow the file `clock`."""
        self.set_clocks_ahead(self.ahead)
        self.env |= {
            "LD_PRELOAD": str(find_faketime()),
            "FAKETIME_TIMESTAMP_FILE": str(self.dir / "clock"),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "NO_FAKE_STAT": "1",
            "FAKETIME_DISABLE_SHM": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        }

    def set_clocks_ahead(self, seconds: int) -> None:
        self.ahead = seconds
        (self.dir / "clock.new").write_text(f"+{seconds}\n")
        (self.dir / "clock.new").rename(self.dir / "clock")

    def start(self) -> None:
        favour_session(os.getpid())
        self._make_files()
        sh(
            "ip",
            "-batch",
            "-",
            stdin="link set lo up\nlink add bridge0 address 02:00:00:00:00:fe type bridge\n"
            f"address add {SWITCH}/24 dev bridge0\nlink set bridge0 up\n",
        )
        threading.Thread(target=PowerSwitch(self).serve_forever, daemon=True).start()
        for host in self.hosts.values():
            host.power_on(with_daemon=False)
        self._install()
        if not wait_for(240, lambda: self.do_all_vote() and self.are_nodes_idle(), 2):
            raise LabError("the cluster did not come up")
        self.must("sacctmgr", "-i", "add", "account", "physics,arts,register")
        self.must("sacctmgr", "-i", "add", "qos", "low")
        self.must("sacctmgr", "-i", "add", "qos", "high", "priority=10", "preempt=low")
        for user, account in ACCOUNTS.items():
            self.must(
                "sacctmgr",
                "-i",
                "add",
                "user",
                user,
                f"account={account}",
                "qos=normal,low,high",
                "defaultqos=normal",
                "maxjobs=12",
            )

    def stop(self) -> None:
        for host in self.hosts.values():
            host.power_off()

    def _make_files(self) -> None:
        for name, mode in (("bin", 0o755), ("log", 0o755), ("conf", 0o755), ("work", 0o1777), ("ledger", 0o1777)):
            (self.dir / name).mkdir()
            (self.dir / name).chmod(mode)
        for name in ("job.sh", "fence-agent.sh"):
            shutil.copy(HERE / name, self.dir)
        for name in ("muster", "muster-controller", "muster-noded"):
            (self.dir / "bin" / name).touch()
            sh("mount", "--bind", self.programs / name, self.dir / "bin" / name)
        sh(self.dir / "bin/muster", "links")
        (self.dir / "munge.key").write_bytes(os.urandom(128))
        (self.dir / "munge.key").chmod(0o600)
        # The users and the names of the hosts exist only in this mount namespace.
        upper, scratch = self.dir / "etc/upper", self.dir / "etc/scratch"
        upper.mkdir(parents=True)
        scratch.mkdir()
        (upper / "slurm").mkdir()
        new = {name: uid for name, uid in USERS.items() if uid}
        (upper / "passwd").write_text(
            "root:x:0:0::/root:/bin/bash\n"
            + "".join(f"{name}:x:{uid}:{uid}::{self.dir}/work:/bin/bash\n" for name, uid in new.items())
        )
        (upper / "group").write_text("".join(f"{name}:x:{uid}:\n" for name, uid in USERS.items()))
        (upper / "hosts").write_text(
            "127.0.0.1 localhost\n" + "".join(f"{host.address} {host.name}\n" for host in self.hosts.values())
        )
        (upper / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        sh("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={upper},workdir={scratch}", "etc", "/etc")

    def _install(self) -> None:
        """The first hour of docs/operating/install.md, without systemd."""
        first = self.controllers[0]
        for host in self.controllers:
            os.chown(host.disk / "log/muster", USERS["slurm"], USERS["slurm"])
        for folder in (first.disk / "etc", self.dir / "conf"):
            (folder / "slurm.conf").write_text(slurm_conf(self.settings))
            (folder / "fence.conf").write_text(fence_conf(self.settings, self.dir / "fence-agent.sh"))
        self.must("muster", "init", "--prepare", host=first)
        first.start_daemon()
        tokens = re.findall(r"muster join (\S+)", self.must("muster", "init", host=first))
        for hosts, token in zip((self.controllers[1:], [*self.nodes, self.login]), tokens, strict=True):
            for host in hosts:
                self.must("muster", "join", token, "--no-start", host=host)
                host.start_daemon()
