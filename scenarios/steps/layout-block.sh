#!/bin/bash
# A job of N nodes and n tasks fills the first nodes and leaves one task to each of the others; ranks go node by node
# (block).
# srun(1) -m block, -N, -n; cpu_management.html. `-c` multiplies the processors that a task takes.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "0:n1:0 1:n1:1 2:n1:2 3:n2:0" "$(layout -N2 -n4)" "-N2 -n4"
expect "0:n1:0 1:n1:1 2:n1:2 3:n1:3 4:n1:4 5:n2:0 6:n3:0" "$(layout -N3 -n7)" "-N3 -n7"
expect "0:n1:0 1:n1:1 2:n1:2 3:n1:3 4:n1:4 5:n1:5 6:n1:6 7:n1:7 8:n2:0" "$(layout -n9)" "-n9"
expect "0:n1:0 1:n1:1 2:n2:0 3:n2:1 4:n3:0 5:n3:1" "$(layout -n6 -c3)" "-n6 -c3"
expect "0:n1:0 1:n2:0 2:n3:0 3:n4:0" "$(layout -N4)" "-N4"
