#!/bin/bash
# A snapshot of feature level 14 has the recorded digest, and a restored cluster lists what was listed then.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_snapshot_to_restore 2-level-14
