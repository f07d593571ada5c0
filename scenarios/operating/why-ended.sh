#!/bin/bash
# `muster why` and seff explain a job after it has left the queue: every end has a sentence, and an id means all its records.
# docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain MinJobAge=2 JobAcctGatherFrequency=1 JobAcctGatherParams=OverMemoryKill
why() { as alice muster why "$1" | one_line; }
ended() { submit alice "$@" && echo "$JOB"; }

# shellcheck disable=SC2016 # the tasks expand these
array=$(ended -a 1-4 --wrap '[ $SLURM_ARRAY_TASK_ID != 3 ]')
unwritten=$(ended -w n1 -o /proc/nope/out --wrap true)
# shellcheck disable=SC2016
task=$(ended -N2 -w n2,n3 --wrap 'srun -K sh -c "[ \$SLURM_PROCID = 1 ] && exit 7; sleep 100"')
memory=$(ended --mem=20 --wrap 'head -c 200M /dev/zero | (tail; sleep 100)')
wasteful=$(ended -c4 --mem=4000 -t 60 --wrap 'sleep 5')
cancelled=$(ended -H)
expect_part 'It is held, because it was submitted with --hold.' "$(why "$cancelled")"
must scontrol hold "$cancelled"
expect_part 'It is held by root. An administrator can' "$(why "$cancelled")"
must scancel "$cancelled"
await 90 '' squeue -h -t all

expect "Job $array is FAILED. / \
Task ${array}_3 did not complete. It ended with exit code 1. Submit it with an --output other than /dev/null to see why. / \
Of its 4 tasks: 3 COMPLETED, 1 FAILED." "$(why "$array")"
expect_part "It could not be started on n1: Could not open stdout file /proc/nope/out: No such file or directory. Check" \
  "$(why "$unwritten")"
expect_part "In step 0, task 1 on n3 failed first: it ended with exit code 7." "$(why "$task")"
expect_match '.*out of memory: the job had 20M on the node, and needed more. Request more, for example --mem=[0-9]+M.' \
  "$(why "$memory")"
expect "Job $cancelled is CANCELLED. / It was cancelled by root. Ask an administrator for the reason." "$(why "$cancelled")"

expect_match "Job ID: $wasteful / Cluster: plain / User/Group: alice/[a-z]+ / State: COMPLETED .exit code 0. / Nodes: 1 / \
Cores per node: 4 / CPU Utilized: 00:00:00 / CPU Efficiency: [0-9.]+% of 00:0[0-9:]+ core-walltime / \
Job Wall-clock time: 00:00:[0-9]+ / Memory Utilized: [0-9.]+ MB .lower bound. / Memory Efficiency: [0-9.]+% of 3.91 GB .3.91 GB/node. / \
Next time: --cpus-per-task=1\. .* / Next time: --time=00:05:00\. .*" "$(seff "$wasteful" | one_line)"
expect_part 'State: FAILED (3 COMPLETED, 1 FAILED)' "$(seff "$array")"
expect_part "Array Job ID: ${array}_3" "$(seff "${array}_3")"
run seff 999
expect '2 Job not found.' "$RC $ERR"
