#!/bin/bash
# The leader loses its power. A job on both nodes goes on, and the new leader starts another one.
. "$(dirname "$0")/lib/test.sh"
configure
await_controllers

start_ticker n2 -N2
old=$(leader)
at_end eval "first_process $old || power_on $old"
power_off "$old"
await 100 "mgmt[!${old#mgmt}]" leader
expect 'n1 n2' "$(as bob srun -Q -N2 hostname | sort | xargs)"
power_on "$old"
await_controllers
finish_ticker 1 n1
