#!/usr/bin/env python3
"""Runs a Muster site under random work and random faults, and checks its promises from outside. See README.md.

The exit code is 0 if all promises have held, 1 if not, and 77 if the run cannot be tried here.
"""

from __future__ import annotations

import argparse
import dataclasses
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from pathlib import Path
from random import Random

sys.dont_write_bytecode = True

import check
import growth
import life
from faults import Faults
from lab import Lab
from load import Lane, Load
from settings import Settings
from system import LabError, cgroup_of, find_faketime, remove_cgroup, wait_for

CANNOT_TRY = 77
SETTLE_SECONDS = 600


def run_lanes(
    lab: Lab, lanes: dict[str, tuple[Lane, float]], seed: int, over: threading.Event
) -> list[threading.Thread]:
    def loop(name: str, lane: Lane, pause: float) -> None:
        dice = Random(f"{seed} {name}")
        while not over.wait(dice.uniform(0.2, 1.8) * pause):
            try:
                lane(dice)
            except Exception:  # the run goes on, and the checker fails it
                lab.journal.note("lab-error", lane=name, trace=traceback.format_exc())

    threads = [threading.Thread(target=loop, args=(name, *lane), daemon=True) for name, lane in lanes.items()]
    threads.append(threading.Thread(target=growth.watch_stalls, args=(lab, over), daemon=True))
    for thread in threads:
        thread.start()
    return threads


def settle(lab: Lab, faults: Faults) -> None:
    """Waits until the queue is empty. As the manual asks, it switches nodes on and releases held jobs."""
    dice = Random(0)

    def is_settled() -> bool:
        faults.restart_crashed(dice)
        faults.switch_on_fenced(dice)
        for row in lab.run("look", "squeue", "-h", "-tPD", "-o%i %Q %r").out.splitlines():
            job, priority, reason = row.split(maxsplit=2)
            if priority == "0":
                lab.run("late-release", "scontrol", "release", job, job=job, reason=reason)
        return lab.is_queue_empty() and lab.are_nodes_idle() and lab.do_all_vote()

    begin = time.time()
    lab.journal.note("settled", begin, done=wait_for(SETTLE_SECONDS, is_settled, 5))


def storm(lab: Lab, args: argparse.Namespace) -> None:
    over = threading.Event()
    load, faults = Load(lab, over), Faults(lab, over, args.faults)
    lanes = load.lanes() | faults.lanes() | {"sample": (lambda _: growth.sample(lab), 30)}
    threads = run_lanes(lab, lanes, args.seed, over)
    time.sleep(args.seconds)
    over.set()
    lab.journal.note("calm")
    wait_for(240, lambda: not any(thread.is_alive() for thread in threads))
    settle(lab, faults)
    lab.note_term()
    load.read_registers()
    life.take_stock(lab)


def settings_of(args: argparse.Namespace) -> Settings:
    """Eight seeds in a row have all combinations."""
    if args.mode != "storm":
        return life.SETTINGS[args.mode]
    return Settings(fencing=args.seed % 2 == 1, epilog=args.seed // 2 % 2 == 1, cgroups=args.seed // 4 % 2 == 0)


def run_inside(args: argparse.Namespace) -> int:
    lab = Lab(args.dir, args.programs, settings_of(args))
    lab.journal.note("settings", mode=args.mode, seed=args.seed, **dataclasses.asdict(lab.settings))
    try:
        if args.mode == "year":
            lab.fake_clocks()
        lab.start()
        {"storm": storm, "churn": life.churn, "year": life.year}[args.mode](lab, args)
        time.sleep(args.linger)
    except LabError as error:
        lab.journal.note("lab-error", lane="main", trace=str(error))
        print(error)
        return 1
    finally:
        lab.stop()
    return check.report(args.dir)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("mode", choices=["storm", "churn", "year", "check"])
    parser.add_argument("--seed", type=int, default=1, help="chooses the work, the faults and the kind of site")
    parser.add_argument("--seconds", type=int, default=600, help="how long a storm lasts; the limit of a churn")
    parser.add_argument("--tasks", type=int, default=20000, help="the tiny tasks of a churn")
    parser.add_argument("--faults", nargs="+", default=[], help="only these methods of faults.py")
    parser.add_argument("--dir", type=Path, help="a new folder that keeps the records; for check, an old one")
    parser.add_argument("--linger", type=int, default=0, help="seconds for which the site stays up at the end")
    parser.add_argument("--programs", type=Path, default=os.environ.get("MUSTER_BIN_DIR"))
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser.parse_args()


def main() -> int:
    args = parse_arguments()
    if args.mode == "check":
        return check.report(args.dir)
    if args.inside:
        return run_inside(args)
    missing = [tool for tool in ("ip", "nft", "munged", "unshare", "nsenter") if not shutil.which(tool)]
    if os.getuid() or missing or not args.programs or (args.mode == "year" and not find_faketime()):
        print("it needs root, MUSTER_BIN_DIR, ip, nft, munged, and for a year libfaketime")
        return CANNOT_TRY
    folder = (args.dir or Path(tempfile.mkdtemp(prefix="endurance-"))).resolve()
    folder.mkdir(parents=True, exist_ok=True)
    folder.chmod(0o755)
    # The shell is process 1, and reaps orphans. All processes of the site end with it.
    argv = [
        "unshare",
        "--net",
        "--mount",
        "--pid",
        "--fork",
        "--kill-child",
        "--mount-proc",
        "sh",
        "-c",
        '"$@"; exit $?',
        "sh",
        sys.executable,
        *sys.argv,
        "--inside",
        f"--dir={folder}",
        f"--programs={args.programs.resolve()}",
    ]
    with subprocess.Popen(argv, start_new_session=True) as site:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda *_: site.kill())
        code = site.wait()
    cgroup = cgroup_of(folder)
    wait_for(30, lambda: remove_cgroup(cgroup))
    if code == 0 and not args.dir:
        shutil.rmtree(folder)
    else:
        print(f"the records are in {folder}")
    return code


if __name__ == "__main__":
    sys.exit(main())
