#!/bin/bash
# A room with the majority of the controllers and half of the nodes loses its power. The other nodes freeze their jobs,
# which continue when the controllers return. A run that was given up meanwhile never executes again.
# docs/operating/failed-nodes.md
# It takes a minute.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
LEASE=15
confine_machines
start_machines 6 LeaseSec=$LEASE || exit 1
await_witnesses
run_writer
writer=$JOB
submit root -D "$WORK" -w n2 -t 10 --wrap 'srun sh -c "while echo >>by-srun; do sleep 0.2; done"' && with_srun=$JOB
submit root -D "$WORK" -w n3 --wrap 'while echo >>suspended; do sleep 0.2; done' && suspended=$JOB
await 15 'by-srun suspended' words ls by-srun suspended
scontrol suspend "$suspended"

# Prints the files that grow within a second.
growing() {
  wc -l attempts by-srun suspended >.before
  sleep 1
  wc -l attempts by-srun suspended | awk 'NR == FNR { was[$2] = $1; next } $2 != "total" && $1 > was[$2] { print $2 }' .before - | xargs
}
await 10 'attempts by-srun' growing

for name in c1 c2; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
for name in n4 n5 n6; do machine $name off; done
expect_part "Any other node freezes its jobs" "$(muster status 2>&1)"
await $((LEASE + 5)) '' growing
sleep 3
for name in n4 n5 n6; do machine $name on; done
for name in c1 c2; do start_controller $name; done
await 30 'attempts by-srun' growing
expect_first_attempt_alone "after the outage"
expect_match 'RUNNING 1[12]:00' "$(queued "$with_srun" '%T %l')" "the frozen time is added to the limit"
scontrol resume "$suspended"
await 10 'attempts by-srun suspended' growing

cut_network n1
await_second_attempt $((LEASE + 30))
mend_network n1
await 30 idle sinfo -h -n n1 -o %T
await 10 0 pgrep -cf spool/n1/job
expect "0 1" "$(interleaved_lines) $(shown job "$writer" Restarts)" "interleaved lines, restarts"
