#!/bin/bash
# --mpi=list names the types; one that is not there is refused; --mpi=none starts plain processes.
# srun(1) --mpi; slurm.conf(5) MpiDefault.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

l=$(srun --mpi=list 2>&1)
expect_part "MPI plugin types are..." "$l"
for t in none pmi2 pmix; do grep -qE "^[[:space:]]*$t\$" <<<"$l" || fail "$t in the list" "$l"; done
srun --mpi=bogus true >out 2>&1
expect_match "[1-9][0-9]*" $?
expect_part "bogus" "$(cat out)"
expect "0:" "$(srun -Q --mpi=none -n1 bash -c 'echo "$SLURM_PROCID:$PMI_RANK"')" "none"
expect "0:2 1:2" "$(srun -Q --mpi=pmi2 -w n1 -n2 bash -c 'echo "$PMI_RANK:$PMI_SIZE"' | sort | xargs)" "pmi2's variables"
