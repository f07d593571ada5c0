"""The verbs of sacctmgr × its entities × conditions. An answer has the exit code, the output, and what has changed."""
from itertools import product

from site_commands import Answers, Chosen, must, output, run

# These users exist on every host.
TREE = ["add account science description=research organization=uni",
        "add account lab parent=science description=bench organization=uni",
        "add account other description=guests organization=firm",
        "add user daemon account=lab,other defaultaccount=other",
        "add user bin account=lab,science defaultaccount=science",
        "add user bin account=lab partition=short",
        "add user sys account=other adminlevel=operator",
        "modify user where name=bin account=lab set qos=high,normal defaultqos=high"]
CONDITIONS = ["name={own}", "{own}", "{own} where cluster=sweep", "{own} where account=lab", "{own} where user=daemon",
              "{own} where user=bin partition=short", "{own} where partition=short", "{own} where qos=high", "{own} where user=nobody",
              "where account=lab", "where account=lab,science", "where account=lab user=daemon", "where user=daemon",
              "where user=daemon,bin account=lab", "where parent=science", "where partition=short", "where defaultqos=high",
              "where defaultaccount=other", "where description=bench", "where organization=firm", "where adminlevel=operator",
              "where name=nosuch", "where account=LAB", "{own} where cluster=nosuch", "{own} where colour=red"]
OWN_NAMES = {"account": "lab", "user": "bin"}
COLUMNS = {"account": "account,description,organization", "user": "user,defaultaccount,adminlevel",
           "account withassoc": "account,user,partition", "user withassoc": "user,account,partition",
           "association": "account,user,partition"}
STATE = """sacctmgr -nP list association format=account,parentname,user,partition,maxjobs,qos,defaultqos
sacctmgr -nP list user format=user,defaultaccount,adminlevel"""


def answers(is_chosen: Chosen) -> Answers:
    lines = [line for line in generated() if is_chosen(f"sacctmgr {line}")]
    if not lines:
        return
    must("sacctmgr -i add qos high")
    before = build_tree()
    for line in lines:
        code, printed = run(f"sacctmgr -i {line}")
        after = state()
        changes = [f"lost {it}" for it in before - after] + [f"new {it}" for it in after - before]
        yield f"sacctmgr {line}", [f"exit {code}", *sorted(" ".join(it.split()) for it in printed.splitlines()), *sorted(changes)]
        if changes:
            build_tree()
    remove_tree()
    must("sacctmgr -i delete qos high")


def generated() -> list[str]:
    lines = []
    for (entity, columns), condition in product(COLUMNS.items(), CONDITIONS):
        if own := OWN_NAMES.get(entity.split()[0], "{own}" not in condition and "name=" not in condition):
            lines.append(f"-nP list {entity} {condition.format(own=own)} format={columns}")
    for (entity, own), condition in product(OWN_NAMES.items(), CONDITIONS):
        lines.append(f"modify {entity} {condition.format(own=own)} set MaxJobs=2")
        lines.append(f"delete {entity} {condition.format(own=own)}")
    return lines


def state() -> set[str]:
    return set(output(STATE).splitlines())


def build_tree() -> set[str]:
    remove_tree()
    must(" && ".join(f"sacctmgr -i {line}" for line in TREE))
    return state()


def remove_tree() -> None:
    run("sacctmgr -i delete user daemon,bin,sys; for name in lab science other; do sacctmgr -i delete account $name; done")
