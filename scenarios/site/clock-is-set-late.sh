#!/bin/bash
# The daemon starts with a clock that is two hours behind. Setting the clock does not use up a job's time limit.
. "$(dirname "$0")/lib/test.sh"
configure

start_ticker n1 --time 60
at_end set_clock n1
must_on n1 'systemctl stop muster-noded; date -s "2 hours ago"; : >/var/log/muster/noded.log'
must_on n1 'systemctl start --no-block muster-noded'
await 100 '?*' guest n1 'grep -E "WARN|ERROR" /var/log/muster/noded.log'
set_clock n1
expect n1 "$(as alice srun -Q -w n1 hostname 2>&1)"
finish_ticker 1 n1
