#!/bin/bash
# The page submits, follows and cancels a job, and survives the death of its controller.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site MinJobAge=3600
browse short
