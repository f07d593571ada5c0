#!/bin/bash
# muster simulate takes the accounts of a site from its dump, tries other limits, and changes nothing on the site.
# Muster's own: docs/operating/scheduling.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=1
add_user alice pa
manage dump pol file=accounts
echo 'User|Account|Submit|ElapsedRaw|NCPUS' >jobs
for _ in 1 2 3 4; do echo 'alice|pa|2026-12-01T10:00:00|600|1' >>jobs; done

must muster simulate jobs --json --sacctmgr 'load accounts' --with 'sacctmgr modify account pa set grpjobs=2'
expect '{' "${OUT:0:1}" "nothing but JSON"
expect '1800 600' "$(sed -n 's/.*"longest_s": \([0-9]*\).*/\1/p' <<<"$OUT" | head -2 | xargs)" "longest waits"
expect 1 "$(sacctmgr -nP list assoc account=pa format=grpjobs | head -1)" "the limit of the site"

run muster simulate jobs --with 'sacctmgr modify account nosuch set grpjobs=2'
expect 1 $RC "exit code"
expect_part 'sacctmgr modify account nosuch set grpjobs=2' "$ERR"

echo 'alice|pa|2026-12-01T10:00:00|soon|1' >>jobs
must muster simulate jobs --json
expect_part 'warning: jobs: line 6: ElapsedRaw "soon" is not a duration' "$ERR" "a value that cannot be read"

printf '%s\n' 'start_s;end_s;node' '1.200;4.800;n[1-8]' >faults
must muster simulate --faults faults
expect_part '8 faults' "$OUT" "a host list"
expect_part 'warning: faults: line 2: start_s "1.200" is ambiguous' "$ERR" "a number with two meanings"

sed -i 's/|1$/|99999/' jobs
expect_part ', 0.0 % used' "$(muster simulate jobs)" "no job fits"
