# Clusters of `muster dev`. A scenario sources this file after scenario.sh.
# shellcheck shell=bash

prepare_dev() {
  make_directory
  add_users
  ip link set lo up
}

# start_dev USER OPTION...: sets DEV to the pid, and uses the cluster from now on.
start_dev() {
  local line=$DIR/run/dev.line
  : >"$line"
  setpriv --reuid "$1" --regid "$1" --init-groups "$BIN/muster" dev "${@:2}" >"$line" 2>"$DIR/log/dev.err" &
  DEV=$!
  until has_lines "$line" 1; do
    kill -0 "$DEV" 2>/dev/null || fail "a cluster" "$(cat "$DIR/log/dev.err")"
    sleep 0.1
  done
  eval "$(cat "$line")"
}

# stop_dev SIGNAL
stop_dev() {
  kill "-$1" "$DEV"
  wait "$DEV"
  expect 0 $? "the exit code after $1"
}

# start_guide_cluster [OPTION]...: alice starts the cluster of docs/operating/dev-cluster.md, in $DIR/etc.
start_guide_cluster() {
  local name
  prepare_dev
  mv "$DIR/etc" "$DIR/users"
  install -d -o alice "$DIR/etc"
  trap 'cp "$DIR"/etc/log/* "$DIR/log"' EXIT
  start_dev alice --nodes 4 --gpus 2 --dir "$DIR/etc" --controllers ${#CONTROLLERS[@]} "$@"
  # kill_leader looks for the state and the pids here.
  ln -s ../etc/state/dev "$DIR/state"
  for name in "${CONTROLLERS[@]}"; do ln -s "../etc/run/$name.pid" "$DIR/run"; done
  until_true 60 "the first round of usage" has_counted_usage || exit 1
}

# Replaces the function of cluster.sh, for kill_leader.
start_controller() { muster dev restart "$1" || exit 1; }

# The names of the living processes in this scenario, without its shells.
processes() { ps -eo stat=,comm= | awk '$1 !~ /Z/ && $2 !~ /^(bash|ps|awk)$/ { print $2 }'; }

# dev_refuses TEXT OPTION...
dev_refuses() {
  run as alice "$BIN/muster" dev "${@:2}"
  expect "1 muster: error: $1" "$RC $(without_progress <<<"$ERR" | head -1)"
}
