#!/bin/bash
# sreport heads each report with its name, period (yesterday by default) and unit; an empty period has only heads; -n -P
# gives bare lines; unknown reports exit 1.
# sreport(1)
# shellcheck source-path=SCRIPTDIR/..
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
expect 1 "$RC" "exit code"
expect_part "Not valid report bogus" "$OUT$ERR"

# Reports of jobs have the present hour too, and can select and count jobs.
add_account lab
add_user alice lab
must as alice srun -w n1 -n2 sleep 2
two=$(sacct -nX -u alice -o jobid | xargs)
must as alice srun -w n2 sleep 2
sizes() { sreport -nP job sizes start=today end=tomorrow format=account "$@" | xargs; }
await 15 $'COMPLETED\nCOMPLETED' sacct -nPX -u alice -o state
read -r two_s one_s < <(sacct -nPX -u alice -o elapsedraw | xargs)
((one_s >= 2 && two_s >= 2)) || fail "at least 2 seconds each" "$one_s and $two_s" "the run times"
expect "root|$one_s|$((2 * two_s))|$((one_s + 2 * two_s))|100.00%" "$(sizes -t seconds grouping=2)" "CPU seconds"
count() { sizes PrintJobCount grouping=2 "$@" | cut -d'|' -f2,3; }
expect "1|1 0|1 1|0 1|1" "$(count) $(count jobs="$two") $(count nodes='n[2-3]') $(count gid="$(id -g alice)")"
expect "1|1" "$(count partitions="$(sacct -nPX -j "$two" -o partition)")"
expect "" "$(count partitions=nosuch)$(count gid=5)$(count users=bob)$(count end=11:00)"
expect_part $'Units are in number of jobs ran\n'"$L"$'\nCluster|Account|1 CPUs|2 CPUs|Total Count|' \
  "$(sreport -P job sizes start=today end=tomorrow grouping=individual PrintJobCount)"
