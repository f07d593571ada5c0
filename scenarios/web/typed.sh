#!/bin/bash
# The page keeps what a user has typed or is reading, until the logout.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
# As deploy/demo and muster dev do.
export MUSTER_COMMANDS_DIR=/run/scenario/bin
start_web_site MinJobAge=2
browse typed
