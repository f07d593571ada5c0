"""The records and jobs with which the cases of admin.py begin, and the jobs that they submit after their changes.

    faculty           has the QOS normal, high and small. carl is its coordinator
      lab             ann and bob, who are in the group team. It is their default account
      dept            ann
    guests            has the QOS normal. olga is an Operator
      visitors        eve

dan has no account, and no account has the QOS spare. The partitions open and own have the nodes first and second.
"""
from typing import NamedTuple


class Job(NamedTuple):
    user: str
    options: str


class Scene(NamedTuple):
    # Commands of sacctmgr, and lines of bash that run after them.
    records: list[str]
    lines: list[str]
    # The jobs before the changes and after them, by their labels.
    old_jobs: dict[str, Job]
    new_jobs: dict[str, Job]


# These jobs wait until the job `gate` ends, which it does after the changes.
GATED = "-d afterany:gate"

PLAIN = Scene(
    records=["add qos high,spare",
             "add qos small maxjobsperuser=1",
             "add account faculty qos=normal,high,small defaultqos=normal",
             "add account guests",
             "add account lab,dept parent=faculty",
             "add account visitors parent=guests",
             "add user ann account=lab,dept defaultaccount=lab",
             "add user bob account=lab",
             "add user carl account=faculty",
             "add coordinator account=faculty names=carl",
             "add user olga account=guests adminlevel=operator",
             "add user eve account=visitors"],
    lines=["scontrol create partitionname=open nodes=first,second",
           "scontrol create partitionname=own nodes=first,second"],
    old_jobs={"running ann": Job("ann", "-p own -q high -w first"),
              "running bob": Job("bob", "-p open -q small -w first"),
              "running eve": Job("eve", "-p open -w first"),
              "limited bob": Job("bob", "-p open -q small"),
              "gated ann": Job("ann", f"-p own -q high {GATED}"),
              "gated ann in dept": Job("ann", f"-p open -A dept {GATED}"),
              "gated eve": Job("eve", f"-p own {GATED}")},
    new_jobs={"new ann": Job("ann", "-p open"),
              "new ann with high": Job("ann", "-p own -q high"),
              "new ann with spare": Job("ann", "-p open -q spare"),
              "new bob": Job("bob", "-p own -A lab -n2"),
              "new eve": Job("eve", "-p own"),
              "new dan": Job("dan", "-p open")})

# The changes of this scene create the reservation course.
UNRESERVED = PLAIN._replace(
    new_jobs={"new ann": Job("ann", "-p open"),
              "new ann in course": Job("ann", "-p open --reservation=course"),
              "new ann of dept in course": Job("ann", "-p open -A dept --reservation=course"),
              "new eve in course": Job("eve", "-p open --reservation=course"),
              "new root in course": Job("root", "-p open --reservation=course"),
              "new bob on second": Job("bob", "-p own -w second")})

RESERVED = UNRESERVED._replace(
    lines=[*PLAIN.lines, "scontrol create reservation=course nodes=second start=now duration=600 accounts=lab"],
    old_jobs={"running eve": PLAIN.old_jobs["running eve"],
              "running ann in course": Job("ann", "-p open --reservation=course"),
              "gated bob in course": Job("bob", f"-p open --reservation=course {GATED}"),
              "gated eve": PLAIN.old_jobs["gated eve"]})

# The jobs with one licence end before bob can start, so it does not matter whether backfill plans licences.
LICENSED = PLAIN._replace(
    records=["add resource cad server=flex count=4 cluster=sweep allowed=100", *PLAIN.records],
    old_jobs={"running ann with 2": Job("ann", "-p open -L cad@flex:2 -w first"),
              "limited bob with 3": Job("bob", "-p open -L cad@flex:3"),
              "gated eve with 1": Job("eve", f"-p own -L cad@flex:1 -t 10 {GATED}"),
              "gated ann": Job("ann", f"-p open {GATED}")},
    new_jobs={"new eve": Job("eve", "-p open"),
              "new ann with 1": Job("ann", "-p own -L cad@flex:1 -t 10"),
              "new ann with 5": Job("ann", "-p own -L cad@flex:5"),
              "new bob with fem": Job("bob", "-p own -L fem@flex:1")})
