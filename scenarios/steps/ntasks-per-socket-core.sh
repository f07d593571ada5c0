#!/bin/bash
# --ntasks-per-socket and --ntasks-per-core limit the tasks that a node takes.
# srun(1) --ntasks-per-socket, --ntasks-per-core; mc_support.html. The nodes have 2 sockets of 4 cores; t1 has 2 threads
# a core.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "0:n1:0 1:n1:1 2:n1:2 3:n1:3 4:n2:0 5:n2:1 6:n2:2 7:n2:3" "$(layout -N2 -n8 --ntasks-per-socket=2)" "--ntasks-per-socket=2"
expect "0:t1:0 1:t1:1 2:t1:2 3:t1:3" "$(layout -p smt -n4 --ntasks-per-core=1)" "--ntasks-per-core=1"
srun -p smt -N1 -n5 --ntasks-per-core=1 --immediate=1 true >out 2>&1
expect 1 $? "five tasks on four cores"
