#!/bin/bash
# turm shows a running job and its output in a terminal.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
need tmux
use_tool turm
start_clients_site
submit root -J watched -o "$WORK/watched.out" --wrap 'echo hello from the job; sleep 1000'
await_state "$JOB" RUNNING
must tmux -S terminal new-session -d -x 160 -y 40 'turm --me'
await 20 '*watched*' tmux -S terminal capture-pane -p
await 20 '*hello from the job*' tmux -S terminal capture-pane -p
