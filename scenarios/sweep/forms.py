"""Each form of a value, such as `=`, `+=`, `-=` and lists, for `scontrol update` and the limits of sacctmgr.

An answer has the exit code, and the values that the record has afterwards if they have changed.
"""
from collections.abc import Iterator
from typing import NamedTuple

from conditions_cases import table
from pages import text_fields
from site_commands import Answers, Chosen, must, run

# A key that takes a list, with the two items that it has at first and a third one.
PARTITION = {"Nodes": "n1 n2 n3", "AllowAccounts": "one two three", "DenyAccounts": "one two three", "AllowGroups": "bash dash zsh",
             "AllowQos": "normal one two", "DenyQos": "normal one two", "AllocNodes": "n1 n2 n3"}
RESERVATION = {"Nodes": "n1 n2 n3", "Users": "bash dash zsh", "Accounts": "one two three", "Groups": "bash dash zsh",
               "Flags": "maint ignore_jobs flex", "QOS": "normal one two"}
LIST_FORMS = ["={c}", "={a},{c}", "+={c}", "+={a}", "-={a}", "-={c}", "-={a},{b}", "=+{c}", "=-{a}", "=+{c},-{a}"]
# Slurm ignores the operator for the other keys of a partition, and replaces the list. Muster refuses it.
PLAIN_FORMS = LIST_FORMS[:2]
# A limit is cpu=10,mem=2G at first.
TRES_FORMS = ["=cpu=4", "=cpu=-1", "=cpu+=4", "=cpu-=4", "=cpu-=40", "=mem+=1G", "=node+=2", "=node-=2", "=cpu+=1,mem=1G", "+=cpu=4"]
LIMITS = "cli/src/commands/sacctmgr/parse/limits.rs"
TRES_ROW = r'^    option\("(\w+)", .*Form::Tres\)'
ACCOUNTING = ["account one two three", "qos one two", "user dash zsh account=one,two,three"]


class Case(NamedTuple):
    create: str
    change: str
    show: str
    delete: str


def answers(is_chosen: Chosen) -> Answers:
    cases = [case for case in (*of_scontrol(), *of_sacctmgr()) if is_chosen(case.change)]
    if not cases:
        return
    for record in ACCOUNTING:
        must(f"sacctmgr -i add {record}")
    for case in cases:
        yield case.change, answer(case)
    for record in reversed(ACCOUNTING):
        run(f"sacctmgr -i delete {record.partition(' account=')[0]}")


def of_scontrol() -> Iterator[Case]:
    for key, items in PARTITION.items():
        first, changes = forms_of(key, items, LIST_FORMS if key == "Nodes" else PLAIN_FORMS)
        create = f"scontrol create PartitionName=forms {'' if key == 'Nodes' else 'Nodes=n1'} {first}"
        for change in changes:
            yield Case(create, f"scontrol update PartitionName=forms {change}", "scontrol show partition forms",
                       "scontrol delete PartitionName=forms")
    for key, items in RESERVATION.items():
        first, changes = forms_of(key, items, LIST_FORMS)
        others = f"{'' if key == 'Nodes' else 'Nodes=n1'} {'' if key in ('Users', 'Accounts', 'Groups') else 'Users=root'}"
        create = f"scontrol create ReservationName=forms StartTime=2036-01-01 Duration=60 {others} {first}"
        for change in changes:
            yield Case(create, f"scontrol update ReservationName=forms {change}", "scontrol show reservation forms",
                       "scontrol delete ReservationName=forms")
    for change in ["Accounts=-three", "Accounts-=three", "Accounts=+three"]:
        yield Case("scontrol create ReservationName=alone StartTime=2036-01-01 Duration=60 Nodes=n1 Users=root",
                   f"scontrol update ReservationName=alone {change}", "scontrol show reservation alone",
                   "scontrol delete ReservationName=alone")


def forms_of(key: str, items: str, forms: list[str]) -> tuple[str, list[str]]:
    """The first setting of the key, and its changes."""
    a, b, c = items.split()
    return f"{key}={a},{b}", [key + form.format(a=a, b=b, c=c) for form in forms]


def of_sacctmgr() -> Iterator[Case]:
    # Other rows are further names of these limits.
    limits = [it for it in dict.fromkeys(table(LIMITS, TRES_ROW)) if it.startswith("grp") or "per" in it]
    for limit in limits:
        for form in TRES_FORMS:
            yield Case(f"sacctmgr -i modify qos two set {limit}=cpu=10,mem=2G,node=-1", f"sacctmgr -i modify qos two set {limit}{form}",
                       f"echo Limit=$(sacctmgr -nP show qos two format={limit})", "true")
    for form in TRES_FORMS:
        yield Case("sacctmgr -i modify account two set grptres=cpu=10,mem=2G,node=-1", f"sacctmgr -i modify account two set grptres{form}",
                   "echo Limit=$(sacctmgr -nP show association account=two user= format=grptres)", "true")


def answer(case: Case) -> list[str]:
    run(case.create)
    before = dict(text_fields(case.show))
    code, _ = run(case.change)
    after = dict(text_fields(case.show))
    run(case.delete)
    changed = [f"{key}={value}" for key, value in after.items() if before.get(key) != value]
    return [f"exit={code}", *changed]
