"""A bad value for each option that `--help` lists, and a target that has gone for each verb.

An answer has the exit code, and whether there is a message on standard error. The words of a refusal may differ.
"""
import re

from job_lines import await_jobs, begin_case
from site_commands import Answers, Chosen, empty_the_queue
from user_commands import USER, run_as, set_up

# If a command takes the value, its job is held or ends at once, and its listing is short.
COMMANDS = {"sbatch": "-H {} --wrap true", "srun": "--test-only {} true", "salloc": "-I {} true", "scancel": "{} 699999",
            "squeue": "-n nosuch {}", "sinfo": "{}", "sacct": "-j 699999 {}", "sshare": "{}"}
VALUES = {"sbatch": ["blah", "-1", ""], "srun": ["blah", "-1"]}
# Slurm's help has these abbreviations in place of the full names.
ABBREVIATIONS = {"squeue": ["job", "step"], "sshare": ["cluster"]}
# `{}` is a job that has ended, or one that never was.
VERBS = ["scancel {}", "scancel -s USR2 {}", "scancel {}.0", "scancel -s USR2 {}.0", "scancel -s USR2 {}.7", "scancel {}_1",
         "scontrol hold {}", "scontrol release {}", "scontrol suspend {}", "scontrol top {}", "scontrol notify {} text",
         "scontrol update jobid={} comment=text", "scontrol show step {}.0", "scontrol wait_job {}", "scontrol write batch_script {} -",
         "scontrol listpids {}", "squeue -j {}", "squeue -s -j {}", "sstat -j {}", "sprio -j {}", "sattach {}.0",
         "sbcast -j {} /etc/passwd copy", "srun --jobid={} true", "sbatch -H -d afterok:{} --wrap true",
         "sbatch -H -d afternotok:{} --wrap true"]


def answers(is_chosen: Chosen) -> Answers:
    set_up()
    for line in filter(is_chosen, bad_values()):
        yield line, answer(line)
    empty_the_queue(USER)
    begin_case(USER)
    job = run_as("sbatch --parsable -o /dev/null --wrap 'srun true'")[1].strip()
    await_jobs(USER)
    for verb in VERBS:
        for label, target in [("ENDED", job), ("UNKNOWN", "699999")]:
            if is_chosen(verb.format(label)):
                yield verb.format(label), answer(verb.format(target))
    empty_the_queue(USER)


def bad_values() -> list[str]:
    """Muster lists more options than Slurm. Only those for which Slurm has an answer are compared."""
    lines = []
    for command, arguments in COMMANDS.items():
        listed = re.findall(r"--([a-zA-Z][\w-]+)\[?=", run_as(f"{command} --help")[1])
        options = dict.fromkeys(listed + ABBREVIATIONS.get(command, []))
        lines += [f"{command} {arguments.format(f'--{option}={value}')}" for option in options for value in VALUES.get(command, ["blah"])]
    return lines


def answer(line: str) -> list[str]:
    code, errors = run_as(f"{line} >/dev/null")
    return [f"exit={code}, {'with a message' if errors.strip() else 'silent'}"]
