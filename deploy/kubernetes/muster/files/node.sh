#!/bin/bash
# The first process of a compute pod: creates its dynamic node and runs the daemon. At SIGTERM it drains the node, and
# deletes it when its jobs have ended. The chart sets NODE_CONF and DRAIN_SECONDS.
set -eu
NODE=$HOSTNAME TOKEN=/etc/slurm/token REASON="its pod ends"

is_absent() { scontrol --future show node "$NODE" 2>&1 | grep -q "not found"; }

create_node() {
  # Before its node exists, a host gets the configuration, but no certificate.
  muster join --no-start --token-file $TOKEN
  if is_absent; then
    # shellcheck disable=SC2086 # a list of settings
    scontrol create "NodeName=$NODE" $NODE_CONF State=FUTURE
  elif [ "$(sinfo -ahn "$NODE" -o %E)" = "$REASON" ]; then
    # The last pod of this name was killed before it had deleted the node.
    scontrol update "NodeName=$NODE" State=RESUME
  fi
}

# Kubernetes kills the pod if the controllers do not answer within the grace period.
delete_node() {
  local end=$((SECONDS + DRAIN_SECONDS)) left
  if is_absent; then return; fi
  until left=$((end - SECONDS)) && [ $left -gt 0 ] && timeout $left muster drain "$NODE" --why "$REASON" --wait; do
    # This requeues the remaining jobs. The daemon still runs, and reports that their processes have ended.
    if [ $SECONDS -ge $end ] && scontrol update "NodeName=$NODE" State=DOWN "Reason=$REASON"; then break; fi
    sleep 1
  done
  until scontrol delete "NodeName=$NODE" || is_absent; do sleep 1; done
}

trap exit TERM
# Kubernetes lets all users write to an emptyDir.
chmod 755 /var/lib/muster
create_node
trap 'delete_node; exit 0' TERM
/usr/sbin/muster-noded -D -Z -N "$NODE" --conf "$NODE_CONF" --token-file $TOKEN --spool /var/lib/muster/spool \
  --pidfile /run/noded.pid -L /dev/null --log-format json &
wait $!
