#!/bin/bash
# The kernel keeps a job to its cores, memory, swap and devices, and binds its memory as it has asked.
. "$(dirname "$0")/lib/test.sh"
configure_gpu
on_n1() { as alice srun -Q -w n1 "$@" 2>&1; }

expect cgroup2fs "$(guest n1 stat -fc %T /sys/fs/cgroup)"
expect $'Cpus_allowed_list:\t0-1' "$(on_n1 taskset -c 0-7 grep Cpus_allowed_list /proc/self/status)" "a task that wants all CPUs"
expect 'membind: 1' "$(on_n1 --exclusive --mem-bind=map_mem:1 numactl --show | grep membind | xargs)"
expect_part 'Operation not permitted' "$(on_n1 od -An -N1 /dev/gpu0)" "a job without a GPU"
expect ' 000000' "$(on_n1 --gpus 1 od -An -N1 /dev/gpu0)" "a job with a GPU"

# The layout that systemd and exporters expect.
scope=/sys/fs/cgroup/system.slice/slurmstepd.scope
expect_part 'cpuset cpu memory pids' "$(guest n1 cat $scope/cgroup.subtree_control)" "the controllers of jobs"
must_on n1 "test -d $scope/system; test ! -e $scope/muster_system"
expect_match '[0-9]+' "$(guest n1 systemctl show -P TasksMax slurmstepd.scope)" "the limit on the processes of jobs"
# shellcheck disable=SC2016 # the task expands it
scores=$(on_n1 sh -c 'cat /proc/self/oom_score_adj /proc/$PPID/oom_score_adj /proc/$(ps -o ppid= $PPID | xargs)/oom_score_adj')
expect '0 -1000 -1000' "$(xargs <<<"$scores")" "oom_score_adj of a task, its supervisor and its guard"

at_end guest n1 'swapoff /swap; rm /swap'
must_on n1 'fallocate -l 200M /swap; mkswap /swap; swapon /swap'
expect_part '1+0 records out' "$(on_n1 --mem=60 dd if=/dev/zero of=/dev/null bs=30M count=1)" "a job below its limit"
expect_part oom_kill "$(on_n1 --mem=60 dd if=/dev/zero of=/dev/null bs=100M count=1)" "a job that would fit with swap"
