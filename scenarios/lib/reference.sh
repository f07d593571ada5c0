# The pages of docs/reference/ that are written from the answers of a cluster. A scenario sources this after scenario.sh.
# shellcheck shell=bash

REFERENCE=$SCENARIOS/../docs/reference

# expect_reference PAGE TEXT: the page has this text after its mark. With MUSTER_RENEW=1 it gets it.
expect_reference() {
  local page
  page=$(sed '/^<!-- the rest is written by/q' "$REFERENCE/$1" && echo "$2")
  [ -z "${MUSTER_RENEW:-}" ] || echo "$page" >"$REFERENCE/$1"
  expect '' "$(diff "$REFERENCE/$1" - <<<"$page" 2>&1)" "docs/reference/$1 (MUSTER_RENEW=1 renews it)"
}

# metrics_table PATH: of the OpenMetrics text on the input. The labels of a metric are those of its samples.
metrics_table() {
  printf '\n## %s\n\n| metric | type | meaning |\n|---|---|---|\n' "$1"
  awk '
    /^# (HELP|EOF)/ && name { printf "| `%s%s%s` | %s | %s |\n", name, (type == "counter" ? "_total" : ""), labels, type, help }
    /^# HELP/ { name = $3; labels = ""; help = substr($0, length("# HELP " name) + 2) }
    /^# TYPE/ { type = $4 }
    !/^#/ && type != "histogram" && match($0, /[{].*[}]/) { labels = substr($0, RSTART, RLENGTH); gsub(/="[^"]*"/, "", labels) }'
}

# The tables of the OpenAPI document on the input: one for each first word of its paths.
operation_tables() {
  jq -r '
    def selects: if any(.parameters[]; .name == "count_by") then "yes" else "" end;
    [.paths | to_entries[] | .key as $path | .value | to_entries[] | .value
      + {method: (.key | ascii_upcase), path: ($path | sub("v0[.0-9]+"; "VERSION")), version: ($path | split("/")[2])}]
    | group_by(.tags)[]
    | "\n## /\(.[0].tags[0])\n\n| operation | since | purpose | selects |\n|---|---|---|---|",
      (group_by([.path, .method])[] | min_by(.version) | "| `\(.method) \(.path)` | \(.version) | \(.summary) | \(selects) |")'
}
