# Faults of controllers: lost power, wrong clocks and slow disks. A scenario that uses them kills no other leader.
# shellcheck shell=bash

unset SCENARIO_KILL_LEADER

# kill_daemons NAME...
kill_daemons() {
  local name
  for name; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
  for name; do until_true 60 "the end of $name" is_gone "$name" || exit 1; done
}

# start_again NAME...
start_again() {
  local name
  for name; do start_controller "$name"; done
}

# make_leader NAME
make_leader() {
  until_true 60 "a leader" find_leader || exit 1
  [ "$LEADER" = "$1" ] || must muster replica transfer "$1"
}

# expect_accepted WHEN: a submit succeeds.
expect_accepted() {
  run timeout 40 sbatch -H -o /dev/null --wrap true
  expect "0: " "$RC: $ERR" "sbatch $1"
}

# silence NAME: the controller's host answers no packet and closes no connection, as without power.
silence() {
  local address=127.0.0.${1#c} ports='{ 6817, 6820 }'
  need nft
  nft -f - <<RULES
table ip silence {
  chain input {
    type filter hook input priority 0
    ip daddr $address tcp dport $ports drop
    ip saddr $address tcp sport $ports drop
  }
}
RULES
  kill -STOP "$(cat "$DIR/run/$1.pid")"
}

# give_clocks: each controller gets a wall clock of its own. Call it before start_site.
give_clocks() {
  FAKETIME_LIBRARY=$(compgen -G '/usr/lib/*/faketime/libfaketime.so.1') || need libfaketime
  eval "plain_$(declare -f start_controller)"
  # shellcheck disable=SC2317 # start_site calls it
  start_controller() {
    [ -e "$DIR/clock.$1" ] || shift_clocks +0 "$1"
    LD_PRELOAD=$FAKETIME_LIBRARY FAKETIME_TIMESTAMP_FILE=$DIR/clock.$1 FAKETIME_CACHE_DURATION=1 \
      FAKETIME_DONT_FAKE_MONOTONIC=1 plain_start_controller "$1"
  }
}

# shift_clocks OFFSET NAME...
shift_clocks() {
  local name
  for name in "${@:2}"; do echo "$1" >"$DIR/clock.next" && mv "$DIR/clock.next" "$DIR/clock.$name"; done
}

# give_disks: the disks of the controllers can be made slow. Call it before start_site.
give_disks() {
  need cc
  eval "plain_$(declare -f start_controller)"
  # shellcheck disable=SC2317 # start_site calls it
  start_controller() {
    [ -e "$DIR/slow-sync.so" ] || cc -shared -fPIC -o "$DIR/slow-sync.so" "$SCENARIOS/outages/slow-sync.c" || exit 1
    LD_PRELOAD=$DIR/slow-sync.so SLOW_SYNC=$DIR/slow-sync plain_start_controller "$1"
  }
}

# slow_syncs MILLISECONDS
slow_syncs() { ln -sfn "$1" "$DIR/slow-sync"; }
