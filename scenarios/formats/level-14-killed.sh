#!/bin/bash
# The stores of controllers that were killed at feature level 14 open with all that their logs have, and the cluster continues.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2-level-14-killed
expect_killed_stores_to_continue 2-level-14-killed
