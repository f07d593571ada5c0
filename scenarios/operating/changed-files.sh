#!/bin/bash
# A controller puts files in force that have changed on its host. The files of one host undo nothing.
# docs/operating/configure.md: Restart with changed files
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/own_files.sh"
prepare_files() {
  echo 'NodeName=n[1-4] Agent=/bin/true' >"$DIR/etc/fence.conf"
  printf 'PartitionName=%s Nodes=n[3-4]\n' long short >"$DIR/etc/more.conf"
  echo 'Include more.conf' >>"$DIR/etc/slurm.conf"
}
start_site plain MaxJobCount=100
await_comparisons
partitions() { sinfo -h -o %R | sort -u | one_line; }

# Only a file that has changed is sent, and only the setting that it changes is reset.
must scontrol update PartitionName=long State=DOWN MaxTime=7
kill_daemons c3
echo '# To do.' >"$DIR/c3/fence.conf"
rm "$DIR/state/plain/c3/own-files"
start_anew c3
for name in c1 c2 c3; do sed -i '/=long/s/$/ MaxTime=9/' "$DIR/$name/more.conf"; done
restart_controller c3
expect "2 1 down 9:00" "$(version) $(muster config show | grep -c Agent=) $(sinfo -h -p long -o '%a %l')" "a changed include"
expect_part "controller c3 has found changed files" "$(muster config history)"
restart_controller c1
expect 2 "$(version)" "the same files on the next host"

# A command that brings no change names the edit that it does not send. SIGHUP does not send it, because logrotate uses that.
set_count c1 200
SLURM_CONF=$DIR/c2/slurm.conf run scontrol reconfigure
expect 1 "$RC"
expect_part "an edit is not in force: $DIR/c1/slurm.conf on c1" "$ERR"
kill -HUP "$(cat "$DIR/run/c1.pid")"
eventually 20 grep -q "SIGHUP: the configuration in force stays" "$DIR/log/c1.out" || wrong "c1 has not logged SIGHUP"
expect 2 "$(version)" "after SIGHUP"
restart_controller c1
expect 200 "$(conf MaxJobCount)"

# An edit of an outdated file waits until it is taken back. One with an error counts when that is fixed.
echo KillWait=9 >>"$DIR/c2/slurm.conf"
restart_controller c2
waits c2 'the text that * had before is not the one in force'
cp "$DIR/c1/slurm.conf" "$DIR/c2/slurm.conf"
eventually 20 is_quiet || wrong "the status still has the file"
echo KilWait=9 >>"$DIR/c2/slurm.conf"
restart_controller c2
waits c2 '*KilWait'
sed -i s/KilWait/KillWait/ "$DIR/c2/slurm.conf"
restart_controller c2
expect "4 9 sec" "$(version) $(conf KillWait)"

# A removal needs a majority, and that of the last agent a command. No majority undoes a rollback.
cp "$DIR/c2/slurm.conf" "$DIR/c1"
restart_controller c1
EDITOR='sed -i s/^MaxJobCount=.*/MaxJobCount=300/' must muster config edit --why 'the hosts keep their slurm.conf'
sed -i /=short/d "$DIR/c1/more.conf"
restart_controller c1
waits c1 'the change removes partitions, and no majority'
sed -i /=short/d "$DIR/c2/more.conf"
restart_controller c2
expect 'debug / long' "$(partitions)"
must muster config rollback 5
sed -i /=short/d "$DIR/c3/more.conf"
restart_controller c3
waits c3 'the change removes partitions, and no majority'
for name in c1 c2; do : >"$DIR/$name/fence.conf"; done
restart_controller c1
waits c1 'the change removes all fence agents'
expect 7 "$(version)"
