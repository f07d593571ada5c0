#!/bin/bash
# A backup is tried beside the running cluster: as a copy, as a restore that is refused, and as a restore that was forced.
# The cluster notices none of them. When it is really lost, the nodes follow the restored controller to its new address.
# docs/operating/backup.md: Try a snapshot, Nodes that follow another generation
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site policy

LISTINGS='squeue -t all -o "%i %u %T %r %N"; sacct -aPX -o jobid,state,end; sinfo -N; sacctmgr -P show assoc'
in_copy() { muster snapshot try "$DIR/snapshot" -- "$@"; }

submit alice --wrap true
await_state "$JOB" COMPLETED
submit alice -w n1 && running=$JOB
submit bob -H && held=$JOB
await_state "$running" RUNNING
must muster snapshot save "$DIR/snapshot"
mknod null c 1 3
ln -s elsewhere link
for name in null link; do
  run muster snapshot save $name
  expect_match "1 .*$name is not a regular file.*" "$RC $ERR" "a snapshot in place of a special file"
done
listed=$(sh -c "$LISTINGS")
cancel "$held"

# A copy shows the snapshot, refuses changes, has no way out, and leaves nothing behind.
cat >drill <<DRILL
for change in 'scancel $running' 'scontrol release $held' 'sbatch --wrap true' 'sdiag --reset' 'muster config rollback 1' \\
  'sacctmgr -i add account other' 'scontrol update NodeName=n1 State=DOWN Reason=drill' 'muster snapshot save again'; do
  \$change 2>&1 | grep -q 'read-only copy' || echo "not refused: \$change"
done
(: </dev/tcp/127.0.0.2/6817) 2>/dev/null && echo 'c2 was reached'
muster status >status
$LISTINGS
exit 3
DRILL
SLURM_CONF=/nonexistent run in_copy bash drill
expect "3 $listed" "$RC $OUT" "the copy"
expect_part 'read-only copy' "$(<status)" "the status of the copy"
expect 2 "$(muster status | cat - status | grep -Eo '[0-9a-f]{32}' | sort -u | wc -l)" "different cluster ids"
head -c -100 "$DIR/snapshot" >truncated
run muster snapshot try truncated -- squeue -h
expect_match '1 .*truncated was not restored.*' "$RC $ERR"
expect '' "$(compgen -G "$TMPDIR/muster-copy-*")" "folders of copies"

# The files of the spare host name no controller of the cluster.
spare=$DIR/etc/spare.conf
{ echo 'SlurmctldHost=c9(127.0.0.9)' && grep -v ^SlurmctldHost "$SLURM_CONF"; } >"$spare"
restore() { muster snapshot restore "$DIR/snapshot" -f "$spare" --name c9 --config host "$@"; }
start_spare() { start c9 muster-controller -D -f "$spare" --name c9 --pidfile "$DIR/run/c9.self.pid"; }
run restore
expect_match '1 .*the cluster still answers at 127.0.0.1:6817, 127.0.0.2:6817, 127.0.0.3:6817\..*' "$RC $ERR"

# The nodes stay with their cluster, also while it elects a leader and while their daemon restarts.
must restore --ignore-address=127.0.0.{1,2,3}:6817
start_spare
await 30 '*c9*leader*' env SLURM_CONF="$spare" muster status
kill_leader
restart_node n2
must srun -N4 true
expect 0 "$(grep -c 'opened its session' "$DIR/log/c9.out")" "sessions with the spare host"

kill_daemons "${CONTROLLERS[@]}" c9
start_spare
SLURM_CONF=$spare
await 40 '*All nodes have reported.' muster snapshot adopted
expect RUNNING "$(queued "$running")" "the job that ran all the time"
