#!/bin/bash
# A token gives only what it is for, only while it is valid, and only to the cluster that has made it.
# docs/operating/install.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/hosts.sh"
install_hosts
found_cluster
must on n1 muster join "$FOR_NODES"
has_no_key() { expect "" "$(grep -rl "PRIVATE KEY" "$DIR/hosts/$1")" "keys of $1"; }
new_token() { must on c2 muster token create "$@" && TOKEN=${OUT#muster join }; }

# The wrong role.
refused "no NodeName line of the configuration in force names c2" on thief muster join "$FOR_NODES" --name c2
must on c2@thief muster join "$FOR_NODES"
expect "joined cluster plain as a login host" "$OUT"
has_no_key c2@thief
refused "no SlurmctldHost line of the configuration in force names n2" on n2 muster join "$FOR_CONTROLLERS"
refused "tokens are made on the host of a controller" on n1 muster token create controller
refused "denied" on c1 setpriv --reuid alice --regid alice --init-groups muster token list
refused "only root, SlurmUser and SlurmdUser" as alice env MUSTER_HOME="$WORK/mine" muster join "$FOR_NODES" --name n2
new_token node --nodes 'n[3-4]'
refused "is only for n[3-4], and not for n2" on n2 muster join "$TOKEN"

# Revoked, expired, guessed. A host that has joined stays, and can repeat its line.
must on n3 muster join "$TOKEN"
must muster token revoke "$TOKEN"
refused "is not known" on n4 muster join "$TOKEN"
must on n3 muster join "$TOKEN"
expect "unchanged: this host has joined cluster plain as node n3 already" "$OUT"
new_token node --ttl 0:01
await 10 "*expired*" muster token list
refused "has expired" on n4 muster join "$TOKEN"
refused "is not known" on n4 muster join "muster1.$(printf %032d 0).${FOR_NODES#*.*.}"
has_no_key n4

# Another authority, or none.
IFS=.@ read -r _ secret fingerprint _ <<<"$FOR_NODES"
refused "so the token was not sent" on n4 muster join "${FOR_NODES/$fingerprint/$(printf %064d 0)}"
refused "uses TLS" on n4 muster join "${FOR_NODES/$fingerprint/plain}"
expect "" "$(grep -rlF -e "$secret" "$DIR"/{log,state,hosts})" "files with the secret"
cp "$DIR"/hosts/c1/slurm/* "$DIR/hosts/c2@thief/slurm"
rm -r "$DIR/hosts/c2@thief/home"
refused "runs, and refuses this host" on c2@thief muster init

# The name of a live node, with a token or with a copy of the node's key.
refused "another machine runs as node n1, and answers" on n1@thief muster join "$FOR_NODES"
has_no_key n1@thief
cp -a "$DIR/hosts/n1/home/." "$DIR/hosts/n1@thief/home"
on n1@thief muster-noded --listen 127.0.0.1:7099 --pidfile "$DIR/run/n1@thief.pid" -L "$DIR/log/thief.out"
await 20 "*n1 is another machine, which has answered*" cat "$DIR/log/thief.out"
power_off n1@thief
await 20 idle sinfo -hn n1 -o %T

# Another munge key.
mkdir "$DIR/other"
(DIR=$DIR/other && mkdir "$DIR"/{etc,run,log} && start_munged) || exit 1
refused "munge does not work with the cluster: Invalid authentication credential" \
  on n4 sh -c "mount --bind $DIR/other/run/munge.sock $DIR/run/munge.sock && muster join $FOR_NODES"
