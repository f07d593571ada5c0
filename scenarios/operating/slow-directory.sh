#!/bin/bash
# A slow directory does not block a user with many groups. A group may be large. A failed look-up is not a "no".
# docs/reference/limits.md: The name service
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
need cc
start_controller() {
  cc -shared -fPIC -o "$BIN/slow.so" "$SCENARIOS/operating/slow-directory.c" -ldl || exit 1
  LD_PRELOAD=$BIN/slow.so start "$1" "$BIN/muster-controller" -D -f "$SLURM_CONF" --name "$1"
}
start_site plain
{
  for gid in {2001..2100}; do echo "g$gid:x:$gid:alice"; done
  echo "large:x:3000:$(seq -f 'member%06g' -s , 80000),alice"
  echo broken:x:3001:bob
} >>"$DIR/etc/group"
add_partition large Nodes=n1 AllowGroups=large
add_partition broken Nodes=n1 AllowGroups=broken,g2100

must as alice timeout 15 sbatch --parsable -p large -o groups --wrap 'id -G | wc -w'
JOB=$OUT
await_state "$JOB" COMPLETED
expect "102 alice" "$(cat groups) $(queued "$JOB" %g)"
expect_refusal bob "User's group not permitted to use this partition" -p large
add_reservation members Groups=large Nodes=n2 StartTime=now Duration=10
submit alice --reservation members -t 1
await_state "$JOB" RUNNING

submit alice -p broken
submit bob
run as bob timeout 1 sbatch -p broken --wrap true
expect 124 "$RC" "sbatch, which waits for the name service"
expect_part broken "$(as bob sinfo -h -o %R)"
