#!/bin/bash
# AuthAltTypes alone opens no port and makes no token, and the commands ignore SLURM_JWT.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_site plain AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY"

expect "6817 6820" "$(ss -Hltn | grep -o ':68..' | tr -d : | sort -u | xargs)" "ports of the controllers"
run scontrol token
expect "1 scontrol: error: slurm_fetch_token: error with request: Required plugin type not loaded or initialized" "$RC $ERR"
must env SLURM_JWT=old squeue
