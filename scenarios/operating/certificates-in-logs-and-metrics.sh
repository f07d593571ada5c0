#!/bin/bash
# The log names a node whose certificate is refused, and the metrics say when certificates expire.
# docs/operating/monitor.md
SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/hosts.sh"
need curl openssl
install_hosts MetricsType=metrics/openmetrics
found_cluster
must on n1 muster join "$FOR_NODES"

# expiry PAGE SAMPLE
expect 200 "$(curl -sk --http1.1 -o /dev/null -w '%{http_code}' https://127.0.0.1:6817/healthz)" "a client with HTTP/1.1 alone"
expiry() { curl -sk "https://127.0.0.1:6817/metrics$1" | awk -v sample="$2" '$1 == sample { printf "%d", $2 }'; }
# end_of HOST ROLE
end_of() { date -d "$(openssl x509 -noout -enddate -in "$DIR/hosts/$1/home/pki/$2/cert.pem" | cut -d= -f2)" +%s; }
await 20 "$(end_of c1 replica)" expiry '' muster_certificate_expiry_timestamp_seconds
await 20 "$(end_of n1 node)" expiry /nodes 'muster_node_certificate_expiry_timestamp_seconds{node="n1"}'

must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=n2 \
  -addext subjectAltName=URI:muster://plain/node/n2
refusal() {
  curl -sk --cert cert.pem --key key.pem https://127.0.0.1:6817/healthz
  grep 'a connection was refused' "$DIR/log/c1.out" | tail -1
}
await 20 '*WARN a connection was refused: *n2*: invalid peer certificate*' refusal
