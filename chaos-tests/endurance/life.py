"""A long life: what is left at rest, a churn of tiny tasks, and a year in leaps of the clock."""

from __future__ import annotations

import argparse
import itertools
import os
import re
import signal
import time
from datetime import datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

import growth
from lab import Lab
from record import SACCT_FIELDS
from settings import USERS, Settings
from system import find_faketime, wait_for

ZONE = ZoneInfo("Europe/Berlin")
RETENTION = """SlurmctldParameters=muster_snapshot_dir=/var/lib/backup,muster_snapshot_count=3,muster_election_ms=1500
PriorityDecayHalfLife=7-0
PriorityUsageResetPeriod=QUARTERLY
PurgeJobAfter=6months
PurgeStepAfter=30days
ArchiveJobs=yes
ArchiveDir=/var/lib/backup"""
SETTINGS = {
    "churn": Settings(slurmd_timeout=300, lease=300),
    "year": Settings(slurmd_timeout=300, lease=300, zone=ZONE.key, more=f"{RETENTION}\nScronParameters=enable"),
}
AT_REST = re.compile(r"boot\.sh|^sleep infinity|^munged |^muster-(noded|controller) -D$")
REMEMBERED = re.compile(r"\.muster-\d+-")  # the link in which commands remember a controller
HOUR, DAY = 3600, 86400


def stock(lab: Lab, name: str, *argv: str, unwanted: str | None = None) -> str:
    """`unwanted` is a pattern that a cluster at rest does not print."""
    return lab.run("stock", "env", "SLURM_TIME_FORMAT=%s", *argv, seconds=300, name=name, unwanted=unwanted).out


def note_leftovers(lab: Lab) -> None:
    for host in lab.hosts.values():
        left = [f"the process {line!r}" for line in host.processes().values() if not AT_REST.search(line)]
        left += [f"the cgroup {path.parent.relative_to(host.cgroup)}" for path in host.cgroup.glob("*/*/cgroup.procs")]
        left += [
            f"the file {path}"
            for path in Path(f"/proc/{host.init}/root/dev/shm").iterdir()
            if "faketime" not in path.name and not (path.is_symlink() and REMEMBERED.match(path.name))
        ]
        left += [f"the file {path.relative_to(host.disk)}" for path in host.disk.glob("spool/muster/*/*")]
        for what in left[:10]:
            lab.journal.note("leftover", host=host.name, what=what)


def leap(lab: Lab, seconds: int) -> None:
    """All clocks go ahead while the controllers are stopped, so that cluster time follows at once."""
    for host in lab.controllers:
        host.stop_daemon(signal.SIGKILL)
    lab.set_clocks_ahead(lab.ahead + seconds)
    time.sleep(1.5)
    for host in lab.controllers:
        host.start_daemon()
    wait_for(120, lab.leader)


def take_stock(lab: Lab) -> None:
    wait_for(240, lambda: not lab.run("look", "squeue", "-h", "-tall").out, 10)
    stock(lab, "squeue", "squeue", "-h", "-tall", unwanted=r"\S")
    # Without their ids, sacct leaves out jobs that were never eligible, as in Slurm.
    newest = max(map(int, lab.must("sacct", "-aXnP", "-S2020-01-01", "-oJobIDRaw").split()), default=0)
    ids = ",".join(map(str, range(max(1, newest - 10000), newest + 50)))
    stock(lab, "sacct", "sacct", "-aDXnP", f"-o{SACCT_FIELDS}", f"-j{ids}")
    stock(
        lab,
        "steps",
        "sacct",
        "-aDnP",
        "-S2020-01-01",
        "-oJobID,State,End",
        unwanted="RUNNING|PENDING|SUSPENDED|Unknown",
    )
    stock(lab, "nodes", "scontrol", "-o", "show", "nodes", unwanted=r"CPUAlloc=[1-9]|AllocMem=[1-9]|State=(?!IDLE )")
    stock(lab, "licenses", "scontrol", "-o", "show", "licenses", unwanted=r" Used=[1-9]")
    stock(lab, "limits", "scontrol", "show", "assoc_mgr", unwanted=r"Jobs(Accrue)?(P[UA])?=\w+\((?!0\))")
    stock(lab, "fences", "muster", "fence", "list", unwanted=r"(?m)^\d+ ")
    stock(lab, "sshare", "sshare", "-anP", "-oUser,RawUsage")
    stock(lab, "audit", "muster", "audit")
    stock(lab, "events", "sacctmgr", "-P", "list", "events", "All_Time")
    note_leftovers(lab)
    growth.sample(lab)
    stock(lab, "doctor", "muster", "doctor")
    if find_faketime() and not lab.ahead:
        # sreport has only hours that are over.
        for host in lab.hosts.values():
            host.power_off()
        lab.fake_clocks()
        lab.set_clocks_ahead(2 * HOUR)
        for host in lab.hosts.values():
            host.power_on()
        report = [
            "sreport",
            "-nP",
            "-tseconds",
            "cluster",
            "AccountUtilizationByUser",
            "start=2020-01-01",
            "end=now",
            "format=login,used",
        ]
        time.sleep(75)
        stock(lab, "sreport", *report)


def churn(lab: Lab, args: argparse.Namespace) -> None:
    """Rounds of a thousand tasks, and some steps. Each round ends with a sample."""
    lab.must("sacctmgr", "-i", "modify", "user", "alice", "set", "maxjobs=-1")
    growth.sample(lab, tasks=0)
    deadline, done = time.monotonic() + args.seconds, 0
    while done < args.tasks and time.monotonic() < deadline:
        lab.run("churn", "sbatch", "--array=1-950", "-o/dev/null", "--wrap=exit 0", user="alice")
        lab.run("churn", "sbatch", "--array=1-50%4", "-N2", "-o/dev/null", "--wrap=srun true", user="bob")
        if not wait_for(900, lab.is_queue_empty, 5):
            break
        done += 1000
        growth.sample(lab, tasks=done)
    states = lab.must("sacct", "-aXnP", "-S2020-01-01", "-oState").split()
    if states != ["COMPLETED"] * done:
        lab.journal.note("expectation", wanted=f"{done} COMPLETED", got=f"{states.count('COMPLETED')} of {len(states)}")
    time.sleep(120)
    growth.sample(lab, tasks=done)
    take_stock(lab)


def expect(lab: Lab, what: str, wanted: object, got: object) -> None:
    if wanted != got:
        lab.journal.note("expectation", day=f"{now(lab):%F %R}", what=what, wanted=str(wanted), got=str(got))


def now(lab: Lab) -> datetime:
    return datetime.fromtimestamp(time.time() + lab.ahead, ZONE)


def stops(first: datetime) -> list[datetime]:
    """Noon of the last day of 14 months, and of the days before and after each change of daylight saving time.

    Only the first days of a leap are booked day by day, so each month has to end early in a leap.
    """
    noons = [(first + timedelta(days)).replace(hour=12, minute=0, second=0) for days in range(1, 427)]
    changes = [pair for pair in itertools.pairwise(noons) if pair[0].utcoffset() != pair[1].utcoffset()]
    return sorted({*(noon for noon in noons if (noon + timedelta(1)).day == 1), *itertools.chain(*changes)})


def rotate_logs(lab: Lab) -> None:
    """What the packaged logrotate file does. Afterwards no process should hold an old log."""
    for host in (host for host in (*lab.controllers, *lab.nodes) if host.is_on):
        for log in list((host.disk / "log/muster").glob("*.log")):
            owner = log.stat()
            log.rename(log.with_suffix(f".{now(lab):%F}"))
            log.touch(0o640)
            os.chown(log, owner.st_uid, owner.st_gid)
        host.signal_daemon(signal.SIGUSR2)


def work_for_a_day(lab: Lab) -> None:
    today = now(lab)
    wait_for(60, lambda: lab.run("look", "sinfo", "-hN", "-nn[1-5]", "-o%T").out.count("*") == 0, 2)
    step = lab.run("day", "srun", "-N4", "-wn[1-4]", "-t5", "hostname", user="alice")
    expect(lab, "srun", ["n1", "n2", "n3", "n4"], sorted(step.out.split()) or step.err)
    expect(
        lab, "sbatch --wait", 3, lab.run("day", "sbatch", "-W", "-t5", "-o/dev/null", "--wrap=exit 3", user="bob").code
    )
    expect(lab, "muster renew", "", lab.run("day", "muster", "renew").err)
    expect(
        lab,
        "the long job",
        "RUNNING 0",
        " ".join(lab.run("day", "squeue", "-h", "-nlong", "-OState,RestartCnt").out.split()),
    )
    tomorrow = f"{today + timedelta(1):%F}"

    def starts() -> list[str]:
        return [
            *re.findall(r"StartTime=(\S+)", lab.run("look", "scontrol", "show", "reservation", "course").out),
            *lab.run("look", "squeue", "-h", "-nnightly", "-o%S").out.split(),
        ]

    wanted = [f"{tomorrow}T09:00:00", f"{tomorrow}T04:30:00"]
    wait_for(30, lambda: starts() == wanted, 3)
    expect(lab, "the next reservation and cron job", wanted, starts())
    lab.run("day", "muster", "doctor", "--no-jobs", day=f"{today:%F}")
    lab.run("day", "sshare", "-anP", "-oUser,RawUsage", day=f"{today:%F}")
    rotate_logs(lab)
    growth.sample(lab, day=f"{today:%F}")


def year(lab: Lab, _: argparse.Namespace) -> None:
    """One job runs for all the time. A node and a controller are off for so long that their certificates expire."""
    for host in lab.controllers:
        (host.disk / "lib/backup").mkdir()
        os.chown(host.disk / "lib/backup", USERS["slurm"], USERS["slurm"])
    (lab.dir / "work/table").write_text("#SCRON -t5 -J nightly -o /dev/null\n30 4 * * * true\n")
    lab.run("day", "scrontab", "table", user="bob")
    lab.run("day", "sbatch", "-Jlong", "-wn1", "-tUNLIMITED", "--wrap=sleep 7200", user="carol")
    lab.must(
        "scontrol",
        "create",
        "reservation=course",
        "users=alice",
        "starttime=09:00",
        "duration=60",
        "nodes=n5",
        "flags=daily",
    )
    first, sleepers = now(lab), [lab.nodes[-1], lab.controllers[-1]]
    for number, stop in enumerate(stops(first)):
        for host in sleepers if number == 1 else ():
            host.power_off()
        leap(lab, int(stop.timestamp() - now(lab).timestamp()))
        work_for_a_day(lab)
    for host in sleepers:
        host.power_on()
    expect(lab, "the return of a controller", True, wait_for(120, lab.do_all_vote, 5))
    time.sleep(130)
    months = [
        datetime(first.year + (first.month + i) // 12, (first.month + i) % 12 + 1, 1, tzinfo=ZONE) for i in range(13)
    ]
    for begin, end in itertools.pairwise(months):
        used = lab.must(
            "sreport",
            "-nP",
            "-tseconds",
            "cluster",
            "AccountUtilizationByUser",
            "users=carol",
            f"start={begin:%F}",
            f"end={end:%F}",
            "format=used",
        )
        expect(
            lab, f"the long job's seconds in {begin:%B}", str(int(end.timestamp() - begin.timestamp())), used.strip()
        )
    oldest = min(lab.must("sacct", "-aXnP", "-S2020-01-01", "-sCD,F", "-Enow", "-oEnd").split())
    expect(lab, f"a purge of {oldest}", True, oldest >= f"{now(lab) - timedelta(220):%F}")
    lab.must("scontrol", "delete", "reservation=course")
    lab.must("scancel", "-nlong")
    lab.run("day", "scrontab", "-r", user="bob")
    take_stock(lab)
