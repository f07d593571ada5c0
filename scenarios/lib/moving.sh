# A node n1 that can move from Slurm and back, with stand-ins for Slurm and systemd. Sourced after scenario.sh.
# shellcheck shell=bash

. "$(dirname "${BASH_SOURCE[0]}")/hosts.sh"
[ ! -e /usr/bin/scontrol ] || need "a machine without the commands of Slurm, which the move would replace"

# install_moving_node [LINE]...: as install_hosts. The files in $OLD are the state of Slurm and of the units.
install_moving_node() {
  local name
  install_hosts "$@"
  OLD=$DIR/old
  mkdir "$OLD"
  echo 'idle none' >"$OLD/node"
  touch "$OLD/jobs" "$OLD/slurmd.service.on"
  for name in sinfo squeue scontrol systemctl; do install "$SCENARIOS/lib/old-site" "$OLD/$name"; done
}

# on_node COMMAND...
on_node() { on n1 env "PATH=$OLD:$PATH" "$@"; }

in_slurm() { cat "$OLD/node"; }
in_muster() { sinfo -hN -n n1 -o %E | sort -u; }

# The node in Slurm, and all that a move changes on the host.
host_state() {
  in_slurm
  find "$OLD" "$DIR/hosts/n1/home" /etc/profile.d -maxdepth 1 \( -name '*.service.*' -o -name 'mov*' -o -name muster.sh \) -printf '%f\n' | sort
}

# expect_slurms WHAT [NODE_IN_SLURM]
expect_slurms() { expect "${2:-idle none} / slurmd.service.on" "$(host_state | one_line)" "$1"; }

# stays TEXT: move-back refuses with this text, and changes nothing on the host.
stays() {
  local before
  before=$(host_state)
  refused "$1" on_node muster node move-back
  expect "$before" "$(host_state)" "the host after the refusal \"$ERR\""
}
