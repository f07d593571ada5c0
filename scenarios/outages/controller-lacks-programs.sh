#!/bin/bash
# A controller that lacks a program or a module of the site is named, and does not lead. No job pays for a missing prolog.
# docs/operating/site-programs.md: A controller that lacks a program
. "$(dirname "$0")/../lib/scenario.sh"
# The leader must leave by itself.
unset SCENARIO_KILL_LEADER

# Each controller has its own $DIR/site.
start_controller() {
  mkdir -p "$DIR/hosts/$1" "$DIR/site"
  # shellcheck disable=SC2016 # for the inner shell
  start "$1" unshare --mount sh -c 'mount --bind "$0" "$1" && shift && exec "$@"' "$DIR/hosts/$1" "$DIR/site" \
    "$BIN/muster-controller" -D --name "$1" --pidfile "$DIR/run/$1.self.pid"
}
other_leader() { leader | grep -vx "$1"; }
duties() { muster doctor --no-jobs | grep ' duties '; }
start_site plain PrologSlurmctld=/run/scenario/site/prolog

# Controllers that have lacked it for the same seconds share a line, such as c[2-3].
await 30 "*3?(]): PrologSlurmctld, for * s: $DIR/site/prolog: No such file*" duties
await 30 'cannot serve: a program or script*' curl -s --noproxy '*' http://127.0.0.3:6817/readyz
submit alice --no-requeue --wrap true
await_state "$JOB" CONFIGURING
submit alice --no-requeue --wrap true
await_state "$JOB" CONFIGURING
must scancel "$JOB"
await_state "$JOB" CANCELLED

# Whichever controller leads, the first job runs once two have the program.
install -m 755 /bin/true "$DIR/hosts/c1/prolog"
install -m 755 /bin/true "$DIR/hosts/c3/prolog"
await 60 COMPLETED sacct -nPX -j $((JOB - 1)) -o state
install -m 755 /bin/true "$DIR/hosts/c2/prolog"

echo 'return {}' | tee "$DIR/hosts/c1/rules.lua" "$DIR/hosts/c2/rules.lua" >"$DIR/hosts/c3/rules.lua"
cat >"$DIR/etc/job_submit.lua" <<LUA
package.path = '$DIR/site/?.lua'
require 'rules'
function slurm_job_submit() return slurm.SUCCESS end
function slurm_job_modify() return slurm.SUCCESS end
LUA
echo JobSubmitPlugins=lua >>"$SLURM_CONF"
must scontrol reconfigure

# The leader loses the module. Another controller takes over, and accepts jobs.
await 60 '' duties
until_true 60 "a leader" find_leader || exit 1
lacking=$LEADER
rm "$DIR/hosts/$lacking/rules.lua"
await 60 "FAILED   duties        $lacking: job_submit.lua, for *rules*" duties
await 60 'c?' other_leader "$lacking"
await 30 '*this leader cannot serve, and hands leadership over*rules*' cat "$DIR/log/$lacking.out"
submit alice -H
