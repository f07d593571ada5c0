#!/bin/bash
# A node dies, and the job's script fails before the cluster knows of that. The job is requeued all the same, and its
# user learns the node. With --no-kill, srun ends a step that has lost a node, and the script goes on.
# sbatch(1): --requeue, --no-kill
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
start_machines 5 "$RETRY" "NodeName=n[1-5] $IPMI Timeout=15" || exit 1
cp "$SCENARIOS/../deploy/lib/trainer" .
: >attempts

must sbatch --parsable -N2 -o train.out --open-mode=append \
  --wrap 'srun ./trainer & until rm noticed 2>/dev/null; do sleep 0.2; done; exit 1'
job=$OUT
await 30 'n\[1-2\]' attempt_node 1
must sbatch --parsable -w 'n[4-5]' --no-kill -o spare.out --wrap 'srun sh -c "echo started; exec sleep 1000"; srun -N1 -n1 hostname'
spare=$OUT
await 30 2 grep -c started spare.out

crash n2
crash n5
touch noticed
await 60 'n\[1,3\]' attempt_node 2
expect "NODE_FAIL|n2" "$(sacct -nXDP -j "$job" -o State,FailedNode | head -n 1)" "the first run"
expect_part "Run 1 ended because node n2 stopped answering." "$(muster why "$job")"

await_state "$spare" COMPLETED 30
expect n4 "$(tail -n 1 spare.out)" "the step after the loss"
expect_part "Node failure on n5" "$(cat spare.out)"
