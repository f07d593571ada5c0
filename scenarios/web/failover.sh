#!/bin/bash
# The page continues with another controller, and makes each change once.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site MinJobAge=3600
browse failover
