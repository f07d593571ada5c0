#!/bin/bash
# JupyterHub's SlurmSpawner starts, polls and stops the job of a server. It keeps the job while no controller answers.
# No hub runs.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool batchspawner
start_clients_site
CONTROLLER_PIDS=$(cat "$DIR"/run/c[23].pid)
export CONTROLLER_PIDS
must_pass use_batchspawner.py
