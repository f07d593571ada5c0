"""The users of the site and its configuration files."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

USERS = {"root": 0, "slurm": 64030, "alice": 64101, "bob": 64102, "carol": 64103}
ACCOUNTS = {"alice": "physics", "bob": "physics", "carol": "arts"}
SWITCH = "10.77.0.254"
CPUS, LICENSES = 4, 3


@dataclass(frozen=True)
class Settings:
    """What differs between sites. The time-outs are short, so that a run has many of them."""

    fencing: bool = True
    cgroups: bool = True
    epilog: bool = False
    slurmd_timeout: int = 40
    lease: int = 60
    controllers: int = 5
    nodes: int = 6
    zone: str = "UTC"
    more: str = ""  # further lines of slurm.conf, which replace earlier ones


def slurm_conf(settings: Settings, marker: int = 1) -> str:
    """`marker` is a setting without consequences, by which a reader can tell the version."""
    hosts = "\n".join(f"SlurmctldHost=c{i}" for i in range(1, settings.controllers + 1))
    return f"""ClusterName=endurance
{hosts}
SlurmUser=slurm
StateSaveLocation=/var/lib/muster/state
SlurmdSpoolDir=/var/spool/muster
SlurmctldLogFile=/var/log/muster/controller.log
SlurmdLogFile=/var/log/muster/noded.log
SlurmctldParameters=enable_expedited_requeue,muster_election_ms=1500
SlurmdParameters=config_overrides
SchedulerParameters=requeue_delay=2
DependencyParameters=kill_invalid_depend
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageEnforce=associations,limits,qos
AccountingStoreFlags=job_comment
JobAcctGatherType=jobacct_gather/linux
PriorityType=priority/multifactor
PriorityWeightFairshare=1000
PriorityWeightAge=100000
PriorityMaxAge=30:00
PriorityDecayHalfLife=0
PriorityUsageResetPeriod=NONE
PriorityCalcPeriod=1
PreemptType=preempt/qos
PreemptMode=REQUEUE
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU=100
ProctrackType=proctrack/{"cgroup" if settings.cgroups else "linuxproc"}
TaskPlugin=task/none
{"Prolog=/bin/true" if settings.epilog else ""}
{"Epilog=/bin/true" if settings.epilog else ""}
Licenses=solver:{LICENSES},marker:{marker}
SlurmdTimeout={settings.slurmd_timeout}
KillWait=3
MinJobAge=60
ReturnToService=2
{settings.more}
NodeName=n[1-{settings.nodes}] CPUs={CPUS} RealMemory=4000
PartitionName=batch Nodes=ALL Default=YES MaxTime=INFINITE DefaultTime=10
"""


def fence_conf(settings: Settings, agent: Path) -> str:
    text = f"LeaseSec={settings.lease} FenceWindow=90 FenceRetry=5 FenceRetryMax=10\n"
    if not settings.cgroups:
        text += "ProofOfDeath=witness\n"
    if settings.fencing:
        text += f'NodeName=n[1-{settings.nodes}] Agent={agent} Parameters="ip={SWITCH}" Timeout=10\n'
    return text
