#!/bin/bash
# slurmrestapi is generated from Slurm's own OpenAPI document, and refuses a member of another type or an unknown flag.
# It uses the versions v0.0.42 to v0.0.44.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool slurmrestapi
start_clients_site
TOKEN=$(token alice)
export TOKEN
must_pass use_slurmrestapi.py
