#!/bin/bash
# A sample of the generated cases of deploy/sweep has the answers that Slurm 26.05 gave.
# With SWEEP_ANSWERS=FILE, it writes the answers of all cases, or of those of SWEEP_SUBJECTS, into that file.
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
need python3
start_site sweep AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830
sweep() { SWEEP_URL=$URL python3 -B "$SCENARIOS/sweep/sweep.py" "$@"; }

if [ -n "${SWEEP_ANSWERS:-}" ]; then
  read -ra subjects <<<"${SWEEP_SUBJECTS:-}"
  sweep answer "${subjects[@]}" >"$SWEEP_ANSWERS"
  exit
fi
sweep answer --only "$SCENARIOS/sweep/sample.jsonl" >answers || fail "the answers of the sample" "an error"
sweep compare "$SCENARIOS/sweep/sample.jsonl" answers >report || fail "Slurm's answers" "$(one_line <report)"
