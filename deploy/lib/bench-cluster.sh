# The cluster that `deploy/demo up` starts for benchmarks. It is not `muster dev`, because benchmarks also run older
# releases, and need the settings of deploy/peer. Sourced by deploy/demo, after cluster.sh.
# shellcheck shell=bash

is_benchmark() { [ -n "${MUSTER_DEMO_CPUS:-}${MUSTER_DEMO_SIMULATED:-}${MUSTER_DEMO_CONFINED:-}" ]; }

start_bench_cluster() {
  local port i
  mkdir "$DIR"/{etc,state,spool,log,run}
  port=$(free_ports $((3 + NODES))) || exit 1
  CLIENTS_USE=tls write_configuration "$CONTROLLERS" "$NODES" "$port" || exit 1
  serve_api $((port + 2 + NODES))
  start_munged || exit 1
  for ((i = 1; i <= CONTROLLERS; i++)); do start_controller "c$i"; done
  init_cluster >"$DIR/log/init.out" 2>&1 || fail "muster init: $(cat "$DIR/log/init.out")"
  for ((i = 1; i <= NODES; i++)); do start_node "n$i"; done
  until_true 30 "the replicas" all_vote || exit 1
  until_true 30 "the nodes" all_idle || exit 1
  # After a failover, the leader is rarely the first controller.
  until_true 30 "another leader" last_leads || exit 1
}

# serve_api PORT
serve_api() {
  (umask 077 && head -c 32 /dev/urandom >"$DIR/etc/jwt.key")
  sed -i "s/^SlurmctldParameters=.*/&,muster_rest_port=$1/" "$DIR/etc/slurm.conf"
  [ -z "${MUSTER_DEMO_REST_SOCKET:-}" ] || sed -i "s|^SlurmctldParameters=.*|&,muster_rest_socket=$MUSTER_DEMO_REST_SOCKET|" "$DIR/etc/slurm.conf"
  printf '%s\n' AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$DIR/etc/jwt.key" >>"$DIR/etc/slurm.conf"
}
last_leads() { [ "$(leader)" = "c$CONTROLLERS" ] || muster replica transfer "c$CONTROLLERS"; }
all_vote() { [ "$(muster status | grep -cE 'leader|follower')" -eq "$CONTROLLERS" ]; }
all_idle() { [ "$(sinfo -h -N -o '%N %T' | grep -c idle)" -eq "$NODES" ]; }
