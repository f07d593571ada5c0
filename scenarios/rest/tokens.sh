#!/bin/bash
# A token acts for its user in the REST API and in the commands, until it expires. No log has it.
# scontrol(1): token; slurm.conf(5): AuthAltParameters
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"

write_site_files() {
  local modulus
  (umask 077 && head -c 32 /dev/urandom >"$KEY")
  openssl genrsa -out provider.pem 2048 2>/dev/null
  # With a zero byte before it and with padding, as some providers write it.
  modulus=$(openssl rsa -in provider.pem -noout -modulus | sed 's/.*=/00/' | basenc -d --base16 | basenc -w0 --base64url)
  echo "{\"keys\": [{\"kty\": \"RSA\", \"kid\": \"one\", \"e\": \"AQAB\", \"n\": \"$modulus\"}]}" >"$JWKS"
}
start_rest_site "AuthAltParameters=jwt_key=$KEY,jwks=$JWKS,muster_audience=hpc,max_token_lifespan=900,muster_user_domain=example.org"

must as alice scontrol token
ALICE=${OUT#SLURM_JWT=}
must_api "$ALICE" GET ping
expect "alice 3" "$(got '"\(.meta.client.user) \(.pings | length)"')"
for words in username=bob lifespan=901; do
  run as alice scontrol token $words
  expect "1 " "$RC $OUT" "$words"
done

http GET "$API/jobs"
expect 401 "$STATUS"
api "$ALICE" GET jobs "" -H 'X-SLURM-USER-NAME: bob'
expect_error 511 1007
api root POST node/n1 '{"comment": "c"}' -H 'X-SLURM-USER-NAME: bob'
expect_error 422 2010
must_api root POST node/n1 '{"state": ["DRAIN"], "reason": "disk"}'
expect "drained disk" "$(sinfo -h -n n1 -o '%T %E')"

END=$((EPOCHSECONDS + 900))
must_api "$(signed RS256 "{\"sun\":\"bob@example.org\",\"exp\":$END,\"aud\":\"hpc\"}" -sign provider.pem)" GET nodes
expect bob "$(got .meta.client.user)"
api "$(signed 'RS256","crit":["x"],"x":"y' "{\"sun\":\"bob\",\"exp\":$END,\"aud\":\"hpc\"}" -sign provider.pem)" GET nodes
expect_error 511 1007 "an extension that must be understood"
for claims in "\"sun\":\"bob\",\"exp\":$END" '"sun":"bob","exp":1,"aud":"hpc"' "\"sun\":\"nosuch\",\"exp\":$END,\"aud\":\"hpc\""; do
  api "$(signed RS256 "{$claims}" -sign provider.pem)" GET nodes
  expect_error 511 1007 "$claims"
done

must as bob env SLURM_JWT="$ALICE" sbatch --parsable --wrap 'srun id -un'
await 20 alice cat "slurm-$OUT.out"
must env SLURM_JWT="$(token root)" scontrol reconfigure
run env SLURM_JWT=bad squeue
expect "1 slurm_load_jobs error: Protocol authentication error" "$RC $ERR"
run env SLURM_JWT="$ALICE" scontrol token
expect "1 " "$RC $OUT" "a token for a token"
run env SLURM_JWT="$ALICE" srun true
expect "1 srun: fatal: auth/jwt is not supported for use with srun." "$RC $ERR"
expect 0 "$({ cat "$DIR"/log/*.out && muster audit; } | grep -cF -e "${ALICE##*.}")" "lines with the token"

sed -i s/muster_audience=hpc/muster_audience=portal/ "$SLURM_CONF"
must scontrol reconfigure
status() { api "$1" GET ping && echo "$STATUS"; }
await 20 200 status "$(signed RS256 "{\"sun\":\"bob\",\"exp\":$END,\"aud\":\"portal\"}" -sign provider.pem)"
