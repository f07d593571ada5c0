#!/bin/bash
# Cluster time is a day ahead of all clocks. Users and administrators can still make changes.
# docs/reference/guarantees.md: P2
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
give_clocks
start_site plain

kill_daemons "${CONTROLLERS[@]}"
shift_clocks +1d "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
expect_accepted "while the controllers are a day ahead of the command"
shift_clocks +0 "${CONTROLLERS[@]}"
kill_daemons "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
expect_accepted "with right clocks"
must scancel -u root
await 20 '' squeue -h
