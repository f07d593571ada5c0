#!/bin/bash
# On nodes with two threads in each core, steps have the CPUs, the memory and the binding that Slurm 26.05 gave them.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/sweep.sh"
start_site sweep-smt

run_sweep sweep-smt sample-smt.jsonl
