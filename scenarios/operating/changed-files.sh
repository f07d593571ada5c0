#!/bin/bash
# A controller puts files in force that have changed on its host. An old or faulty file changes nothing.
# docs/operating/configure.md: Restart with changed files; docs/operating/extensions.md: Change the filter
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"

filter() { echo "function slurm_job_submit(j) j.comment = '$1' end function slurm_job_modify() end"; }
write_site_files() {
  filter first >"$DIR/etc/job_submit.lua"
  for name in c1 c2 c3; do cp -r "$DIR/etc" "$DIR/$name"; done
}
start_controller() { start "$1" "$BIN/muster-controller" -D -f "$DIR/$1/slurm.conf" --name "$1" --pidfile "$DIR/run/$1.self.pid"; }
start_site plain JobSubmitPlugins=lua MaxJobCount=100
unset VISUAL

set_count() { sed -i "s/^MaxJobCount=.*/MaxJobCount=$2/" "$DIR/$1/slurm.conf"; }
restart() { kill_daemons "$1" && start_again "$1"; }
hang_up() { kill -HUP "$(cat "$DIR/run/$1.pid")"; }
await_log() { eventually 20 grep -q "$2" "$DIR/log/$1.out" || wrong "$1 has not logged: $2"; }
version() { muster config history | awk 'END { print $1 }'; }
comment() { shown job "$(sbatch --parsable -H --wrap true)" Comment; }
record() { cat "$DIR/state/plain/$1/seen-${2:-files}"; }
for name in c1 c2 c3; do await 10 '?*' record $name filter; done

# One host has the new file. The others restart with their old one, of which only a comment has changed.
set_count c1 200
restart c1
await 20 200 conf MaxJobCount
expect_part "controller c1 has found changed files" "$(muster config history)"
echo '# written today' >>"$DIR/c2/slurm.conf"
restart c2
await_log c2 "differs from the stored version 2"

# The same files on the next host keep what scontrol has changed.
must scontrol update PartitionName=debug MaxTime=7
set_count c2 200
restart c2
await 20 "$(record c1)" record c2
expect "2 7:00" "$(version) $(sinfo -h -o %l)" "the same files"

# A changed script must not reset that either.
filter early >"$DIR/c1/job_submit.lua"
await 10 early comment
filter first >"$DIR/c1/job_submit.lua"
await 10 first comment
expect "4 7:00" "$(version) $(sinfo -h -o %l)" "changed scripts"

# A changed file that lacks version 2, and one with an error.
echo KillWait=9 >>"$DIR/c3/slurm.conf"
restart c3
await_log c3 "has changed, and is not in force: stale base.*MaxJobCount=200"
await 10 "*c3: the activation of changed files*" findings
cp "$DIR/c1/slurm.conf" "$DIR/c3/slurm.conf"
echo KilWait=9 >>"$DIR/c3/slurm.conf"
restart c3
await_log c3 "has changed, and is not in force: .*KilWait"
expect 4 "$(version)" "refused files"

# SIGHUP does not take the corrected file, because logrotate sends it too. A restart does.
sed -i s/KilWait/KillWait/ "$DIR/c3/slurm.conf"
hang_up c3
await_log c3 "SIGHUP: the configuration in force stays"
sleep 2
expect 4 "$(version)" "after SIGHUP"
restart c3
await 20 "9 sec" conf KillWait
is_quiet() { ! findings | grep -q 'the activation'; }
eventually 10 is_quiet || wrong "the doctor still warns"

# A controller was off while its file changed, and while a later version changed the same key.
kill_daemons c3
set_count c3 300
sleep 1.5
EDITOR="sed -i s/^MaxJobCount=.*/MaxJobCount=400/" must muster config edit
start_again c3
await_log c3 "it was written before version 6"

# A new comment does not make that file a new one.
kill_daemons c3
: >"$DIR/log/c3.out"
echo '# written today' >>"$DIR/c3/slurm.conf"
start_again c3
await_log c3 "it was written before version 6"
expect 400 "$(conf MaxJobCount)" "an old file with a new time"

# A controller without a record, as after an upgrade.
kill_daemons c3
rm "$DIR/state/plain/c3/seen-files"
set_count c3 500
start_again c3
eventually 20 record c3 || wrong "c3 has no record"

# Only the script comes in force, and neither a broken one nor an old copy.
filter second >"$DIR/c1/job_submit.lua"
await 10 second comment
expect "7 400" "$(version) $(conf MaxJobCount)" "the other files"
echo 'x = = 1' >"$DIR/c1/job_submit.lua"
await_log c1 "the old script stays in force: .*unexpected symbol"
filter third >"$DIR/c1/job_submit.lua"
await 10 third comment
filter second >"$DIR/c2/job_submit.lua"
await_log c2 "it is the script of version 7"
expect third "$(comment)"

# The script's version does not vouch for the outdated slurm.conf beside it.
run muster config apply "$DIR/c1/slurm.conf"
expect_part "stale base" "$ERR"
