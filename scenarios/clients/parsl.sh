#!/bin/bash
# Parsl runs Python functions in steps of a job with two nodes.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool parsl
start_clients_site
must_pass use_parsl.py
