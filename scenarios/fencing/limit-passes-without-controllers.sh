#!/bin/bash
# Jobs whose time limit passes while all controllers are down keep their results, and are not charged beyond the limit.
# It takes a minute.
# docs/reference/guarantees.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain
result_of() { sacct -naXP --name "$1" -o State,ElapsedRaw; }

must salloc -J idle -t 1 --mem=10 --no-shell
must sbatch -J long -t 1 --mem=10 --wrap 'srun sleep 300'
must sbatch -J short -t 1 --mem=10 --wrap 'until [ -e go ]; do sleep 0.2; done'
await 15 "RUNNING RUNNING RUNNING" bash -c 'squeue -h -o %T | xargs'

for name in "${CONTROLLERS[@]}"; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
touch go
sleep 80
for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done

await 60 "COMPLETED|*" result_of short
await 60 "TIMEOUT|60" result_of long
await 60 "TIMEOUT|60" result_of idle
