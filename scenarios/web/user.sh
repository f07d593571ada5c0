#!/bin/bash
# What a user sees and does in the page. Hostile names stay text.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site MinJobAge=3600
browse user
