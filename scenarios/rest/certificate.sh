#!/bin/bash
# The port shows the site's own certificate, and takes a new one and a new key for tokens without a restart.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"

ETC=$(dirname "$KEY")
# issue NAME: the configured paths are links, as tools for renewal make them.
issue() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=${1##*/}" -addext subjectAltName=IP:127.0.0.1 -keyout "$ETC/$1.key" -out "$ETC/$1.pem" 2>/dev/null
  ln -sf "$1.key" "$ETC/Web.key" && ln -sf "$1.pem" "$ETC/Web.pem"
  export CURL_CA_BUNDLE=$ETC/$1.pem
}
new_key() { (umask 077 && head -c 32 /dev/urandom >"$KEY.new" && mv "$KEY.new" "$KEY"); }
write_site_files() { new_key && issue first; }
start_rest_site "SlurmctldParameters=muster_rest_port=6830,muster_rest_cert=$ETC/Web.pem,muster_rest_key=$ETC/Web.key,muster_rest_url=https://%n.example.org/"

TOKEN=$(token alice)
api "$TOKEN" GET ping
expect_error 511 1007 "without TLS"
URL=https://127.0.0.1:6830
for version in 1.1 2; do
  must_api "$TOKEN" GET nodes "" "--http$version" -D headers
  expect_part "HTTP/$version 200" "$(<headers)"
done
must_api "$TOKEN" GET nodes "" --tls-max 1.2
curve() { openssl s_client -connect "${URL#*//}" "$@" </dev/null 2>&1 | grep -E 'Temp Key|Negotiated TLS1.3 group'; }
expect_part X25519 "$(curve -groups X25519:P-256:P-384)" "the fast curve"
expect_part 384 "$(curve -groups P-384)" "a client without it"
http GET /readyz
expect 200 "$STATUS" "where a load balancer looks"
must muster web
expect_match 'https://c[123].example.org/#login=.*' "$OUT"

issue second
must_api "$TOKEN" GET ping
echo damaged >"$ETC/second.key"
must_api "$TOKEN" GET ping

status() { api "$1" GET ping && echo "$STATUS"; }
new_key
await 20 511 status "$TOKEN"
await 20 200 status alice

# A controller that starts in the middle of a renewal opens the port when the two files fit.
ln -sf first.key "$ETC/Web.key"
kill -9 "$(<"$DIR/run/c1.pid")"
until_true 60 "the end of c1" is_gone c1 || exit 1
start_controller c1
await 20 '*the REST API cannot listen*' cat "$DIR/log/c1.out"
issue third
must_api alice GET ping

# Files that were refused for their folder are read when the folder is mended.
mkdir -m 777 "$ETC/open"
issue open/fourth
run curl -s --noproxy '*' "$URL"
expect 60 "$RC" "curl's code for the old certificate"
chmod 755 "$ETC/open"
must_api alice GET ping
