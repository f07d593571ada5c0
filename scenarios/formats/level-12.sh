#!/bin/bash
# The stores and spools of feature level 12 open, list what they listed then, and the cluster continues.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_stores_to_continue 2-level-12

# Until the upgrade is finished, the cluster keeps its defaults: a job is suspended without SIGTSTP.
submit alice -o "$WORK/signals" --wrap 'trap "echo TSTP" TSTP; echo $$; while :; do sleep 1000 & wait; done'
await 15 '[0-9]*' cat "$WORK/signals"
script=$(<"$WORK/signals")
await_state "$JOB" RUNNING
must scontrol suspend "$JOB"
await 15 'T*' ps -o state= "$script"
expect "$script" "$(<"$WORK/signals")"
