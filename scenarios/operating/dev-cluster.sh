#!/bin/bash
# muster dev runs a cluster with accounts for root or another user, and ends all its processes, and only those.
# Muster's own: muster dev --help
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/dev.sh"
# There is no cluster of start_site whose leader could be killed.
unset SCENARIO_KILL_LEADER
prepare_dev
find "$BIN" -type l -delete
export PATH=/usr/bin:/bin

dev_refuses "--controllers is 1, 3 or 5" --controllers 2
dev_refuses "--nodes is a number from 1 to 64" --nodes=65
dev_refuses "--gpus is a number from 0 to 16" --gpus=17
dev_refuses "--dir needs a value" --dir
dev_refuses "no such option: --fast" --fast
dev_refuses "$WORK/a b: the path may have 90 bytes, and only letters, digits and /._-+@. Name another with --dir" --dir 'a b'
as alice mkdir used && echo mine >used/file
dev_refuses "$WORK/used: --dir needs a new folder, or one of your own that is empty or in which muster dev has run" --dir used
expect mine "$(cat used/*)"
mount --bind /dev/null /usr/sbin/munged
dev_refuses "munged is neither beside muster nor in PATH: install the package munge"
umount /usr/sbin/munged

# A daemon that cannot start ends the others. The daemons are found in PATH, too.
mkdir alone broken && cp "$BIN/muster" alone && ln -s /bin/false broken/muster-noded
PATH=$WORK/broken:$BIN:$PATH run alone/muster dev --nodes 1 --dir failed
expect "1 muster: error: n1 has ended (exit status: 1): see $WORK/failed/log/n1.log" "$RC $(without_progress <<<"$ERR" | head -1)"
expect '' "$(processes)"

# An ordinary user, in a temporary folder. The variables of another cluster do not matter.
SINFO_PARTITION=other start_dev alice
expect "700 alice" "$(stat -c '%a %U' "$WORK"/muster-dev-*)"
expect "" "$(ss -Hltn | awk '$4 !~ /^127\./')" "ports that are not on loopback"
must as alice sbatch --wait -N2 -o job.out --wrap 'srun printenv SLURMD_NODENAME'
expect "n1 n2" "$(sort job.out | xargs)"
expect "alice|dev|COMPLETED" "$(as alice sacct -XnP -o user,account,state)"
expect "dev|alice" "$(as alice sshare -UnP -o account,user)"
must as alice sacctmgr -i modify account dev set grpjobs=0
submit alice
await_reason "$JOB" AssocGrpJobsLimit
stop_dev INT
expect '' "$(processes)$(find . -name 'muster-dev-*')"

# Root, in a folder that is kept. A job that ignores SIGTERM, and has left its session, has lost its node daemon too.
mkdir kept
start_dev root --dir kept --controllers 3 --nodes 1
expect "3 n1" "$(muster status | grep -cE 'leader|follower') $(sinfo -ho %N)"
submit root --wrap "trap '' TERM; setsid sh -c 'touch $WORK/started; exec sleep 1000' & sleep 1000"
expect dev "$(queued "$JOB" %a)"
eventually 15 test -e started || fail "a running job" "$(squeue)"
kill -9 "$(cat kept/run/n1.pid)"
await 15 "muster: error: n1 has ended (signal: 9*" tail -1 "$DIR/log/dev.err"
tail -f /dev/null &
stop_dev TERM
expect tail "$(processes)" "only the process that is not the cluster's"
expect "c1.log c2.log c3.log munged.log n1.log" "$(cd kept/log && echo *)"

# Two clusters that know each other.
start_dev alice --clusters 2 --nodes 1
expect dev2 "$(as alice env MUSTER_CLUSTER_TIMEOUT=60 srun -Q -M dev2 printenv SLURM_CLUSTER_NAME)"
stop_dev INT
expect tail "$(processes)"
