#!/bin/bash
# With --x11, tasks get a display on their node that leads to the user's X server. Only the job's own cookie opens it.
# srun(1): --x11; slurm.conf(5): PrologFlags=X11, X11Parameters
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
need python3 xauth
peer=$(<"$(dirname "$0")/../lib/x11-peer")
start_site plain TmpFS=/tmp/%n
install /dev/stdin "$BIN/x11-peer" <<<"$peer"
mount -t tmpfs x11 /tmp
mkdir -m 1777 /tmp/.X11-unix /tmp/n{1,2,3}

cookie=$(printf secret-of-alice. | od -An -tx1 | tr -d ' ')
export DISPLAY=:7 XAUTHORITY=/tmp/cookies
for name in :7 unix:8 :9; do as alice xauth add $name . "$cookie" 2>/dev/null; done
as alice x11-peer server "$cookie" &>/dev/null &
eventually 10 test -S /tmp/.X11-unix/X7 || wrong "the X server does not start"

# refused 'CODE TEXT' COMMAND...
refused() {
  run as alice "${@:2}"
  expect "$1" "$RC ${ERR#*error: }"
}
configure() {
  echo "$1" >>"$SLURM_CONF"
  must scontrol reconfigure
}
refused '1 Unable to allocate resources: X11 forwarding not available' srun --x11 true
configure PrologFlags=X11
refused '255 No DISPLAY variable set, cannot setup x11 forwarding.' env -u DISPLAY srun --x11 true
refused '255 Error parsing DISPLAY environment variable. Cannot use X11 forwarding.' env DISPLAY=localhost:65000 srun --x11 true
refused '255 Could not retrieve magic cookie. Cannot use X11 forwarding.' env DISPLAY=:6 salloc --x11 true
refused '255 Invalid --x11 specification' srun --x11=some true
refused '1 --x11 and --no-shell are mutually exclusive: salloc carries the X11 connections.' salloc --x11 --no-shell
run as alice srun -Q -w n4 --x11 true
expect_match '1 srun: error: Cannot set up X11 forwarding: n4: cannot write /tmp/n4/.*No such file.*' "$RC $ERR"
run as alice env DISPLAY=:9 srun -Q -w n1 --x11 x11-peer client
expect 'refused srun: error: Cannot connect a client on n1 to the X server: No such file or directory' "$OUT $ERR"

try=(sh -c 'case $DISPLAY in localhost:??.0) echo $SLURMD_NODENAME $(x11-peer client) ;; esac')
forwarded() { as alice "$@" "${try[@]}" 2>&1 | sort | one_line; }
expect 'n1 echoed / n2 echoed / n3 echoed' "$(forwarded srun -Q -w 'n[1-3]' --x11=)"
expect 'n1 echoed' "$(DISPLAY=localhost:8.0 forwarded srun -Q -w 'n[1-3]' --x11=first)" "a display of ssh"
expect 'n3 echoed' "$(forwarded salloc -Q -w 'n[1-3]' --x11=last srun)"
expect 'n2 echoed' "$(forwarded srun -Q -w n1 : -w n2 --x11)" "one component"
expect '' "$(forwarded srun -Q -w n1)"
expect echoed "$(as alice srun -Q -w n1 --x11 x11-peer crowd 2>&1)"

as alice srun -Q -w n1 --x11 sh -c 'echo $SLURM_JOB_ID $DISPLAY $XAUTHORITY; x11-peer hold /tmp/go; sleep 600' &>/tmp/out &
await 15 1 grep -c echoed /tmp/out
read -r JOB display file </tmp/out
expect_match '/tmp/n1/.Xauthority-.{6} alice 600' "$(stat -c '%n %U %a' "$file")"
for other in '' "$cookie"; do expect refused "$(DISPLAY=$display as bob x11-peer client "$other")"; done
expect '' "$(grep -rlaF -e secret-of-alice -e "$cookie" --exclude-dir=bin "$DIR" "$file")" "files with the user's cookie"
kill_leader
touch /tmp/go
await 15 2 grep -c echoed /tmp/out
restart_node n1
expect 'n1 echoed' "$(forwarded srun -Q --overlap --jobid "$JOB")" "after a restart of the node daemon"
must scancel -s KILL "$JOB"
await 15 '' squeue -h
expect '' "$(find /tmp/n? -type f)" "authority files after the jobs"

echo "BasePath=$DIR/base/%n AutoBasePath=true" >"$DIR/etc/job_container.conf"
sed -i /^TmpFS=/d "$SLURM_CONF"
configure NamespaceType=namespace/tmpfs
await 15 '' as alice srun -Q -w n1 ls /tmp
expect 'n1 echoed' "$(forwarded srun -Q -w n1 --x11)" "with a private /tmp"

configure X11Parameters=home_xauthority
file=$(getent passwd alice | cut -d: -f6)/.Xauthority
as alice cp "$XAUTHORITY" "$file"
must as alice srun -Q -w n1 --x11 sh -c 'echo $XAUTHORITY $(x11-peer client)'
expect "$file echoed" "$OUT"
await 15 '' squeue -h
expect "$(xauth -i list)" "$(xauth -i -f "$file" list)" "the user's own entries"
