#!/bin/bash
# Prometheus reads every page, the alerts of deploy/monitoring fire when they should, and the alerts and the dashboard
# name only metrics that a controller serves.
. "$(dirname "$0")/../lib/scenario.sh"
need curl promtool
start_site plain MetricsType=metrics/openmetrics
files=$SCENARIOS/../deploy/monitoring

must promtool check config "$files/prometheus.yml"
must promtool test rules "$files/alerts-test.yml"
expect "$(sed -n 's/.*- alert: //p' "$files/alerts.yml")" "$(sed -n 's/^ *alertname: //p' "$files/alerts-test.yml")"

# Each query of the dashboard is valid PromQL.
{
  echo 'groups: [{name: dashboard, rules: ['
  sed -n 's/\$__rate_interval/5m/; s/^ *"expr": \(.*"\)},\?$/  {alert: Panel, expr: \1},/p' "$files/dashboard.json"
  echo ']}]'
} >queries.yml
must promtool check rules --lint=none queries.yml
expect_part "$(grep -c '"expr"' "$files/dashboard.json") rules found" "$OUT"

submit alice
await_state "$JOB" RUNNING
until_true 60 "a leader" find_leader
for page in '' $(sed -n 's/.*page: \([a-z-]*\)}}$/\/\1/p' "$files/prometheus.yml"); do
  curl -fsS "http://127.0.0.${LEADER#c}:6817/metrics$page" >page.txt || wrong "no page /metrics$page"
  cat page.txt >>all.txt
  # promtool reads the older text format, in which the family of a counter has the suffix too.
  for name in $(sed -n 's/^# TYPE \(.*\) counter$/\1/p' page.txt); do sed -i "s/^\(# [A-Z]* $name\) /\1_total /" page.txt; done
  expect '' "$(promtool check metrics <page.txt 2>&1)" "promtool about /metrics$page"
done

# A family may have no sample, as that of certificates without TLS.
sed -n 's/^# TYPE \(.*\) gauge$/\1/p; s/^# TYPE \(.*\) counter$/\1_total/p; s/^\([a-z][a-z_]*\)[{ ].*/\1/p' all.txt | sort -u >served.txt
# The text of an alert also names a word of the configuration.
grep -ohE '\b(muster|slurm)_[a-z_]+' "$files"/{alerts.yml,dashboard.json} | grep -vx muster_replica_port | sort -u >named.txt
has_lines named.txt 30 || wrong "too few names: $(<named.txt)"
expect '' "$(comm -23 named.txt served.txt)" "metrics that are not served"
