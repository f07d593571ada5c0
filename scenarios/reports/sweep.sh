#!/bin/bash
# A sample of the generated cases of deploy/sweep has the answers that Slurm 26.05 gave.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/sweep.sh"
start_site sweep AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830

SWEEP_URL=$URL run_sweep sweep sample.jsonl
