# Runs the generated cases of deploy/sweep on the scenario's cluster.
# shellcheck shell=bash
need python3

sweep() { python3 -B "$SCENARIOS/sweep/sweep.py" "$@"; }

# run_sweep SAMPLE [SUBJECT]...: expects Slurm's answers for the cases of that file.
# With SWEEP_ANSWERS=FILE, it writes the answers of all cases into FILE instead.
run_sweep() {
  local sample=$SCENARIOS/sweep/$1
  if [ -n "${SWEEP_ANSWERS:-}" ]; then
    sweep answer "${@:2}" >"$SWEEP_ANSWERS"
    return
  fi
  sweep answer --only "$sample" "${@:2}" >answers || fail "the answers of the sample" "an error"
  sweep compare "$sample" answers >report || fail "Slurm's answers" "$(one_line <report)"
}
