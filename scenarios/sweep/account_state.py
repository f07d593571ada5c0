"""The accounts with which the cases of changes begin, and everything that sacctmgr can change."""
import shlex
from collections.abc import Iterable

from site_commands import must, output, run

# These users exist on every host.
SETUP = ["add qos high description=urgent preemptmode=cancel flags=denyonlimit",
         "add qos low description=cheap",
         "add qos spare description=unused preemptmode=requeue",
         "add account science description=research organization=uni maxjobs=9",
         "add account lab parent=science description=bench organization=uni grptresmins=cpu=1000",
         "add account other description=guests organization=firm qos=low,normal defaultqos=low",
         "add user daemon account=lab,other defaultaccount=other wckey=red",
         "add user bin account=lab,science defaultaccount=science wckey=blue,green defaultwckey=blue",
         "add user bin account=lab partition=short",
         "add user sys account=other adminlevel=operator",
         "modify user where name=bin account=lab set qos=high,normal defaultqos=high",
         "add coordinator account=lab,other names=daemon,bin",
         "add resource cad server=one servertype=flexlm description=drawing count=10 cluster=sweep allowed=50",
         "add resource fem server=two count=20 cluster=sweep allowed=10"]
REMOVAL = ["delete user daemon,bin,sys,games,man",
           "delete account lab,science,other,new,spin",
           "modify cluster sweep set qos=normal defaultqos=-1 maxjobs=-1",
           "modify user root set adminlevel=admin maxjobs=-1",
           "modify account root set description='default root account'",
           "modify qos normal set priority=0",
           "delete qos high,low,spare,extra",
           "delete resource cad,fem,sim"]
LISTS = {"association": "format=account,parentname,user,partition,fairshare,maxjobs,grpjobs,grptresmins,qos,defaultqos,minprio",
         "user": "withcoord format=user,defaultaccount,adminlevel,coordinators",
         "account": "format=account,description,organization",
         "wckey": "format=user,wckey",
         "qos": "format=name,priority,flags,preempt,maxwall",
         "resource": "format=name,server,count,allocated"}


def state() -> set[str]:
    """One line for each record. The names of a list are sorted."""
    records = set()
    # One process prints all lists, each after its prompt and its command.
    text = output(script(f"list {entity} {words}" for entity, words in LISTS.items()))
    for part in text.split("sacctmgr: list ")[1:]:
        entity = part.split()[0]
        for line in part.splitlines():
            cells = [",".join(sorted(cell.split(","))) for cell in line.split("|")]
            if len(cells) > 1:
                records.add(f"{entity} {'|'.join(cells)}")
    return records


def difference(before: set[str], after: set[str]) -> list[str]:
    return sorted([f"lost {it}" for it in before - after] + [f"new {it}" for it in after - before])


def set_up() -> set[str]:
    remove()
    must(script(SETUP))
    return state()


def remove() -> None:
    run(script(REMOVAL))


def script(commands: Iterable[str]) -> str:
    return "sacctmgr -inP <<<" + shlex.quote("\n".join(commands))
