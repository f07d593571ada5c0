# The web page, as Chromium uses it. A scenario sources this file after scenario.sh.
# shellcheck shell=bash
# shellcheck source=rest.sh
. "$SCENARIOS/lib/rest.sh"
need node chromium "$SCENARIOS/../web/node_modules/.bin/playwright"

# start_web_site [LINE]...: alice and bob are users of the account physics, and carol is an operator.
start_web_site() {
  # The tests choose when a controller fails.
  unset SCENARIO_KILL_LEADER
  start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStorageEnforce=associations,limits,qos \
    PriorityType=priority/multifactor SchedulerParameters=bf_interval=1 "$@"
  http GET /
  expect_part assets/ "$BODY" "a controller that was built after deploy/web"
  add_account physics
  add_user alice,bob physics
  add_user carol physics adminlevel=operator
}

# browse NAME: runs web/tests/NAME.spec.ts, which can call all functions of the scenario.
browse() {
  local report=$DIR/log/playwright.out
  { declare -f && declare -p DIR BIN WORK RECORDS USERS CONTROLLERS WAIT_FACTOR; } >"$DIR/run/functions"
  cd "$SCENARIOS/../web" || exit 1
  SCENARIO_DIR=$DIR CHROMIUM=$(type -P chromium) HOME=$DIR/tmp \
    node_modules/.bin/playwright test --config tests "/$1.spec.ts" 2>&1 | tee "$report"
  [ "${PIPESTATUS[0]}" -eq 0 ] || wrong "$(grep -m1 -A12 '^  1) ' "$report" || tail -n 5 "$report")"
}
