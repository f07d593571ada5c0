#!/bin/bash
# The held jobs of one user do not keep another user from submitting, although the controllers' disks are small.
# docs/operating/controllers.md: Full disks
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
eval "plain_$(declare -f make_directory)"
# shellcheck disable=SC2317 # start_site calls it
make_directory() {
  plain_make_directory
  for name in "${CONTROLLERS[@]}"; do mount --mkdir -t tmpfs -o size=200m disk "$DIR/state/plain/$name"; done
}
start_site plain

for _ in $(seq 60); do
  { echo '#!/bin/sh' && head -c 1000000 /dev/urandom | base64 | sed 's/^/#/'; } >large
  run as alice sbatch -H -o /dev/null large
  [ "$RC" -eq 0 ] || break
done
expect_part "the controllers' disks have room for" "$ERR"
submit bob -H
