"""Builds one site on one system, and measures the rows there. It runs in the namespaces of that site."""
import os
import re
import sys
from pathlib import Path

from meter import Cost, Meter, servers_mb
from rows import CHANGES, QUESTIONS, RANK
from systems import Cluster, shell, write_lines
from workload import RARE_CYCLES, SETTINGS, Workload

IDLE_S = 30


class Site:
    def __init__(self, system: str, size: int, folder: Path, cgroup: Path) -> None:
        self.workload = Workload(size)
        self.cluster = Cluster(system, folder, self.workload.user_names())
        self.meter = Meter(cgroup)
        self.costs: dict[str, Cost] = {}
        self.add_nodes()
        self.add_accounts()
        self.add_jobs()
        self.write_inputs()
        self.meter.settle(1, 10)
        self.report("idle, a minute", Cost(self.meter.rate(IDLE_S) * 60, server_mb=max(servers_mb("VmRSS").values())))
        self.cluster.configure([RARE_CYCLES], [])
        # Slurm has forgotten its counts at that reconfiguration. Now the sdiag of both systems lists the same users.
        shell("sdiag --reset")
        self.meter.settle(1, 30)
        self.meter.find_idle_rate()

    def report(self, name: str, cost: Cost) -> None:
        print(f"{self.cluster.system} {self.workload.size}: {name}: {cost.ms:.1f} ms {cost.failure}", file=sys.stderr)
        self.costs[name] = cost

    def add_nodes(self) -> None:
        conf = self.cluster.conf
        # Slurm looks only at the head of its queue, so the partition of the four real nodes comes first.
        conf.write_text(conf.read_text().replace("Default=YES", "Default=YES PriorityTier=100"))
        write_lines(conf.parent / "gres.conf", self.workload.gres_conf())
        self.meter.find_idle_rate()
        self.cluster.configure(SETTINGS, self.workload.slurm_conf())

    def add_accounts(self) -> None:
        for priority in range(10):
            shell(f"sacctmgr -i add qos $(seq -s, -f q%g {priority} 10 {self.workload.qos - 1}) Priority={priority} MaxTRESPerUser=cpu=10000")
        self.meter.settle(1, 30)
        write_lines("accounts", [f"Cluster - '{os.environ['CLUSTER']}'", *self.workload.accounts_file()])
        self.report("sacctmgr load", self.meter.cost("sacctmgr -i load accounts >/dev/null", changes=True))
        write_lines("reservations", self.workload.reservations())
        self.report("create all reservations", self.meter.cost("xargs -L1 scontrol create <reservations", changes=True))

    def add_jobs(self) -> None:
        running = len(self.cluster.submit(self.workload.running_jobs()))
        shell(f"for _ in $(seq 120); do [ $(squeue -h -t CF,R | wc -l) -lt {running} ] || exit 0; sleep 1; done; echo the nodes are not full >&2; false")
        # The queue fills faster while the schedulers have nothing to do.
        self.set_partitions("down")
        ids = self.cluster.submit(self.workload.waiting_jobs())
        self.set_partitions("up")
        os.environ.update(N=str(self.workload.size), JOB=str(ids[-3]), JOBS=",".join(map(str, ids[2::20])), NODES=self.workload.half_of_the_nodes)

    def set_partitions(self, state: str) -> None:
        shell(f"seq -f 'update partition=p%g state={state}' 0 {self.workload.racks - 1} | scontrol")

    def write_inputs(self) -> None:
        with open("text", "w") as text:
            for _ in range(30 * self.workload.size):
                text.write(f"{'0123456789' * 8:.79}\n" * 12500)
        Path("rank").write_text(RANK)
        write_lines("crontab", [f"#SCRON -p p0 -t 5\n{n} 3 1 1 * true" for n in range(10)])
        write_lines("trace", self.workload.trace())

    def measure(self, only: str, tries: int) -> None:
        def chosen(rows: dict[str, str]) -> dict[str, str]:
            has_all = self.cluster.system == "Muster"
            return {name: row for name, row in rows.items() if re.search(only, name) and (has_all or not name.startswith("muster"))}

        # The tries of a row are far apart, because a controller may reuse an answer for a moment. Expensive rows get only one.
        for _ in range(tries):
            for name, command in chosen(QUESTIONS).items():
                best = self.costs.get(name)
                if not best or best.ms < 1000:
                    self.meter.settle(0.1, 5)
                    cost = self.meter.cost(command, changes=False)
                    self.report(name, best if best and best.ms < cost.ms and not cost.failure else cost)
        for name, command in chosen(CHANGES).items():
            self.report(name, self.meter.cost("exec 9>gate; flock 9; " + command, changes=True))
