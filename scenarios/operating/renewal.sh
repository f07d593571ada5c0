#!/bin/bash
# Daemons renew their certificates by themselves, also those that have expired. The cluster is founded as
# in a container: with `muster init --prepare`.
# docs/operating/install.md
SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
# The first steps come before the cluster, so there is no leader to kill.
unset SCENARIO_KILL_LEADER
. "$SCENARIOS/lib/hosts.sh"
need openssl
install_hosts
must muster init --prepare --name c1
start_controller c1
refused "The cluster does not exist yet. Create it with: muster init" muster status
found_cluster
must on n1 muster join "$FOR_NODES"

# shorten HOST ROLE DAYS: gives the daemon a certificate for its key that ends so soon.
shorten() {
  local own=$DIR/hosts/$1/home/pki/$2 authority=$DIR/hosts/c1/home/pki/replica
  openssl req -new -key "$own/cert_key.pem" -subj "/CN=$1" |
    openssl x509 -req -CA "$authority/ca_cert.pem" -CAkey "$authority/ca_cert_key.pem" -set_serial 7 -days "$3" \
      -extfile <(echo "subjectAltName=URI:muster://plain/$2/$1") -out "$own/cert.pem" 2>"$WORK/openssl" ||
    fail "a certificate" "$(cat "$WORK/openssl")"
}
lasts_long() { openssl x509 -checkend $((300 * 86400)) -in "$DIR/hosts/$1/home/pki/$2/cert.pem" >/dev/null; }
serial() { openssl x509 -noout -serial -in "$DIR/hosts/$1/home/pki/$2/cert.pem"; }
first_serial=$(serial c1 replica)

shorten n1 node 2
advised 'warning certificates n1: expires in 1 days' \
  'run "muster renew" there. If slurm.conf names the files: run "muster pki renew", and copy them there'
on n1 systemctl restart muster-noded.service
eventually 20 lasts_long n1 node || fail "a renewed certificate" "$(cat "$DIR/log/n1.out")"

shorten n1 node 2
must on n1 muster renew
expect "configuration version 1: unchanged; certificates: renewed" "$OUT"

shorten n1 node -1
on n1 systemctl restart muster-noded.service
eventually 20 lasts_long n1 node || fail "the renewal of an expired certificate" "$(cat "$DIR/log/n1.out")"

shorten c1 replica 0
on c1 systemctl restart muster-controller.service
eventually 20 lasts_long c1 replica || fail "a renewed certificate" "$(cat "$DIR/log/c1.out")"
await_service n1
[ "$(serial c1 replica)" != "$first_serial" ] || fail "a new serial number for the same key" "$first_serial"

# Strict programs accept the renewed certificates too.
for own in c1/home/pki/replica n1/home/pki/node; do
  must openssl verify -x509_strict -CAfile "$DIR/hosts/c1/home/pki/replica/ca_cert.pem" "$DIR/hosts/$own/cert.pem"
done
