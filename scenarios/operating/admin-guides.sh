#!/bin/bash
# The examples of the administrator's guides print what the guides show.
# docs/operating/
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/dev.sh"
. "$(dirname "$0")/../lib/guides.sh"
need cc
start_guide_cluster --set SlurmctldParameters=muster_rest_port=6830
read_guides operating alice
mount -t tmpfs srv /srv
export URL no_proxy='*'

add_settings accounts AccountingStorageType
must as alice bash -ec "$(block accounts 'sacctmgr -i add account')"
transcript accounts 'Use it'
transcript accounts 'Fair share'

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
transcript extensions 'Activate the filter'

transcript accounts Limits
cancel_all
transcript accounts 'Licenses of a server'

must as alice bash -ec "$(block scheduling 'sacct -a')"
# The trace gets a past: for ten hours, a job of two nodes and 80 minutes comes every half hour.
sed -i '2,$d' jobs
for id in {1..20}; do
  time=$((1790000000 + id * 1800))
  echo "$id|alice|lattice|normal|debug|$time|$time|4800|120|2|16|cpu=16,mem=1600M,node=2" >>"jobs"
done
transcript scheduling 'Simulate a change'

block extensions 'const char plugin_name' >hello.c
must bash -ec "$(block extensions 'cc -shared')"
block extensions required >"$DIR/etc/plugstack.conf"
must scontrol reconfigure
transcript extensions 'Load a plugin'
rm "$DIR/etc/hello.so"
transcript extensions 'When a plugin fails'
: >"$DIR/etc/plugstack.conf"

block extensions 'function slurm_cli_setup' >"$DIR/etc/cli_filter.lua"
echo CliFilterPlugins=lua >>"$SLURM_CONF"
must scontrol reconfigure
transcript extensions 'CLI filters'

install -d -o alice /srv/shared
add_settings extensions JobCompType=jobcomp/filetxt
transcript extensions 'Completion feeds'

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

read_guides using alice
VARYING='s/#login=.*/#login=/; s/127.0.0.[1-3]/ADDRESS/' transcript web 'Log in'

read_guides operating alice
echo MinJobAge=2 >>"$SLURM_CONF"
add_settings accounts PurgeJobAfter
await 20 '' squeue -h -t all
VARYING='s/^[0-9]+ records/N records/' transcript accounts 'Erase a user'
