#!/bin/bash
# pyslurmutils finds the version of the REST API, runs scripts, and runs Python calls as jobs.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool pyslurmutils
start_clients_site
TOKEN=$(token alice)
export TOKEN
# The jobs of alice write into files that the client creates.
umask 0
must_pass use_pyslurmutils.py
