#!/bin/bash
# The examples of the administrator's guides print what the guides show.
# docs/operating/
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/guides.sh"
start_site policy AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830
read_guides operating root
export URL no_proxy='*'

add_settings accounts AccountingStorageType
must bash -ec "$(block accounts 'sacctmgr -i add account')"
transcript accounts 'Use it'

add_settings scheduling PriorityWeightAge
transcript scheduling 'Set the priorities'
add_settings scheduling PreemptType
transcript scheduling 'Let urgent jobs preempt'
cancel_all
transcript scheduling Reservations

block racks '- topology' >"$DIR/etc/topology.yaml"
add_settings racks PartitionName
transcript racks 'Describe the racks'
transcript racks 'Keep a job within a rack'
cancel_all

transcript energy 'Set a budget'
transcript energy 'See why a job waits'
cancel_all
must muster power delete site

block extensions 'function slurm_job_submit' >"$DIR/etc/job_submit.lua"
transcript extensions 'Write and try a filter'
add_settings extensions JobSubmitPlugins
transcript extensions 'Put the filter in force'

add_settings pods MaxNodeCount
transcript pods 'Nodes that run only pods'

transcript rest 'Send a request'

# The identity provider is a key pair, which signs one token for alice.
base64url() { basenc -w0 --base64url | tr -d =; }
openssl genrsa -out provider.pem 2048 2>/dev/null
modulus=$(openssl rsa -in provider.pem -noout -modulus | cut -d= -f2 | basenc -d --base16 | base64url)
jq -n --arg n "$modulus" '{keys: [{kty: "RSA", kid: "one", e: "AQAB", $n}]}' >"$JWKS"
header=$(jq -njc '{alg: "RS256", kid: "one"}' | base64url)
claims=$(jq -njc '{preferred_username: "alice", aud: "hpc", iss: "https://login.example.org", exp: (now + 3600 | floor)}' | base64url)
signature=$(printf %s "$header.$claims" | openssl dgst -sha256 -binary -sign provider.pem | base64url)
export PROVIDER_TOKEN=$header.$claims.$signature
add_settings rest 'AuthAltParameters=.*jwks'
transcript rest 'Single sign-on'
