# Elapsed was a second less than End less Start.
s/^((5016|5016\.batch)\|COMPLETED\|[a-z]+=[^|]*)\|0\|/\1|1|/
# Texts of Slurm 22.05.
s/\|gres:gpu:/|gres\/gpu:/
# sacct showed CPUs for a job that never had any.
s/\|[0-9]+(\|None assigned\|)/|0\1/
# The page of a reservation was that of Slurm 22.05.
s/(TRES=cpu=8) (Users=.*) Watts=n\/a/\1 AllowedPartitions=(null) QOS=(null) \2/
# An association without a partition comes before those of the same user with one.
/^lattice\|bob\|high\|/ { h; d }
/^lattice\|bob\|\|/ G
