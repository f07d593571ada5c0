"""The faults. Controllers and nodes have lanes of their own, so that faults of both overlap.

Each fault is recorded with the nodes that it has silenced or switched off. Only that can excuse the end of a job.
"""

from __future__ import annotations

import contextlib
import itertools
import re
import shutil
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from random import Random
from typing import Any

from host import Host
from lab import Lab
from load import Lane
from system import wait_for


def between(some: Sequence[Host], others: Sequence[Host]) -> list[tuple[Host, Host]]:
    return [link for a, b in itertools.product(some, others) for link in ((a, b), (b, a))]


def names(hosts: Sequence[Host]) -> list[str]:
    return [host.name for host in hosts]


class Faults:
    def __init__(self, lab: Lab, over: threading.Event, only: Sequence[str] = ()) -> None:
        self.lab, self.over = lab, over
        self.of_controllers = self._deck(
            only,
            self.kill_controllers,
            self.pause_controllers,
            self.kill_all_controllers,
            self.switch_off_controllers,
            self.isolate_leader,
            self.deafen_leader,
            self.part_leader_from_nodes,
            self.split_rooms,
            self.make_ring,
            self.lose_packets,
            self.replace_disk,
            self.roll_controllers,
            self.transfer,
            self.lose_majority,
        )
        self.of_nodes = self._deck(
            only,
            self.kill_daemon,
            self.pause_daemon,
            self.switch_off_node,
            self.cut_node,
            self.cut_rack,
            self.roll_nodes,
            self.switch_off_all_nodes,
            self.cut_all_nodes,
        )
        self.of_lost_nodes = self._deck(only, self.lose_node)
        self.kept_off: set[str] = set()

    @staticmethod
    def _deck(only: Sequence[str], *faults: Lane) -> Lane:
        """A lane that has each fault once, in a random order, before any comes again."""
        wanted = [fault for fault in faults if not only or fault.__name__ in only]
        left: list[Lane] = []

        def draw(dice: Random) -> None:
            if not left:
                left.extend(dice.sample(wanted, len(wanted)))
            if left:
                left.pop()(dice)

        return draw

    def lanes(self) -> dict[str, tuple[Lane, float]]:
        return {
            "controller-faults": (self.of_controllers, 12),
            "node-faults": (self.of_nodes, 25),
            "lost-nodes": (self.of_lost_nodes, 60),
            "systemd": (self.restart_crashed, 3),
            "repair": (self.switch_on_fenced, 20),
        }

    def restart_crashed(self, _: Random) -> None:
        for host in self.lab.hosts.values():
            host.restart_if_crashed()

    def switch_on_fenced(self, _: Random) -> None:
        for node in self.lab.nodes:
            if not node.is_on and node.name not in self.kept_off:
                begin = time.time()
                node.power_on()
                self.lab.journal.note("repaired", begin, node=node.name)

    @contextlib.contextmanager
    def _fault(self, name: str, hosts: Sequence[Host], **facts: Any) -> Iterator[dict[str, Any]]:
        """Records the fault at its end, with the facts that were added meanwhile."""
        begin = time.time()
        try:
            yield facts
        finally:
            self.lab.journal.note("fault", begin, name=name, hosts=names(hosts), **facts)

    def _for(
        self, seconds: float, hosts: Sequence[Host], harm: Callable[[Host], None], mend: Callable[[Host], None]
    ) -> None:
        for host in hosts:
            harm(host)
        self.over.wait(seconds)
        for host in hosts:
            mend(host)

    def _drop(self, seconds: float, owner: str, links: Sequence[tuple[Host, Host]], percent: int = 100) -> None:
        self.lab.drop(owner, links, percent)
        self.over.wait(seconds)
        self.lab.drop(owner, [])

    def _controllers(self, dice: Random, count: int, with_leader: float = 0.7) -> list[Host]:
        order = dice.sample(self.lab.controllers, len(self.lab.controllers))
        if dice.random() < with_leader and (leader := self.lab.leader()):
            order.sort(key=lambda host: host is not leader)
        return order[:count]

    def _others(self, some: Sequence[Host]) -> list[Host]:
        return [host for host in self.lab.hosts.values() if host not in some]

    def _length(self, dice: Random) -> float:
        """Well below SlurmdTimeout, near it, or beyond it and the lease."""
        timeout, lease = self.lab.settings.slurmd_timeout, self.lab.settings.lease
        return dice.choice([dice.uniform(1, 8), dice.uniform(8, timeout - 12), dice.uniform(timeout, 1.4 * lease)])

    def _outage_length(self, dice: Random) -> float:
        """Beyond SlurmdTimeout, the lease, and a time limit of one minute."""
        return max(self.lab.settings.slurmd_timeout, self.lab.settings.lease, 60) + dice.uniform(15, 35)

    def _await_brief_job(self) -> None:
        """Waits until a job with a time limit of one minute has just begun, so that an outage outlasts its limit."""

        def has_begun() -> bool:
            listing = self.lab.run("look", "squeue", "-h", "-tR", "-o%l %M", seconds=10).out
            return bool(re.search(r"(?m)^1:00 0:0[2-9]$", listing))

        wait_for(40, has_begun, 2)

    def kill_controllers(self, dice: Random) -> None:
        hosts = self._controllers(dice, dice.randint(1, 2))
        with self._fault("kill_controllers", hosts):
            self._for(dice.uniform(0, 25), hosts, Host.stop_daemon, Host.start_daemon)

    def pause_controllers(self, dice: Random) -> None:
        hosts = self._controllers(dice, dice.randint(1, 2))
        with self._fault("pause_controllers", hosts):
            self._for(self._length(dice), hosts, Host.pause_daemon, lambda host: host.signal_daemon(signal.SIGCONT))

    def switch_off_controllers(self, dice: Random) -> None:
        hosts = self._controllers(dice, dice.randint(1, 2))
        with self._fault("switch_off_controllers", hosts):
            self._for(dice.uniform(2, 30), hosts, Host.power_off, Host.power_on)

    def lose_majority(self, dice: Random) -> None:
        hosts = self._controllers(dice, len(self.lab.controllers) // 2 + 1, 0.5)
        with self._fault("lose_majority", hosts, outage=True):
            self._for(self._length(dice), hosts, Host.stop_daemon, Host.start_daemon)

    def kill_all_controllers(self, dice: Random) -> None:
        hosts = self._controllers(dice, len(self.lab.controllers), 0)
        with self._fault("kill_all_controllers", hosts, outage=True):
            self._for(self._length(dice), hosts, Host.stop_daemon, Host.start_daemon)

    def isolate_leader(self, dice: Random) -> None:
        hosts = self._controllers(dice, 1, 1)
        others = dice.choice([self._others(hosts), [host for host in self.lab.controllers if host not in hosts]])
        with self._fault("isolate_leader", hosts, away_from=names(others)):
            self._drop(self._length(dice), "controllers", between(hosts, others))

    def deafen_leader(self, dice: Random) -> None:
        [leader] = self._controllers(dice, 1, 1)
        with self._fault("deafen_leader", [leader]):
            self._drop(self._length(dice), "controllers", [(host, leader) for host in self._others([leader])])

    def part_leader_from_nodes(self, dice: Random) -> None:
        """The leader's link to the compute network fails. The nodes still reach four controllers."""
        hosts = self._controllers(dice, 1, 1)
        with self._fault("part_leader_from_nodes", hosts, outage=True):
            self._drop(self._length(dice), "controllers", between(hosts, self.lab.nodes))

    def split_rooms(self, dice: Random) -> None:
        nodes = dice.sample(self.lab.nodes, dice.randint(0, 2))
        room = self._controllers(dice, len(self.lab.controllers) // 2) + nodes
        with self._fault("split_rooms", room, silent=names(nodes)):
            self._drop(self._length(dice), "controllers", between(room, self._others(room)))

    def make_ring(self, dice: Random) -> None:
        """Each controller reaches only its two neighbours, so each sees another majority."""
        ring = self._controllers(dice, len(self.lab.controllers))
        links = [
            (a, b) for (i, a), (j, b) in itertools.permutations(enumerate(ring), 2) if 1 < abs(i - j) < len(ring) - 1
        ]
        with self._fault("make_ring", ring):
            self._drop(self._length(dice), "controllers", links)

    def lose_packets(self, dice: Random) -> None:
        hosts = list(self.lab.hosts.values())
        with self._fault("lose_packets", [], outage=True):
            self._drop(dice.uniform(10, 40), "controllers", list(itertools.product(hosts, hosts)), 10)

    def replace_disk(self, dice: Random) -> None:
        """By docs/operating/controllers.md, "Replace a failed controller or a lost disk"."""
        [host] = self._controllers(dice, 1, 0.5)
        with self._fault("replace_disk", [host]):
            host.stop_daemon()
            for entry in (host.disk / "lib/muster/state/endurance" / host.name).iterdir():
                if entry.is_dir():
                    shutil.rmtree(entry)
                else:
                    entry.unlink()
            (host.disk / "lib/muster/controller.state").unlink(missing_ok=True)
            self.over.wait(dice.uniform(0, 10))
            host.start_daemon()
            self.lab.run("manual", "muster", "replica", "add", host.name, host=host, seconds=240)

    def roll_controllers(self, dice: Random) -> None:
        hosts = self._controllers(dice, len(self.lab.controllers), 0)
        with self._fault("roll_controllers", hosts):
            for host in hosts:
                host.stop_daemon(signal.SIGTERM)
                host.start_daemon()
                time.sleep(2)
                wait_for(90, self.lab.do_all_vote)

    def transfer(self, dice: Random) -> None:
        hosts = self._controllers(dice, 1, 0)
        with self._fault("transfer", hosts):
            self.lab.run("transfer", "muster", "replica", "transfer", hosts[0].name, host=hosts[0])

    def kill_daemon(self, dice: Random) -> None:
        nodes = dice.sample(self.lab.nodes, dice.randint(1, 2))
        with self._fault("kill_daemon", nodes, silent=names(nodes)):
            self._for(self._length(dice), nodes, Host.stop_daemon, Host.start_daemon)

    def pause_daemon(self, dice: Random) -> None:
        nodes = dice.sample(self.lab.nodes, 1)
        with self._fault("pause_daemon", nodes, silent=names(nodes)):
            self._for(self._length(dice), nodes, Host.pause_daemon, lambda node: node.signal_daemon(signal.SIGCONT))

    def switch_off_node(self, dice: Random) -> None:
        nodes = dice.sample(self.lab.nodes, dice.choice([1, 1, 2]))
        self.kept_off = set(names(nodes))
        with self._fault("switch_off_node", nodes, silent=names(nodes), off=names(nodes)):
            self._for(self._length(dice), nodes, Host.power_off, Host.power_on)
        self.kept_off = set()

    def cut_node(self, dice: Random) -> None:
        """From all hosts, or only from the controllers."""
        nodes = dice.sample(self.lab.nodes, 1)
        others = dice.choice([self._others(nodes), self.lab.controllers])
        with self._fault("cut_node", nodes, silent=names(nodes), away_from=names(others)):
            self._drop(self._length(dice), "nodes", between(nodes, others))

    def lose_node(self, dice: Random) -> None:
        """Each failover starts SlurmdTimeout again, so only so long a cut surely ends in a fence or with the lease."""
        [node] = dice.sample(self.lab.nodes, 1)
        boot = node.init
        with self._fault("lose_node", [node], silent=[node.name]):
            self.lab.drop("lost", between([node], self._others([node])))
            wait_for(2.5 * self.lab.settings.lease, lambda: self.over.is_set() or not node.is_on or node.init != boot)
            self.lab.drop("lost", [])

    def cut_rack(self, dice: Random) -> None:
        nodes = dice.sample(self.lab.nodes, 4)
        with self._fault("cut_rack", nodes, silent=names(nodes)):
            self._drop(
                dice.uniform(5, self.lab.settings.slurmd_timeout - 12), "nodes", between(nodes, self._others(nodes))
            )

    def switch_off_all_nodes(self, dice: Random) -> None:
        nodes = self.lab.nodes
        self._await_brief_job()
        self.kept_off = set(names(nodes))
        with self._fault("switch_off_all_nodes", nodes, silent=names(nodes), off=names(nodes)) as facts:
            for node in nodes:
                node.power_off()
            facts["all_silent"] = time.time()
            time.sleep(self._outage_length(dice))
            for node in nodes:
                node.power_on()
        self.kept_off = set()

    def cut_all_nodes(self, dice: Random) -> None:
        """From the other hosts, or also from each other, which ends their leases."""
        nodes = self.lab.nodes
        others = dice.choice([self._others(nodes), list(self.lab.hosts.values())])
        self._await_brief_job()
        with self._fault("cut_all_nodes", nodes, silent=names(nodes), away_from=names(others)) as facts:
            self.lab.drop("nodes", between(nodes, others))
            facts["all_silent"] = time.time()
            time.sleep(self._outage_length(dice))
            self.lab.drop("nodes", [])

    def roll_nodes(self, _: Random) -> None:
        for node in self.lab.nodes:
            with self._fault("roll_nodes", [node], silent=[node.name]):
                node.stop_daemon(signal.SIGTERM)
                node.start_daemon()
                time.sleep(2)
