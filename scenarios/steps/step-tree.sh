#!/bin/bash
# srun reaches more than TreeWidth nodes through relays. If a relay dies, no input, output or fence is lost.
# slurm.conf(5) TreeWidth; docs/internals/steps.md#wide-steps-and-mpi.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps TreeWidth=2

need ss
seq 300000 >numbers
expect "4 $(cksum <numbers)" "$(as alice srun -Q -N4 cksum <numbers | uniq -c | xargs)" "input for all"
end_step

cat >task <<'TASK'
ask() { echo "$1" >&"$PMI_FD" && read -r answer <&"$PMI_FD"; }
ask "cmd=put key=$PMI_RANK value=$SLURMD_NODENAME"
echo ready
[ "$PMI_RANK" != 3 ] || until [ -e go ]; do sleep 0.1; done
ask cmd=barrier_in
ask "cmd=get key=$((3 - PMI_RANK))"
echo "$PMI_RANK:${answer##*=}"
TASK
as alice srun -Q -N4 --mpi=pmi2 bash task >out &
step=$!
eventually 20 has_lines out 4 || wrong "the tasks did not start"
expect "7001 7003" "$(ss -Htnp | awk '/"srun"/ && sub(/.*:700/, "700", $5) { print $5 }' | sort -u | xargs)" "ports of srun's nodes"
kill -9 "$(cat "$DIR/run/n1.pid")"
until_true 60 "the end of n1" is_gone n1
touch go
start_node n1
wait $step
expect "0 0:n4 1:n3 2:n2 3:n1 ready ready ready ready" "$? $(sort out | xargs)"
