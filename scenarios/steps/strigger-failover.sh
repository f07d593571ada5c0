#!/bin/bash
# Triggers outlive the leader, and report its failure. A permanent one stays.
# strigger(1) --flags=PERM, --primary_slurmctld_failure, --backup_slurmctld_failure, --offset.
export SCENARIO_CONTROLLERS="c1 c2 c3"
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf '#!/bin/sh\necho "$*" >>%s/fired\n' "$WORK" >p
chmod 755 p
must strigger --set --down --flags=PERM --offset=1 -p "$WORK/p down"
run strigger --set --down --flags=PERM --offset=1 -p "$WORK/p down"
expect "1 slurm_set_trigger: Duplicate event trigger" "$RC $ERR"
run as alice strigger --clear --id=1
expect "1 slurm_clear_trigger: Access/permission denied" "$RC $ERR"
eventually 20 do_all_vote
strigger --set -a -B -p "$WORK/p controller"
find_leader
scontrol update nodename='n[1-2]' state=down reason=x
kill -9 "$(cat "$DIR/run/$LEADER.pid")"
await 20 'controller?down n?1-2?' sort -u fired
expect "1 node * down 1 root PERM $WORK/p down" "$(strigger --get -N | xargs)"
