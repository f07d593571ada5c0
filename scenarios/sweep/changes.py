"""Each changing verb of sacctmgr × each condition × empty, unmatched and matching × alone and beside a matching name.

An answer has the exit code, and every record that has changed.
"""
from itertools import product

from account_state import difference, remove, set_up, state
from site_commands import Answers, Chosen, run

# The conditions of each entity, with a value that matches. The first one is the name.
CONDITIONS = {
    "account": ["name=lab", "cluster=sweep", "description=bench", "organization=uni", "parent=science", "defaultqos=high",
                "qos=high", "user=bin", "partition=short"],
    "user": ["name=bin", "account=lab", "adminlevel=none", "cluster=sweep", "defaultaccount=science", "defaultwckey=blue",
             "partition=short", "parent=science", "defaultqos=high", "wckey=green", "qos=high"],
    "qos": ["name=spare", "description=unused", "preemptmode=requeue"],
    "resource": ["name=cad", "cluster=sweep", "description=drawing", "server=one", "servertype=flexlm"],
    "coordinator": ["names=bin", "account=lab"],
    "cluster": ["name=sweep"],
}
VERBS = ["modify account where {} set maxjobs=2", "modify account where {} set description=changed", "delete account where {}",
         "modify user where {} set maxjobs=2", "modify user where {} set adminlevel=operator", "delete user where {}",
         "modify qos where {} set priority=7", "delete qos where {}",
         "modify resource where {} set count=30", "delete resource where {}",
         "delete coordinator {}", "modify cluster where {} set maxjobs=2"]
SETTINGS = {"account lab": ["maxjobs=2", "grptresmins=cpu=100", "fairshare=3", "qos=low", "defaultqos=normal", "parent=other"],
            "user daemon": ["maxjobs=2", "adminlevel=operator", "defaultaccount=lab", "qos=spare"],
            "qos high": ["priority=7", "maxwall=10", "flags=nodecay", "preempt=low"],
            "resource cad": ["count=30"]}


def answers(is_chosen: Chosen) -> Answers:
    lines = [line for line in generated() if is_chosen(f"change: {line}")]
    if not lines:
        return
    before = set_up()
    for line in lines:
        code, _ = run(f"sacctmgr -i {line}")
        changes = difference(before, state())
        yield f"change: {line}", [f"exit {code}", *changes]
        if changes:
            before = set_up()
    remove()


def generated() -> list[str]:
    lines = []
    for verb in VERBS:
        lines += [verb.format(it) for it in selections(CONDITIONS[verb.split()[1]])]
    for record, settings in SETTINGS.items():
        for setting, operator in product(settings, ["+=", "-="]):
            lines.append(f"modify {record} set {setting.replace('=', operator, 1)}")
    return lines


def selections(conditions: list[str]) -> list[str]:
    name, *others = conditions
    found = ["''", name.replace("=", "-="), *forms(name)]
    for condition in others:
        found += [f"{name} {it}" for it in forms(condition)]
        found.append(f"{forms(name)[0]} {condition}")
        # Only the unmatched one stands alone. Slurm deletes root for the others, as for `delete account where parent=`.
        found.append(forms(condition)[1])
    return found


def forms(condition: str) -> list[str]:
    """The condition empty, unmatched and matching."""
    key = condition.split("=")[0]
    return [f"{key}=", f"{key}=nosuch", condition]
