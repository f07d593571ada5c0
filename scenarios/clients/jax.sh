#!/bin/bash
# JAX finds the rank of each task, and one coordinator for all, in the variables of srun. Nothing is trained.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool jax
start_clients_site
must sbatch --wait -N2 --ntasks-per-node=2 --mem=2G -t5 -o ranks --wrap 'srun python use_jax.py'
expect "0/4 0 1/4 1 2/4 0 3/4 1" "$(sort ranks | cut -d' ' -f1,2 | xargs)" "the global and the local ranks"
expect_match 'n1:[0-9]+' "$(cut -d' ' -f3 ranks | sort -u)" "the coordinator"
