#!/bin/bash
# --constraint with alternatives and counts; --prefer. A held job may request what no node has.
# sbatch(1) --constraint, --prefer.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

nodes() {
  eventually 15 is_idle
  salloc -Q "$@" printenv SLURM_JOB_NODELIST 2>&1
}
expect "n2" "$(nodes -C 'fast|slow&r2')"
expect "n[1,3]" "$(nodes -N2 -C '[r1|r2]')"
expect "n[1,3-4]" "$(nodes -N3 -C '[fast*1&slow*2]')"
expect "n3" "$(nodes --prefer=slow)"
expect_refusal alice "Invalid feature specification" -C '[fast*1&nosuch*1]'
expect_refusal alice "Invalid preferred feature specification" --prefer=nosuch
expect_refusal alice "Requested node configuration is not available" -N3 -C '[r1|r2]'
j=$(new_job alice -H -C 'fast&slow' --wrap true)
scontrol release "$j"
await_reason "$j" BadConstraints
