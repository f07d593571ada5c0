# Runs the generated cases of deploy/sweep on the scenario's cluster.
# shellcheck shell=bash
need python3
# shellcheck source=scenarios/lib/sweep-users.sh
. "$SCENARIOS/lib/sweep-users.sh"

sweep() { python3 -B "$SCENARIOS/sweep/sweep.py" "$@"; }

# run_sweep SITE SAMPLE: expects Slurm's answers for the cases of that file.
# With SWEEP_FOLDER, it answers the cases in its folder slurm instead, of the families SWEEP_FAMILIES, into its folder muster.
run_sweep() {
  local sample=$SCENARIOS/sweep/$2 families
  add_sweep_users /etc "$WORK" || fail "the users of the sweep" "an error"
  [ "$1" != sweep-admin ] || add_numbered_users "$WORK"
  if [ -n "${SWEEP_FOLDER:-}" ]; then
    read -ra families <<<"${SWEEP_FAMILIES:-}"
    sweep answer --site "$1" --only "$SWEEP_FOLDER/slurm" "$SWEEP_FOLDER/muster" "${families[@]}"
    return
  fi
  sweep answer --site "$1" --only "$sample" answers || fail "the answers of the sample" "an error"
  sweep compare "$sample" answers >report || fail "Slurm's answers" "$(one_line <report)"
}
