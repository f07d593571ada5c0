"""Random sequences of changes of sacctmgr, many of them wrong. An answer has the exit code and the changed records of each step."""
import re
from random import Random

from account_state import difference, remove, set_up, state
from site_commands import Answers, Chosen, run

SEQUENCES = 40
STEPS = 12
# A word in capitals is replaced with one of its values.
VALUES = {
    "ACCOUNT": ["lab", "science", "other", "new", "spin"],
    # Only Slurm deletes science, which has all accounts of a user. The steps after that would not be comparable.
    "LEAF": ["lab", "nosuch", "other", "new", "spin"],
    "USER": ["daemon", "bin", "sys", "games"],
    "QOS": ["high", "low", "normal", "extra"],
    "SETTING": ["maxjobs=2", "maxjobs=-1", "grpjobs=3", "fairshare=4", "grptresmins=cpu=50", "minpriothresh=5", "maxjobs+=1",
                "maxjobs=many", "qos=QOS", "qos=QOS,spare", "qos+=QOS", "qos-=QOS", "qos=", "defaultqos=QOS", "defaultqos=-1"],
    "NEW": ["maxjobs=2", "fairshare=4", "qos=QOS", "qos+=QOS", "defaultqos=QOS"],
    "PARTITION": ["short", "retired"],
}
CHANGES = ["add account new parent=ACCOUNT NEW", "add account spin NEW", "add user USER account=ACCOUNT NEW",
           "add user USER account=ACCOUNT partition=PARTITION", "add qos extra maxwall=10",
           "add coordinator account=ACCOUNT names=USER",
           "modify account ACCOUNT set SETTING", "modify account ACCOUNT set SETTING", "modify account ACCOUNT set parent=ACCOUNT",
           "modify user USER set SETTING", "modify user USER where account=ACCOUNT set SETTING",
           "modify user USER where partition= set SETTING", "modify user USER set defaultaccount=ACCOUNT",
           "modify user USER set newname=man", "modify cluster sweep set qos=", "modify qos high set preempt+=QOS",
           "delete user USER", "delete user USER account=ACCOUNT", "delete account LEAF", "delete qos spare",
           "delete coordinator account=ACCOUNT names=USER"]


def answers(is_chosen: Chosen) -> Answers:
    for seed in range(SEQUENCES):
        if is_chosen(f"sequence {seed}"):
            yield f"sequence {seed}", play(Random(seed))
            remove()


def play(random: Random) -> list[str]:
    answer = []
    before = set_up()
    for step in range(STEPS):
        line = pick(random, CHANGES)
        code, _ = run(f"sacctmgr -i {line}")
        after = state()
        answer += [f"{step} {line}: {it}" for it in [f"exit {code}", *difference(before, after)]]
        before = after
    return answer


def pick(random: Random, texts: list[str]) -> str:
    # Only random() gives the same numbers in every version of Python.
    text = texts[int(random.random() * len(texts))]
    return re.sub("[A-Z]+", lambda word: pick(random, VALUES[word[0]]), text)
