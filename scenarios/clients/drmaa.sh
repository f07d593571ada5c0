#!/bin/bash
# The Python binding of DRMAA, which Galaxy uses, controls jobs through Muster's libdrmaa.
# docs/using/other-tools.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool drmaa
start_clients_site
export DRMAA_LIBRARY_PATH=$BUILT/libdrmaa.so
must_pass use_drmaa.py
