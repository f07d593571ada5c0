#!/bin/bash
# The stores of controllers that were killed at feature level 13 open with all that their logs have, and the cluster continues.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_killed_stores_to_continue 2-level-13-killed
