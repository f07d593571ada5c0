#!/bin/bash
# 0.3.0 has stored a job at feature level 10 with another QOS than this version would choose. Its stores open all the
# same, keep that job as it is, and the upgrade can be finished.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2-level-10-unfinished
start_controllers
expect_listings 2-level-10-unfinished
expect normal "$(squeue -h -t all -n two-qos -o %q)" "the QOS that 0.3.0 has chosen"
for name in n1 n2; do start_node "$name"; done
expect_waiting_jobs_to_run
eventually 30 muster upgrade finish || fail "the end of the upgrade" "$(muster upgrade finish 2>&1)"
