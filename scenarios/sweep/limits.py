"""The limits of a QOS × what a job leaves out. An answer is the refusal, or the job's state, reason and time limit."""
import re
from itertools import product

from site_commands import Answers, Chosen, await_output, empty_the_queue, must, output, run

LIMITS = ["MaxTRESMins=cpu=60", "MaxTRESMins=node=1", "MaxTRESMins=gres/gpu=20", "MaxTRESMins=cpu=60 MaxWall=45", "GrpTRESMins=cpu=600",
          "GrpTRESRunMins=cpu=60", "MaxTRESRunMinsPerUser=cpu=60", "MaxWall=20", "GrpWall=600", "MaxTRES=cpu=2", "MaxTRES=mem=150",
          "MaxTRESPerNode=cpu=2", "MaxTRESPerUser=node=1", "MinTRES=cpu=2", "MinTRES=gres/gpu=1", "GrpTRES=cpu=2"]
FLAGS = ["", "Flags=DenyOnLimit"]
JOBS = ["", "-n2", "-n2 -t40", "-n2 -t40 --time-min=5", "-N2", "-N1-2", "--exclusive", "-G1", "-n2 -p short"]


def answers(is_chosen: Chosen) -> Answers:
    for number, (limit, flags) in enumerate(product(LIMITS, FLAGS)):
        names = {options: " ".join(f"QOS {limit} {flags}: sbatch {options}".split()) for options in JOBS}
        chosen = [options for options in JOBS if is_chosen(names[options])]
        if not chosen:
            continue
        # Each job has a QOS of its own, so that they do not count for each other.
        all_qos = [f"q{number}x{at}" for at in range(len(chosen))]
        must(f"sacctmgr -i add qos {','.join(all_qos)} {limit} {flags} && sacctmgr -i modify user root set qos+={','.join(all_qos)}")
        submits = [run(f"sbatch --parsable -o /dev/null -q {qos} {options} --wrap true") for qos, options in zip(all_qos, chosen)]
        for options, (code, printed) in zip(chosen, submits):
            yield names[options], printed.splitlines() if code != 0 else outcome(printed.splitlines()[-1])
        empty_the_queue()


def outcome(job: str) -> list[str]:
    state = await_output(f"squeue -h -t all -j {job} -o '%T %r'", lambda text: bool(re.search("COMPLETED|QOS|Max", text)))
    return [state, "time " + output(f"squeue -h -t all -j {job} -o %l")]
