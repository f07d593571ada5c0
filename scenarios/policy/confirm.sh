#!/bin/bash
# Without -i a change is shown and done only after 'y'; 'n' discards it with exit 0.
# sacctmgr(1): -i, --immediate
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

OUT=$(echo n | timeout 20 sacctmgr add account pa 2>&1)
RC=$?
expect 0 $RC "exit code"
expect_part "Would you like to commit changes? (You have 30 seconds to decide)
(N/y): 
 Changes Discarded" "$OUT"
expect '' "$(sacctmgr -nP list account pa)"
OUT=$(echo y | timeout 20 sacctmgr add account pa 2>&1)
RC=$?
expect 0 $RC "exit code"
expect 'pa' "$(sacctmgr -nP list account pa format=account)"

# At a terminal, the key acts without Enter.
need script
mkfifo keys
SHELL=/bin/bash script -qec 'sacctmgr add account pb' /dev/null <>keys >screen &
await 15 '*N/y*' cat screen
printf y >keys
await 5 pb sacctmgr -nP list account pb format=account
