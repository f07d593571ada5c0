# sacct showed no nodes for a step.
s/^([0-9_]+\.[a-z0-9]+\|[a-z]+\|\|\|[A-Z]+\|[0-9:]+\|1\|[0-9]+\|)\|/\1n1|/
s/^(2\.0\|first\|.*\|2\|4\|)\|/\1n[1-2]|/
# sacct showed the signal of its script as that of a cancelled job.
s/\|CANCELLED by 0\|0:15\|/|CANCELLED by 0|0:0|/
# sacct showed no GPUs for a step.
s/^(3\.batch\|FAILED\|cpu=1,)/\1gres\/gpu=1,/
# Elapsed was a second less than End less Start.
s/^((1|1\.batch|1\.0|2)\|[^|]*\|[a-z]+=[^|]*)\|0\|/\1|1|/
# Texts of Slurm 22.05.
s/\|gres:gpu:/|gres\/gpu:/
# sacct showed CPUs for a job that never had any.
s/\|[0-9]+(\|None assigned\|)/|0\1/
