#!/bin/bash
# `muster node move-back` undoes a move that was given up, or killed at any step. A broken node keeps its reason.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
. "$(dirname "$0")/../lib/moving.sh"
install_moving_node SlurmdTimeout=300
found_cluster

# is_killed CALLS WORD...: runs `muster node`, and kills it after so many calls of Slurm and systemd. Fails if it needs fewer.
is_killed() {
  echo "$1" >"$OLD/countdown"
  run on_node muster node "${@:2}" 2>/dev/null
  rm "$OLD/countdown"
  [ "$RC" -eq 0 ] || expect 137 "$RC" "the exit code of $2 ($ERR)"
  [ "$RC" -ne 0 ]
}

# A move that waits for a job of Slurm is given up.
echo 17 >"$OLD/jobs"
on_node muster node move-in "$FOR_NODES" --wait 2>/dev/null &
await 15 'drained muster' in_slurm
stays '"muster node move-in" still runs'
end_descendants $!
wait $! 2>/dev/null
must on_node muster node move-back
expect_slurms "after a move that was given up"
must on_node muster node move-back
expect "unchanged: this node is not Muster's" "$OUT"
: >"$OLD/jobs"

# A daemon that systemd does not know would stay beside slurmd.
must on_node muster node move-in "$FOR_NODES"
rm "$OLD/muster-noded.service.on"
stays "muster-noded runs outside of muster-noded.service"
touch "$OLD/muster-noded.service.on"
must on_node muster node move-back

for in_slurm in 'idle none' 'drained bad DIMM'; do
  echo "$in_slurm" >"$OLD/node"
  for ((calls = 1; ; calls++)); do
    is_killed "$calls" move-in "$FOR_NODES" || break
    must on_node muster node move-back
    expect_slurms "move-in was killed after $calls calls" "$in_slurm"
  done
  must on_node muster node move-back
done

# move-back itself is killed, and repeated.
for ((calls = 1; ; calls++)); do
  must on_node muster node move-in "$FOR_NODES"
  is_killed "$calls" move-back || break
  must on_node muster node move-back
  expect_slurms "move-back was killed after $calls calls" 'drained bad DIMM'
  expect slurm "$(in_muster)" "n1 in Muster after $calls calls"
done
