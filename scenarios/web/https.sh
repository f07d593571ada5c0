#!/bin/bash
# The page of a cluster from `muster init` works over HTTPS, and behind a proxy for single sign-on.
# docs/operating/rest.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
# shellcheck source=../lib/hosts.sh
. "$SCENARIOS/lib/hosts.sh"
unset SCENARIO_KILL_LEADER
install_hosts MinJobAge=3600
found_cluster

export NODE_EXTRA_CA_CERTS=$MUSTER_HOME/pki/ca_cert.pem
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=proxy -addext subjectAltName=IP:127.0.0.1 -keyout proxy.key -out proxy.pem 2>/dev/null
# Chromium imports both certificates by a policy, in the scenario's own /etc. It checks them as usual.
encoded() { openssl x509 -in "$1" -outform der | base64 -w0; }
jq -n '{CACertificates: $ARGS.positional}' --args "$(encoded "$NODE_EXTRA_CA_CERTS")" "$(encoded proxy.pem)" |
  install -D /dev/stdin /etc/chromium/policies/managed/scenario.json

# trust_provider JWKS
trust_provider() {
  echo "$1" >"$DIR/etc/jwks.json"
  printf '%s\n' AuthAltTypes=auth/jwt \
    "AuthAltParameters=jwks=$DIR/etc/jwks.json,userclaimfield=preferred_username,muster_audience=hpc,muster_issuer=provider" >>"$SLURM_CONF"
  on c1 muster config apply
}
browse https
