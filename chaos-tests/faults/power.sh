# Power cuts: each controller has its own file system on a loop device, which is shut down. Sourced by chaos-tests/loss.
# shellcheck shell=bash

disk() { # a file system of its own for a controller's state
  local image=$DIR/disk/$1.img place=$DIR/state/demo/$1
  if [ ! -e "$image" ]; then
    truncate -s 512M "$image"
    mkfs.ext4 -q -F "$image" || fail "mkfs.ext4"
  fi
  mkdir -p "$place"
  mount -o loop "$image" "$place" || fail "a loop device cannot be mounted here (that needs root)"
}
# Loses everything that was not synced, like a power failure: EXT4_IOC_SHUTDOWN without flushing the journal.
# The controller dies first, because a sync that the shutdown interrupts may report success for data that is lost.
cut_power() {
  perl -e 'open(my $d, "<", $ARGV[0]) or die; my $flag = pack("L", 2);
    kill("KILL", $ARGV[1]) or die "kill: $!"; ioctl($d, 0x8004587D, $flag) // die "ioctl: $!"' \
    "$DIR/state/demo/$1" "$(cat "$DIR/run/$1.pid")"
}
power_cuts() {
  local i name names
  for name in c1 c2 c3; do disk "$name"; done
  cluster 3
  # Under eatmydata the cluster itself would be lost, and no job could be counted.
  [ ${#WRAP[@]} -eq 0 ] || sync -f "$DIR"/state/demo/c?
  clients
  for ((i = 1; i <= $1; i++)); do
    sleep "0.$((RANDOM % 8 + 2))"
    names="c1 c2 c3"
    if [ $((i % 3)) -eq 0 ]; then names=c$((RANDOM % 3 + 1)); fi
    for name in $names; do cut_power "$name" || fail "power cut"; done
    for name in $names; do
      down "$name"
      umount "$DIR/state/demo/$name" || fail "umount after cut $i"
      disk "$name"
      up "$name"
    done
    until_true 60 "a leader after cut $i" accepts || return 1
  done
  verdict "$1 power cuts"
}
