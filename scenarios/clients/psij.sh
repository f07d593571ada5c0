#!/bin/bash
# PSI/J submits jobs, and sees them complete, fail, and be cancelled.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool psij
start_clients_site
must_pass use_psij.py
