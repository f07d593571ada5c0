#!/bin/bash
# With TaskPlugin=task/affinity each task is bound to its own cores: block:cyclic (the default) deals sockets in turn,
# block:block fills a socket.
# srun(1) --distribution (second part), --cpu-bind; "cpu-bind=MASK - NODE, task RANK LOCALID [PID]: mask M set" on
# stderr. slurm.conf(5) TaskPlugin.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

masks() {
  eventually 15 is_idle
  srun "$@" true 2>&1 | sed -n 's/^cpu-bind=MASK - \([a-z0-9]*\), task  *\([0-9]*\)  *\([0-9]*\) \[[0-9]*\]: mask \(0x[0-9a-f]*\) set$/\2:\1:\3=\4/p' | sort -n | tr '\n' ' '
}
expect "0:n1:0=0x1 1:n1:1=0x10 2:n1:2=0x2 3:n1:3=0x20 " "$(masks -w n1 -n4 --cpu-bind=verbose)" "-n4"
expect "0:n1:0=0x1 1:n1:1=0x10 2:n1:2=0x2 3:n1:3=0x20 " "$(masks -w n1 -n4 -m block:cyclic --cpu-bind=v)" "block:cyclic"
expect "0:n1:0=0x1 1:n1:1=0x2 2:n1:2=0x4 3:n1:3=0x8 " "$(masks -w n1 -n4 -m block:block --cpu-bind=v)" "block:block"
expect "0:n1:0=0x3 1:n1:1=0x30 2:n1:2=0xc 3:n2:0=0x3 " "$(masks -N2 -w n[1-2] -n4 -c2 --cpu-bind=v)" "-N2 -n4 -c2"
expect "0:n1:0=0xff 1:n1:1=0xff " "$(masks -w n1 -n2 --cpu-bind=v,ldoms)" "ldoms"
expect "0:n1:0=0x11 1:n1:1=0x11 " "$(masks -w n1 -n2 --cpu-bind=v,none)" "none: all that the step has"
