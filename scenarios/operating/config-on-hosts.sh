#!/bin/bash
# Nodes and controllers obey the version in force, whatever their unchanged or faulty files say: also after SIGHUP and a restart.
# docs/operating/configure.md.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain
unset VISUAL

printf '#!/bin/sh\necho export MARK=new\n' >task-prolog && chmod 755 task-prolog
marks() { srun -Q -N4 sh -c 'echo ${MARK:-old}' | xargs; }
drift() { muster config drift | tail -n +2 | tr -s ' ' | one_line; }
expect "no drift from version 1" "$(muster config drift)"

# No host has these lines in its files.
EDITOR="printf '%s\n' TaskProlog=$WORK/task-prolog TmpFS=/var/tmp MaxJobCount=77 >>" must muster config edit
expect "new new new new" "$(marks)"
await 10 "c?1-3?,n?1-4?,(this host) slurm.conf: as in version 1 / n?1-4? the daemon needs a restart for TmpFS" drift

for name in "${CONTROLLERS[@]}" n1; do
  kill -HUP "$(cat "$DIR/run/$name.pid")"
done
for name in "${CONTROLLERS[@]}"; do
  eventually 10 grep -q 'differs from the stored version 2' "$DIR/log/$name.out" || wrong "$name does not say it"
done
expect "77 new new new new" "$(conf MaxJobCount) $(marks)"

echo 'KilWait=3' >>"$SLURM_CONF"
kill_leader
restart_node n1
await 10 "*has errors: this controller uses the stored version 2*" cat "$DIR/log/$LEADER.out"
await 10 "*has errors: this node uses the stored version 2*" cat "$DIR/log/n1.out"
await 20 "c?1-3?,n?1-4?,(this host) *unrecognized key: KilWait* / n?2-4? the daemon needs a restart for TmpFS" drift
expect "77 new new new new" "$(conf MaxJobCount) $(marks 2>&1)"
run muster config check
expect_match "1 .*slurm.conf:[0-9]+:1: error: .*KilWait.*" "$RC $OUT"

echo 'TLSTyp=tls/s2n' >>"$SLURM_CONF"
run squeue
expect_match "1 .*Unable to process configuration file" "$RC $ERR" "a mistake about TLS"
