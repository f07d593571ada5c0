#!/bin/bash
# One follower is sick, first or last in slurm.conf. Commands work, nodes register, and that controller is not ready.
# docs/operating/controllers.md: Health checks
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need curl
FAKETIME_LIBRARY=$(compgen -G '/usr/lib/*/faketime/libfaketime.so.1') || need libfaketime
SCENARIO_TLS=yes start_site plain
make_leader c2

stop_if_running() { is_gone "$1" 2>/dev/null || kill_daemons "$1"; }

# restart_with NAME [WRAPPER...]
restart_with() {
  stop_if_running "$1"
  start "$1" "${@:2}" muster-controller -D --name "$1" --pidfile "$DIR/run/$1.self.pid"
}

# with_mount NAME FROM TO [WRAPPER...]: only that controller sees FROM at the place of TO.
with_mount() {
  # shellcheck disable=SC2016 # the inner shell expands them
  restart_with "$1" unshare --mount sh -c 'mount --bind "$1" "$2" && shift 2 && exec "$@"' sh "${@:2}"
}

# with_munged NAME KEY [WRAPPER...]
with_munged() {
  local other=$DIR/run/other
  start other "${@:3}" munged --foreground --force --key-file="$2" --socket="$other.sock" --pid-file="$other.self.pid" \
    --log-file="$other.log" --seed-file="$other.seed"
  until_true 10 "the second munged" munge -S "$other.sock" -n -o /dev/null || exit 1
  with_mount "$1" "$other.sock" "$DIR/run/munge.sock" "${@:3}"
}

wrong_key() {
  (umask 077 && head -c 128 /dev/urandom >other.key)
  with_munged "$1" "$PWD/other.key"
}

wrong_clock() { with_munged "$1" "$DIR/etc/munge.key" env FAKETIME_DONT_FAKE_MONOTONIC=1 LD_PRELOAD="$FAKETIME_LIBRARY" FAKETIME=+1h; }

# The controller has the certificates of another site.
wrong_certificate() {
  mkdir -p foreign
  cp "$DIR/etc/plain.conf" foreign
  sed "s|$DIR/etc/pki|$PWD/foreign/pki|g" "$SLURM_CONF" >foreign/slurm.conf
  [ -e foreign/pki ] || SLURM_CONF=$PWD/foreign/slurm.conf must sh -c 'muster pki init && muster pki issue all'
  with_mount "$1" "$PWD/foreign/pki" "$DIR/etc/pki"
}

wrong_users() {
  grep -v '^alice:' /etc/passwd >passwd
  with_mount "$1" "$PWD/passwd" /etc/passwd
}

wrong_disk() {
  kill_daemons "$1"
  cp -a "$DIR/state/plain/$1" "store.$1" && rm "store.$1/watermark" && mkdir "store.$1/watermark"
  with_mount "$1" "$PWD/store.$1" "$DIR/state/plain/$1"
}

wrong_configuration() {
  sed 's/^ClusterName=.*/ClusterName=other/' "$DIR/etc/plain.conf" >other.conf
  with_mount "$1" "$PWD/other.conf" "$DIR/etc/plain.conf"
}

readiness() { curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.${1#c}:6817/readyz"; }

for fault in key clock certificate users disk configuration; do
  for name in c1 c3; do
    "wrong_$fault" "$name"
    # Only the leader needs to know a user. A controller of another cluster does not start with these certificates.
    case $fault in users) code=200 ;; configuration) code=000 ;; *) code=503 ;; esac
    await 30 $code readiness "$name"
    submit alice -H
    expect "$JOB" "$(as alice squeue -h -j "$JOB" -o %i)" "the listing with a wrong $fault at $name"
    must muster snapshot save "$fault.$name.snapshot"
    restart_node n1
    must srun -w n1 true
    expect '' "$(findings | grep 'no leader')" "the doctor with a wrong $fault at $name"
    stop_if_running "$name"
    [[ $fault != key && $fault != clock ]] || kill_daemons other
    start_again "$name"
    await 30 '*3 of 3 voters answer*' muster status
  done
done
