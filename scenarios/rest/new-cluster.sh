#!/bin/bash
# A cluster from `muster init` serves the API over TLS on every controller, without a line in slurm.conf.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
# shellcheck source=../lib/hosts.sh
. "$SCENARIOS/lib/hosts.sh"
unset SCENARIO_KILL_LEADER
# shellcheck disable=SC2119 # it needs no further lines
install_hosts
found_cluster
must on n1 muster join "$FOR_NODES"
expect "c1 c2 c3" "$(find "$DIR/hosts" -name jwt.key -perm 600 -printf '%P\n' | cut -d/ -f1 | sort | xargs)"

export CURL_CA_BUNDLE=$DIR/hosts/n1/home/pki/ca_cert.pem
must on n1 setpriv --reuid alice --regid alice --init-groups scontrol token
TOKEN=${OUT#SLURM_JWT=}
for number in 1 2 3; do
  URL=https://127.0.0.$number:6830 must_api "$TOKEN" POST job/submit "$(job true 'hold: true')"
done
expect "alice alice alice" "$(on n1 env SLURM_JWT="$TOKEN" squeue -h -o %u | xargs)"
must on n1 sbatch --parsable --wrap 'sleep 600'
is_measured() { URL=https://127.0.0.1:6830 API=/muster/v1 api "$ROOT" GET "job/$1/usage?live" && got '.used_mem_bytes > 0'; }
ROOT=$(on c1 scontrol token | cut -d= -f2)
await 30 true is_measured "$OUT"
api "$TOKEN" GET ping
expect_error 511 1007 "without TLS"
must on c1 muster web
expect_match 'https://127.0.0.[123]:6830/#login=.*' "$OUT"

elsewhere="run this on the host of a controller"
refused "$elsewhere" on n1 muster web
refused "$elsewhere" on c1 env "$(on c1 scontrol token)" scontrol reconfigure
