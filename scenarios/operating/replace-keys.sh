#!/bin/bash
# A node and a controller are revoked, and the CA is replaced. No job ends and no submit fails, although the leader is killed in
# each stage and a node is off. Hosts and tokens that know only the old CA keep working, and its certificates do not.
# docs/operating/security.md, "Replace a lost key"
# It takes a minute.
# shellcheck disable=SC2119
. "$(dirname "$0")/../lib/scenario.sh"
# It kills the leader itself, where three controllers vote.
unset SCENARIO_KILL_LEADER
. "$(dirname "$0")/../lib/hosts.sh"
. "$(dirname "$0")/../lib/surface.sh"
need curl
install_hosts
found_cluster
for host in n1 n2 n3 login; do must on $host muster join "$FOR_NODES"; done

pki() { echo "$DIR/hosts/$1/home/pki"; }
new_token() { must on c1 muster token create "$1" && TOKEN=${OUT#muster join }; }
# answer_to FOLDER PORT: whether a daemon talks to a client that shows the certificate in this folder.
answer_to() {
  if curl -sk -o /dev/null --cert "$1/cert.pem" --key "$1/cert_key.pem" "https://127.0.0.1:$2/healthz"; then
    echo accepted
  else
    echo refused
  fi
}
has_other_authorities() { [ "$(<"$(pki c1)/replica/ca_cert.pem")" != "$1" ]; }
sessions_ended() { grep -c 'session with .* ended' "$DIR/log/$1.out"; }

# The work that must go on. The login host never renews its files meanwhile.
until_end="until [ -e $WORK/end ]; do"
submit alice -w n1,n2 -N2 --no-requeue --wrap "$until_end srun true || exit 1; sleep 5; done"
on login srun -w n1,n2 -N2 sh -c "$until_end sleep 1; done; echo ended" >srun.out 2>srun.err &
srun_pid=$!
on login sh -c "$until_end sbatch -QH -o /dev/null --wrap true || exit 1; sleep 2; done" 2>submits.err &
submits_pid=$!
await 30 "RUNNING RUNNING" words squeue -h -t running -o %T

# Mistakes change nothing.
refused "no node or controller named login has a key" on c1 muster revoke login
refused "an argument is empty" on c1 muster revoke ''
refused "cannot revoke itself" on c1 muster revoke c1
refused "run this on the host of a controller" on n1 muster revoke n2
refused "run this on the host of a controller" on n1 muster ca prepare
refused 'is in the stage "single"' on c1 muster ca switch
expect "Stage: single" "$(muster ca status | grep -v Signs)" "the status after these"

# A revoked node loses its session, and returns only with a new token and a new key.
cp -r "$(pki n3)/node" lost
expect "accepted accepted" "$(answer_to lost 6817) $(answer_to lost 7001)" "before the revocation"
ended=$(sessions_ended n3)
must on c1 muster revoke n3
await 20 $((ended + 1)) sessions_ended n3
on c1 muster ca status --json | json_facts 'ca status'
expect "$(grep -E '^(json|type) muster ca status:' "$SCENARIOS/operating/surface.txt" | sort)" "$(sort -u facts)" "the keys of the status"
await 20 refused answer_to lost 7001
expect "Key revoked" "$(sinfo -hn n3 -o %E)" "the reason of n3"
refused "the key of this host is revoked" on n3 muster renew
refused "needs a token that was made after" on n3 muster join "$FOR_NODES"
advised 'FAILED nodes n3: Key revoked' \
  'if the host is safe again: run "muster token create node", and the printed line there'
new_token node
must on n3 muster join "$TOKEN"
await 30 idle sinfo -hn n3 -o %T
await_cure
expect refused "$(answer_to lost 6817)" "the old key after the return"

# The same for a controller, even the leader.
must on c1 muster replica transfer c3
cp -r "$(pki c3)/replica" lost-c3
must on c1 muster revoke c3
expect_part "c3 has the key of the CA" "$OUT"
await 20 refused answer_to lost-c3 6817
await 20 refused answer_to lost-c3 7001
refused "the key of this host is revoked" on c3 muster renew
refused "needs a token that was made after" on c3 muster join "$FOR_CONTROLLERS"
on c3 systemctl stop muster-controller.service
rm -r "$DIR/state/plain/c3" "$DIR/hosts/c3/home/controller.state"
new_token controller
must on c3 muster join "$TOKEN"

# A controller that stays gets a new key by joining again.
cp -r "$(pki c2)/replica" old-c2
rm "$(pki c2)/replica/cert_key.pem"
must on c2 muster join "$TOKEN"
! cmp -s {old-c2,"$(pki c2)/replica"}/cert_key.pem || fail "a new key of c2" "the old one"

# The CA is replaced while n3 is off.
must on c1 muster snapshot save "$DIR/before"
cp -r "$(pki n1)/node" old-n1
power_off n3
for stage in prepare switch finish; do
  expect accepted "$(answer_to old-n1 7002)" "a certificate of the old CA before $stage"
  before=$(cat "$(pki c1)/replica/ca_cert.pem")
  on c1 muster ca $stage >stage.out 2>&1 &
  stage_pid=$!
  eventually 60 has_other_authorities "$before" || fail "$stage to begin" "$(cat stage.out)"
  kill_leader
  wait $stage_pid || fail "muster ca $stage to succeed" "$(cat stage.out)"
done
await 20 refused answer_to old-c2 6817
await 20 refused answer_to old-n1 7002
await 30 "*Away, and follow when they return: n3" muster ca status
must curl -s --cacert "$(pki n1)/ca_cert.pem" https://127.0.0.1:6817/healthz

# Each controller has the new key, and neither the log nor a snapshot has it.
must on c1 muster snapshot save "$DIR/after"
expect "" "$(grep -rlF "$(sed -n 2p lost-c3/ca_cert_key.pem)" "$DIR"/hosts/*/home)" "files with the old key"
secret=$(sed -n 2p "$(pki c1)/replica/ca_cert_key.pem")
expect "$(echo "$DIR"/hosts/c?/home/pki/replica/ca_cert_key.pem)" \
  "$(grep -rlF "$secret" "$DIR"/{log,state,after} "$DIR"/hosts/*/home | xargs)" "files with the new key"

# The node that was off and the first token need no administrator.
on n3 systemctl start muster-noded.service
must on n4 muster join "$FOR_NODES"
expect "n3 n4" "$(on login srun -Q -w n3,n4 -N2 printenv SLURMD_NODENAME | sort | xargs)" "a step on the late nodes"

touch end
wait $submits_pid || fail "all submits to succeed" "$(cat submits.err)"
wait $srun_pid || fail "srun to succeed" "$(cat srun.err)"
expect "ended ended" "$(xargs <srun.out)" "the output of srun"
await_state "$JOB" COMPLETED
must on login muster renew
must cmp "$(pki login)/ca_cert.pem" "$(pki c1)/replica/ca_cert.pem"

# A snapshot from before the replacement does not bring the old CA back.
signer=$(muster ca status | grep Signs)
for host in "${CONTROLLERS[@]}"; do on "$host" systemctl stop muster-controller.service; done
rm -r "$DIR"/state/*
must on c1 muster snapshot restore "$DIR/before"
start_controller c1
await 30 "Stage: single $signer" words muster ca status
expect refused "$(answer_to old-n1 6817)" "a certificate of the old CA after the restore"
