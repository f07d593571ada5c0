#!/bin/bash
# A guest that is paused for 30 seconds, as in a migration, keeps its job.
. "$(dirname "$0")/lib/test.sh"
configure

start_ticker n1
at_end set_clock n1
pause n1
sleep 30
unpause n1
finish_ticker 1 n1
