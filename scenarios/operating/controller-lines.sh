#!/bin/bash
# A version is refused if hosts would no longer reach a controller that answers.
# docs/operating/configure.md: Changes of SlurmctldHost
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
start_site plain
cp "$SLURM_CONF" right
with_c3() { sed "s/=c3(127.0.0.3)/=$1/" right >"$SLURM_CONF"; }

# expect_lost LINE TEXT
expect_lost() {
  with_c3 "$1"
  run muster config apply
  expect_match "1 .*controller c3 answers at 127.0.0.3:6817, but $2.*" "$RC $(one_line <<<"$ERR")"
}

expect_lost 'c3(127.0.0.33)' 'not at 127.0.0.33:6817'
expect_lost 'c3(127.0.0.2)' 'not at 127.0.0.2:6817'
expect_lost 'c3(::1)' 'not at .::1.:6817'
expect_lost 'c33(127.0.0.3)' 'has no SlurmctldHost line'

# Another spelling of the same address.
with_c3 'c3(::ffff:127.0.0.3)'
must muster config apply
with_c3 'c3(127.0.0.33)'
must muster config apply --force
must muster config rollback 1
