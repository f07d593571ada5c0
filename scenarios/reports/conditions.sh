#!/bin/bash
# A command or a request changes the records that it names, and no others. An empty or unused condition refuses it.
# With CONDITIONS=--all, it runs every case of scenarios/sweep/conditions_cases.py, and reads the whole state after each.
# docs/internals/clients.md#conditions-of-a-change
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
need python3
start_site sweep AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830 RebootProgram=/bin/true
SWEEP_URL=$URL python3 -B "$SCENARIOS/sweep/conditions.py" ${CONDITIONS:+"$CONDITIONS"}
