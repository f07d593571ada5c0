#!/bin/bash
# A job keeps running, with its limits, whatever systemd and logrotate do to the daemon. n2 has pure cgroup v1 for this.
. "$(dirname "$0")/lib/test.sh"
configure

disturb_job() {
  local cgroups="cat /proc/\$(pgrep -o -x ticker)/cgroup" before
  start_ticker "$1" -w "$1"
  before=$(guest "$1" "$cgroups") || wrong "$1 has no task"
  must_on "$1" 'systemctl daemon-reload; systemctl daemon-reexec; systemctl restart muster-noded; systemctl stop muster-noded'
  await_ticks 1 "$1"
  must_on "$1" 'systemctl start muster-noded; logrotate --force /etc/logrotate.d/muster'
  await 100 '*reopened*' guest "$1" cat /var/log/muster/noded.log
  expect "$before" "$(guest "$1" "$cgroups")" "the cgroups of the task on $1"
  expect 2 "$(in_job taskset -c 0-7 nproc)" "the CPUs on $1"
  expect_part oom_kill "$(in_job dd if=/dev/zero of=/dev/null bs=200M count=1)" "the limit of memory on $1"
  finish_ticker 1 "$1"
}
in_job() { as alice srun -Q --overlap --jobid "$JOB" "$@" 2>&1; }

at_end restart_guest n2
restart_guest n2 'systemd.unified_cgroup_hierarchy=0 systemd.legacy_systemd_cgroup_controller=1'
expect cgroup "$(guest n2 findmnt -nt cgroup,cgroup2 -o FSTYPE | sort -u)" "the kinds of cgroups on n2"
each "$GUESTS" disturb_job
