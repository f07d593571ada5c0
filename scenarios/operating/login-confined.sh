#!/bin/bash
# A login gets the limits of its job, and what it leaves behind ends with the job.
# pam_slurm_adopt's guide; docs/operating/confinement.md.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory devices
start_site confined PrologFlags=Contain
confine ConstrainDevices=yes ConstrainRAMSpace=yes
install_pam -N n1

submit alice --gres=gpu:1 --mem=200
await_state "$JOB" RUNNING
await 15 '*done*' pamtester login alice acct_mgmt
must log_in alice 'cat /proc/self/cgroup >groups
for gpu in 0 1; do head -c1 ../dev/gpu$gpu >/dev/null 2>&1 && echo $gpu; done >gpus
setsid -f bash -c "echo \$\$ >pid; exec sleep 1000" </dev/null >/dev/null 2>&1'
expect_part "/job_$JOB/step_extern" "$(cat groups)"
expect 0 "$(cat gpus)" "the GPUs that it can open"
eventually 15 test -s pid
has_ended "$(cat pid)" && wrong "the logout has ended a daemon"
cancel "$JOB"
has_ended "$(cat pid)" || wrong "the daemon has outlived its job"
await_no_cgroups
