# Two clusters with one key: "pol", where commands start, and "beta". A scenario sources this file after scenario.sh.
# shellcheck shell=bash

# Several scenarios share the machine, so a cluster may be slow without being silent.
export MUSTER_CLUSTER_TIMEOUT=60
BETA_CONF=/run/scenario/beta/slurm.conf
ENFORCED=AccountingStorageEnforce=associations,limits,qos

# beta COMMAND...: as on a host of the second cluster.
beta() { SLURM_CONF=$BETA_CONF "$@"; }

# start_clusters: both, and each lists the other.
start_clusters() {
  start_site policy "$ENFORCED"
  start_beta
  IS_SETUP=yes must muster cluster add beta 127.0.1.1
  IS_SETUP=yes must beta muster cluster add pol 127.0.0.1
}

# start_beta [LINE]...: controller dN listens on 127.0.1.N. With BETA_TLS, its daemons and its commands use TLS.
# shellcheck disable=SC2120 # scenarios give the lines
start_beta() {
  local name
  mkdir "$DIR/beta"
  [ ! -e "$DIR/etc/slurm.key" ] || cp -p "$DIR/etc/slurm.key" "$DIR/beta"
  {
    for name in "${CONTROLLERS[@]}"; do echo "SlurmctldHost=d${name#c}(127.0.1.${name#c})"; done
    grep -E '^(SlurmUser|AuthInfo|StateSaveLocation|Slurmd)' "$DIR/etc/slurm.conf"
    cat "$SCENARIOS/sites/beta.conf"
    printf '%s\n' "$ENFORCED" "$@"
  } >"$BETA_CONF"
  if [ -n "${BETA_TLS:-}" ]; then
    beta muster pki init --dir "$DIR/beta/pki" 2>&1 | sed -n 's/^muster: *TLS/TLS/p' >>"$BETA_CONF"
    beta muster pki issue all --dir "$DIR/beta/pki" 2>/dev/null
  else
    echo TLSType=tls/none >>"$BETA_CONF"
  fi
  for name in "${CONTROLLERS[@]}"; do start_beta_controller "d${name#c}"; done
  init_cluster beta >"$DIR/log/init-beta.out" 2>&1 || fail "a second cluster" "$(cat "$DIR"/log/{init-beta,d1}.out)"
  for name in b1 b2; do start "$name" "$BIN/muster-noded" -D -f "$BETA_CONF" -N "$name"; done
  until_true 60 "the nodes of beta" beta are_all_idle || exit 1
  until_true 60 "the controllers of beta" beta do_all_vote || exit 1
}

start_beta_controller() { start "$1" "$BIN/muster-controller" -D -f "$BETA_CONF" --name "$1" --pidfile "$DIR/run/$1.self.pid"; }

# signal_beta SIGNAL: to all its controllers.
signal_beta() { cat "$DIR"/run/d?.pid | xargs kill "-$1"; }

# In these scenarios, the leader that is killed after a step is that of beta.
kill_leader() {
  until_true 60 "a leader of beta" beta find_leader || exit 1
  kill -9 "$(cat "$DIR/run/$LEADER.pid")"
  until_true 60 "the end of $LEADER" is_gone "$LEADER" || exit 1
  start_beta_controller "$LEADER"
  delay_return "$LEADER"
  echo "$LEADER" >>"$DIR/log/kills"
}
