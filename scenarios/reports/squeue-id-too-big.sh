#!/bin/bash
# An id beyond 32 bits is refused as an invalid id, not wrapped around or looked up
# Source: github OSC/ood_core#220
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

out=$(squeue -j 88888888888 2>&1) && wrong "exit 0"
[[ $out == *"Invalid job id"*88888888888* ]] || wrong "says: $out"
