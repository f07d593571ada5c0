"""Users with each sort of login shell × the ways in which a job gets the environment of a login."""
from job_lines import answer_line
from site_commands import Answers, Chosen
from user_commands import USERS

LINES = ["sbatch -t9 --export=NONE --wrap ./probe", "sbatch -t9 --get-user-env --wrap ./probe",
         "sbatch -t9 --export=CARRIED,NEW=1 --wrap ./probe", "sbatch -t9 --export=NIL --wrap ./probe", "sbatch -t9 --wrap ./probe"]
# --wrap runs in dash, which drops exported functions.
BASH_SCRIPT = "printf '#!/bin/bash\\nmodule load gcc\\n./probe\\n' | sbatch -t9 --export=NONE"


def answers(is_chosen: Chosen) -> Answers:
    for user in USERS:
        # The profile of `slow` takes 12 seconds.
        lines = [BASH_SCRIPT] if user == "slow" else [BASH_SCRIPT, *LINES]
        for line in lines:
            yield from answer_line(f"user {user}: {line}", line, is_chosen, user)
