#!/bin/bash
# The stores and spools of feature level 14 open, list what they listed then, and the cluster continues.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_stores_to_continue 2-level-14
