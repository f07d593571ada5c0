#!/bin/bash
# --json has the shapes of data parser v0.0.44: lists of states, and numbers that may be unset or infinite.
# Slurm's REST API reference.
. "$(dirname "$0")/../lib/scenario.sh"
need python3
start_site steps

# at PATHS COMMAND...: values of the command's document. The paths begin at the first record of its list.
at() {
  "${@:2}" --json | python3 -S -c '
import functools, json, sys
record = next(iter(json.load(sys.stdin).values()))[0]
step = lambda value, key: value[int(key) if key.isdigit() else key]
print(*(functools.reduce(step, path.split("."), record) for path in sys.argv[1].split()))' "$1"
}
over=$(new_job alice --wrap 'exit 3')
await_end "$over"
submit alice -J 'a"b' -t 5 -c 2 -w n1
await_state "$JOB" RUNNING
expect "$JOB a\"b RUNNING 5 False 2" \
  "$(at 'job_id name job_state.0 time_limit.number array_task_id.set job_resources.nodes.allocation.0.cpus.count' squeue)"
expect "FAILED 3 True batch n1" \
  "$(at 'state.current.0 exit_code.return_code.number time.limit.infinite steps.0.step.name steps.0.nodes.list.0' sacct -j "$over")"
expect "MIXED 2 6 30" "$(at 'node.state.0 cpus.allocated cpus.idle partition.maximums.time.number' sinfo -p short)"
expect "n2 8 4000 IDLE" "$(at 'name cpus real_memory state.0' scontrol show node n2)"
expect "ERROR alice" "$(at 'exit_code.status.0 user_name' scontrol show job "$over")"
expect "$JOB.batch" "$(at id scontrol show step "$JOB.batch")"
expect "UP 2" "$(at 'partition.state.0 nodes.total' scontrol show partition short)"
expect "4 c1" "$(at Total scontrol show licenses matlab) $(at hostname scontrol ping)"
add_reservation r nodes=n4 users=bob starttime=now duration=5
expect "r n4" "$(at 'name node_list' scontrol show reservation)"
expect_part "    job_id: $JOB" "$(squeue --yaml)"

# DataParserParameters chooses the version if the option names none.
echo DataParserParameters=v0.0.43 >>"$SLURM_CONF"
parser() { "$@" | grep -o 'v0\.0\.[0-9]*' | tail -1; }
expect "v0.0.43 v0.0.45" "$(parser sinfo --json) $(parser squeue --yaml=latest)"
