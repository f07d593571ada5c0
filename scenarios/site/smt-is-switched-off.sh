#!/bin/bash
# A node that loses half of its CPUs under the daemon leaves service, and returns with them.
. "$(dirname "$0")/lib/test.sh"
configure
set_smt() { must_on n1 "echo $1 >/sys/devices/system/cpu/smt/control"; }

at_end set_smt on
set_smt off
await_node n1 '@(drained|inval)'
expect idle "$(node_state n2)" "the other node"
set_smt on
await_node n1 idle
cpus=$(as alice srun -Q -w n1 -n8 --cpu-bind=threads grep Cpus_allowed_list /proc/self/status 2>&1)
expect '0 1 2 3 4 5 6 7' "$(cut -f2 <<<"$cpus" | sort | xargs)" "the CPUs of eight tasks"
