#!/bin/bash
# A coordinator sees in the page who has used the budget and what is left of it, and manages the jobs of the group.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
# Usage is reported when an hour is over.
set_local_time 11 59 20
start_web_site PrivateData=usage,jobs
add_account lattice parent=physics
add_user bob lattice
manage add coordinator account=physics names=alice
manage modify account physics set GrpTRESMins=cpu=60000
submit alice -n1 -t 10
submit bob -n4 -t 10 -A lattice
await 120 '*alice*bob*' sreport -nP cluster AccountUtilizationByUser start=11:00 end=12:00
cancel_all
browse group-leader
