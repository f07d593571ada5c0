#!/bin/bash
# The client of Waldur's site agent takes a project through its life: accounts, users, limits, a QOS, usage and removal.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool waldur
start_clients_site
must_pass use_waldur.py
