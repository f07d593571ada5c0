#!/bin/bash
# logrotate sends SIGHUP or SIGUSR2 at any time. A daemon that is still starting survives both.
# docs/operating/configure.md: SIGHUP
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/share.sh"
start_site plain
mount_share
cp -r "$DIR/etc/." "$SHARE_SERVER"

# catches_both PID: by the kernel's mask of caught signals, in which signal N is bit N - 1.
catches_both() {
  local both=$((1 << ($(kill -l HUP) - 1) | 1 << ($(kill -l USR2) - 1)))
  [[ $(<"/proc/$1/comm") == muster-* ]] && (((0x$(sed -n 's/^SigCgt:\t//p' "/proc/$1/status") & both) == both))
}

# signal_while_it_starts NAME COMMAND...: the start waits for its slurm.conf meanwhile.
signal_while_it_starts() {
  local pid
  hang_share
  start "$@" -D -f "$SHARE/slurm.conf"
  pid=$(cat "$DIR/run/$1.pid")
  eventually 5 catches_both "$pid" || wrong "$1 does not catch the signals while it starts"
  kill -HUP "$pid"
  kill -USR2 "$pid"
  wake_share
}

for name in c3 n1; do
  kill "$(cat "$DIR/run/$name.pid")"
  until_true 60 "the end of $name" is_gone $name || exit 1
done
signal_while_it_starts c3 muster-controller --name c3 --pidfile "$DIR/run/c3.self.pid"
eventually 30 do_all_vote || fail "three voters" "$(muster status)"
signal_while_it_starts n1 muster-noded -N n1
expect n1 "$(srun -Q -w n1 printenv SLURMD_NODENAME)"

echo AuthType=auth/slurm >>"$SHARE_SERVER/slurm.conf"
(umask 077 && head -c 1024 /dev/urandom >"$SHARE_SERVER/slurm.key")
signal_while_it_starts sackd muster-noded sackd
await 15 '*serving the commands*' cat "$DIR/log/sackd.out"
