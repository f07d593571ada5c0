#!/bin/bash
# InactiveLimit ends the allocation of a killed salloc, and no healthy one, also after a failover.
# It takes two minutes.
# docs/operating/automation.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain InactiveLimit=5
named() { squeue -h -t all -n "$1" -o '%T %r'; }

must salloc -J bare --no-shell
salloc -J alive sleep 600 >/dev/null 2>&1 &
# shellcheck disable=SC2216 # nobody reads the output, so srun blocks
srun -J blocked yes 2>/dev/null | sleep 600 >/dev/null 2>&1 &
for name in alive blocked; do await 15 "RUNNING None" named $name; done
kill_leader

# shellcheck disable=SC2016 # the parent of that shell is salloc
salloc -J lost sh -c 'srun sleep 6; kill -KILL $PPID' >/dev/null 2>&1 &
await 60 "TIMEOUT InactiveLimit" named lost
for name in bare alive blocked; do expect "RUNNING None" "$(named $name)" "the job $name"; done

# Many commands that fall silent together point to their host or its network.
# shellcheck disable=SC2016 # the parent of that shell is salloc
for _ in 1 2 3 4; do salloc -J many --mem=10 sh -c 'sleep 6; kill -KILL $PPID' >/dev/null 2>&1 & done
await 60 "*was not ended*jobs have a silent salloc or srun*" muster automation status
expect 4 "$(named many | grep -c RUNNING)" "jobs that fell silent together"
