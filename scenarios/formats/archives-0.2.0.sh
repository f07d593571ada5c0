#!/bin/bash
# The archives that 0.2.0 has written load, and give the listing from before the purge.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_archives_to_load archives-0.2.0
