# The REST API, as curl uses it. A scenario sources this file after scenario.sh.
# shellcheck shell=bash

need curl jq openssl
# shellcheck disable=SC2034 # start_site reads it
SCENARIO_TLS=no
# The controllers need these two paths before start_site has set DIR.
# shellcheck disable=SC2034 # scenarios read JWKS
KEY=/run/scenario/etc/jwt.key JWKS=/run/scenario/etc/jwks.json API=/slurm/v0.0.45 URL=http://127.0.0.1:6830

# start_rest_site [LINE]...
start_rest_site() {
  start_site plain AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830 "$@"
}

# Called before the controllers start.
write_site_files() { (umask 077 && head -c 32 /dev/urandom >"$KEY"); }

token() { scontrol token "username=$1" | sed 's/^SLURM_JWT=//'; }

base64url() { basenc -w0 --base64url | tr -d =; }
# signed ALGORITHM CLAIMS ARGUMENT OF OPENSSL...
signed() {
  local text
  text=$(printf '{"alg":"%s","kid":"one"}' "$1" | base64url).$(printf %s "$2" | base64url)
  echo "$text.$(printf %s "$text" | openssl dgst -sha256 -binary "${@:3}" | base64url)"
}

# A controller that was just killed refuses connections.
await_api() { until_true 60 "the API" curl -s --noproxy '*' -o /dev/null "$URL" || exit 1; }

# http METHOD PATH [ARGUMENT OF CURL]...: sets STATUS and BODY.
http() {
  await_api
  STATUS=$(curl -gs --noproxy '*' -o "$DIR/run/body" -w '%{http_code}' -X "$1" "${@:3}" "$URL$2")
  BODY=$(<"$DIR/run/body")
}

# api USER|TOKEN METHOD PATH [JSON [ARGUMENT OF CURL]...]: PATH is below $API.
api() {
  local token=$1
  [[ $token == *.* ]] || token=$(token "$1")
  printf %s "${4:-}" >"$DIR/run/request"
  http "$2" "$API/$3" -H "X-SLURM-USER-TOKEN: $token" -H 'Content-Type: application/json' \
    ${4:+--data-binary "@$DIR/run/request"} "${@:5}"
}

# must_api: the same, as a step that has to succeed.
must_api() {
  api "$@"
  expect "200 []" "$STATUS $(got .errors)" "$2 $3"
  [ "$2" = GET ] || end_step
}

# got FILTER: of the last answer.
got() { jq -cr "$1" <<<"$BODY"; }

# expect_error STATUS NUMBER [WHAT]
expect_error() { expect "$1 $2" "$STATUS $(got '.errors[0].error_number')" "${3:-}"; }

# job COMMANDS [MEMBERS]: the body of a submit.
job() {
  jq -nc --arg script "#!/bin/sh"$'\n'"$1" --arg folder "$WORK" \
    "{job: {script: \$script, current_working_directory: \$folder, environment: [\"PATH=/usr/bin:/bin\"], ${2:-}}}"
}
