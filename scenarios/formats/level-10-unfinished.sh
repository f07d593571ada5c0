#!/bin/bash
# 0.3.0 has stored a job at feature level 10 with another QOS than this version would choose. Its stores keep that job as
# it is. A controller whose store lags gets the job with a snapshot, and does not compute it. The upgrade can be finished.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2-level-10-unfinished
rm -r "$DIR/state/pol/c3"
tar -xzf "$FORMATS/2-level-10/stored.tar.gz" -C "$DIR" state/pol/c3
expect_refusal "$DIR/state/pol/c3" "it has feature level 10,.*Stop all controllers.*muster-migrate $DIR/state/pol/c3" \
  muster-controller -D --name c3
migrate_stores
start_controllers
[ "$(leader)" = c3 ] || eventually 30 muster replica transfer c3 || fail "c3 to lead" "$(muster status)"
expect_listings 2-level-10-unfinished
sed '/^SlurmctldHost=c[12]/d' "$SLURM_CONF" >"$DIR/etc/c3.conf"
expect normal "$(SLURM_CONF=$DIR/etc/c3.conf squeue -h -t all -n two-qos -o %q)" "the QOS that 0.3.0 has chosen, in the state of c3"
for name in n1 n2; do start_node "$name"; done
expect_waiting_jobs_to_run
eventually 30 muster upgrade finish || fail "the end of the upgrade" "$(muster upgrade finish 2>&1)"
