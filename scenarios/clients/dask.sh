#!/bin/bash
# dask-jobqueue starts two workers as jobs, computes on them, and ends them.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool dask
start_clients_site
must_pass use_dask.py
