#!/bin/bash
# With enable_nss_slurm, the processes of a step know their user and groups, although the node does not. No other process does.
# slurm.conf(5): LaunchParameters; scontrol(1): getent; Slurm's guide to nss_slurm.
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() {
  printf '%s\n' video:x:44:alice,bob lab:x:2000:bob,alice >>"$DIR/etc/group"
  # This entry does not fit into the first buffer of glibc.
  LONG_HOME=/$(printf 'h%.0s' {1..1500})
  sed "/^bob:/s|::[^:]*:|::$LONG_HOME:|" "$DIR/etc/passwd" >passwd
  cat passwd >"$DIR/etc/passwd"
}
start_site plain
must cp "$BUILT/libnss_slurm.so" "$BIN/libnss_slurm.so.2"
export LD_LIBRARY_PATH=$BIN
in_step() { as alice srun -Q -w n1 "$@"; }
user="alice:*:1001:1001::$WORK:/bin/bash"
groups=$'video:*:44:alice\nalice:*:1001:alice\nlab:*:2000:alice'

# Without the option, nothing is published.
must in_step getent -s slurm passwd
expect "" "$OUT" "the users without the option"
run scontrol getent n1
expect "1 getent needs LaunchParameters=enable_nss_slurm in slurm.conf" "$RC $ERR"

# From now on, n1 knows only root.
echo LaunchParameters=enable_nss_slurm >>"$SLURM_CONF"
must scontrol reconfigure
mkdir own
for name in passwd group; do grep ^root: "/etc/$name" >"own/$name"; done
printf '%s\n' 'passwd: slurm files' 'group: slurm files' 'hosts: files' >own/nsswitch.conf
kill "$(<"$DIR/run/n1.pid")"
eventually 20 is_gone n1 || wrong "n1 does not end"
# shellcheck disable=SC2016 # the inner shell expands it
start n1 unshare --mount sh -c 'for name in passwd group nsswitch.conf; do mount --bind own/$name /etc/$name; done
  exec muster-noded -D -N n1'
await 30 "alice:*" in_step getent -s slurm passwd

must in_step bash -c 'getent passwd alice 1001; getent -s slurm group; getent group lab 44; id; id alice; getent passwd bob; echo $?'
ids="uid=1001(alice) gid=1001(alice) groups=1001(alice),44(video),2000(lab)"
expect "$(printf '%s\n' "$user" "$user" "$groups" 'lab:*:2000:alice' 'video:*:44:alice' "$ids" "$ids" 2)" "$OUT"
# shellcheck disable=SC2016 # the task expands it
must in_step bash -c '(setsid env -i LD_LIBRARY_PATH="$LD_LIBRARY_PATH" sh -c "sleep 0.2; id -un" &) | cat'
expect alice "$OUT" "an orphan in another session, without the job's variables"
must as bob srun -Q -w n1 getent passwd bob
expect "bob:*:1002:1002::$LONG_HOME:/bin/bash" "$OUT" "a long entry"

# scontrol shows the steps of one node, also to processes outside of them.
await 20 "" scontrol getent n1
submit alice -w n1
await 20 "JobId=$JOB.batch:*" scontrol getent n1
expect "$(printf '%s\n' "JobId=$JOB.batch:" User: "$user" Groups: "$groups" '' end)" "$(scontrol getent n1 && echo end)"
await 20 "" scontrol getent n2
expect "" "$(as alice getent -s slurm passwd)" "the users outside of a step"

# The file of a supervisor that was killed does not count for the next process with its pid.
cp "$(grep -l "^JobId=$JOB.batch" /run/nss_slurm/*)" "/run/nss_slurm/$$"
expect "" "$(getent -s slurm passwd)" "the users of a file that was left"
cancel "$JOB"
await 20 "" scontrol getent n1
await 20 $$ ls /run/nss_slurm
