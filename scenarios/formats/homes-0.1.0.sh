#!/bin/bash
# Hosts that have joined with 0.1.0 go on working with the files in their homes.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_homes_to_serve homes-0.1.0
