#!/bin/bash
# With three controllers, random changes and restarts leave the version in force that a model of the rule expects.
# docs/operating/configure.md: Restart with changed files
export SCENARIO_CONTROLLERS='c1 c2 c3'
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/own_files.sh"
start_site plain MaxJobCount=100
await_comparisons
random_changes 30
