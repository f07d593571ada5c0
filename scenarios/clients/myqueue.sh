#!/bin/bash
# MyQueue submits two tasks, sees the first one done, and removes the second one.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool myqueue
start_clients_site
mkdir -p project/.myqueue
cd project || exit 1
cat >.myqueue/config.py <<'END'
config = {'scheduler': 'slurm', 'parallel_python': 'python3', 'use_mpi': False, 'nodes': [('debug', {'cores': 4, 'memory': '4G'})]}
END
echo 'print(6 * 7)' >answer.py
must mq submit answer.py -R 1:5m
must mq submit shell:sleep+1000 -R 1:5m
await 60 '*answer.py*done*' mq ls
expect 42 "$(tail -n 1 answer.py.*.out)"
must mq rm -s qhr .
await 20 '' squeue -h -o %i
