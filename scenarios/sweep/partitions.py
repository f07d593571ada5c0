"""Lists of partitions with different rules × requests that only some of them allow."""
from itertools import product

from job_lines import answer_lines
from probe import is_wanted
from site_commands import Answers, Chosen, must

# Their priorities differ, so the choice among those that allow a job is certain.
PARTITIONS = {"fat": "Nodes=n[3-4] PriorityTier=3 DefMemPerCPU=400 DefaultTime=20 MaxNodes=1",
              "thin": "Nodes=n[1-2] PriorityTier=2 MaxMemPerCPU=500 DefaultTime=5 MaxTime=30",
              "closed": "Nodes=n1 PriorityTier=5 State=DOWN DefMemPerCPU=200 DefaultTime=7",
              "owned": "Nodes=n2 PriorityTier=4 AllowAccounts=guests DefaultTime=8"}
LISTS = ["fat,thin", "thin,fat", "closed,thin", "owned,fat"]
REQUESTS = ["", "--mem=2000", "--mem-per-cpu=1000", "-t40", "-N2", "-C slow", "-A guests"]
LINES = ["srun -p thin,fat --mem=2000 ./probe", "srun -p thin --mem=2000 ./probe", "srun -p thin --mem-per-cpu=1000 ./probe",
         "sbatch -p fat,nosuch --wrap ./probe", "sbatch -p fat,fat --wrap ./probe", "sbatch -p owned --wrap ./probe"]


def answers(is_chosen: Chosen) -> Answers:
    lines = [" ".join(f"sbatch -p {names} {request} --wrap ./probe".split()) for names, request in product(LISTS, REQUESTS)] + LINES
    if not any(is_wanted(line, is_chosen) for line in lines):
        return
    must(" && ".join(f"scontrol create PartitionName={name} {rules}" for name, rules in PARTITIONS.items()))
    yield from answer_lines(lines, is_chosen)
    must(" && ".join(f"scontrol delete PartitionName={name}" for name in PARTITIONS))
