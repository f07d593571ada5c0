#!/bin/bash
# sreport heads each report with its name, period (yesterday by default) and unit; an empty period has only heads; -n -P
# gives bare lines; unknown reports exit 1.
# sreport(1)
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

B=$(date -d "$(date +%F) -1 day" +%F)
L=$(printf -- '-%.0s' {1..80})
expect "$L
Cluster Utilization ${B}T00:00:00 - ${B}T23:59:59
Usage reported in CPU Minutes
$L" "$(sreport cluster utilization | head -4)"
expect "  Cluster Allocate     Down PLND Dow     Idle  Planned Reported 
--------- -------- -------- -------- -------- -------- -------- " "$(sreport cluster utilization start=2001-01-01 end=2001-01-02 | tail -2)"
expect "$L
Cluster/Account/User Utilization 2001-01-01T00:00:00 - 2001-01-01T23:59:59 (86400 secs)
Usage reported in CPU Hours
$L
  Cluster         Account     Login     Proper Name     Used   Energy 
--------- --------------- --------- --------------- -------- -------- " "$(sreport -t hours cluster AccountUtilizationByUser start=2001-01-01 end=2001-01-02)"
expect_part "Top 10 Users 2001-01-01T00:00:00 - 2001-01-01T23:59:59 (86400 secs)" "$(sreport user top start=2001-01-01 end=2001-01-02)"
expect "" "$(sreport -nP user top start=2001-01-01 end=2001-01-02)"
run sreport cluster bogus
expect 1 $RC "exit code"
expect_part "Not valid report bogus" "$OUT$ERR"
