#!/bin/bash
# A snapshot of format 2 has the recorded digest, and a cluster that is restored from it lists what was listed then.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_snapshot_to_restore 2
