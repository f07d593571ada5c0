#!/bin/bash
# write config gives a file with the same effect. Abbreviations, job 0, `!!`, --clusters, and sdiag --reset.
# scontrol(1), squeue(1), sdiag(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

everything() {
  # The lines with stars say that a controller is down, as one is after a kill.
  scontrol show config | grep -vE '^(Configuration data|BOOT_TIME|HASH_VAL|Slurmctld\(|\*\*)'
  scontrol show partition
  sinfo -N -o '%N %c %z %m %f %w %G'
}
must scontrol update partition=short maxtime=20
must scontrol update nodename=n1 weight=7
everything >before
must scontrol write config
cp "${OUT#Slurm config saved to }" "$SLURM_CONF"
must scontrol reconfigure
expect "" "$(everything | diff before -)"

submit alice --hold
expect "JobId=$JOB JobId=$JOB" "$(printf 'show j 0\n!!\n' | scontrol | grep -o '^JobId=[0-9]*' | xargs)"
expect "" "$(scontrol show fed 2>&1 && scontrol show burst 2>&1)"
expect "CLUSTER: steps JOBID $JOB" "$(squeue -M steps -o %i | xargs)"
expect "n1 8 n1 8 n1 8" "$(sinfo -hN -n n1 -O nodelist,cpus | xargs)" "once for each partition"
run batch alice -p debug,nosuch
expect_part "invalid partition specified: nosuch" "$ERR"
expect_part "Jobs submitted: 1" "$(sdiag)"
must sdiag --reset
expect_part "Jobs submitted: 0" "$(sdiag)"
