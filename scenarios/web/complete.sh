#!/bin/bash
# What the page shows or exports is complete and current, or the page says that it is not.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
# Usage is reported when an hour is over.
set_local_time 11 59 30
start_web_site MinJobAge=2 SlurmdTimeout=10 'NodeName=x[1-3] NodeAddr=127.0.0.1 Port=[7005-7007] CPUs=1' \
  'PartitionName=more Nodes=x[1-3]'
add_account arts
add_user bob arts
submit alice -t 10
submit bob -t 10 -A arts
await 120 '*arts*physics*' sreport -nP cluster AccountUtilizationByUser start=11:00 end=12:00
cancel_all
browse complete
