#!/bin/bash
# Tasks get no descriptor, capability or variable of the node daemon.
# docs/operating/confinement.md.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

kill "$(cat "$DIR/run/n1.pid")"
eventually 10 is_gone n1
SECRET=1 start n1 setpriv --inh-caps +chown --ambient-caps +chown --securebits +no_setuid_fixup \
  muster-noded -D -N n1 7</etc/passwd
must as alice srun -w n1 sh -c 'echo "[$SECRET]"; ls /proc/$$/fd; grep -cE "^Cap(Inh|Prm|Eff|Amb):.0+$" /proc/$$/status'
expect "[] 0 1 2 4" "$(paste -sd' ' <<<"$OUT")"
