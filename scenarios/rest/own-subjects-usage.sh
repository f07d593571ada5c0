#!/bin/bash
# The usage of accounts by day and by hour adds up to that of sreport, also across a change of the clocks.
# docs/reference/rest.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
export TZ=CET-1CEST,M3.5.0,M10.5.0/3
start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStorageTRES=gres/gpu PrivateData=none
API=/muster/v1 ROOT=$(token root)
cp -r "$SCENARIOS/operating/old-site/first" .
echo 1714521600 >first/until
must muster import slurm --from first

must_api "$ROOT" GET "usage?since=$(date -d 2024-02-01 +%s)&until=$(date -d 2024-05-01 +%s)"
expect 90 "$(got '.starts_s | length')"
expect "$(sreport -nP -t seconds cluster UserUtilizationByAccount start=2024-02-01 end=2024-05-01 format=account,used |
  awk -F'|' '{ sum[$1] += $2 } END { for (name in sum) print name, sum[name] }' | sort)" \
  "$(got '.accounts[] | "\(.account) \(.total_s)"' | sort)"
# shellcheck disable=SC2016 # variables of jq
read -r ACCOUNT USED SINCE UNTIL < <(got '.accounts[0] as $it | ($it.used_s | index(max)) as $at |
  [$it.account, $it.used_s[$at], .starts_s[$at, $at + 1]] | join(" ")')
must_api "$ROOT" GET "usage?period=hour&accounts=$ACCOUNT&since=$SINCE&until=$UNTIL"
expect "[$USED]" "$(got '[.accounts[].used_s | add]')"

must_api "$ROOT" GET "usage?period=week&accounts=$ACCOUNT&since=$SINCE&until=$UNTIL"
expect "[$USED]" "$(got '[.accounts[].used_s | add]')" "the same day within its week"

for query in since=0 until=0 since=-1 until=99999999999999999999 period=year tres=none; do
  api "$ROOT" GET "usage?$query"
  expect_error 422 9202 "$query"
done

# The associations of slurmdb have the same sums. The account "closed" is deleted.
API=/slurmdb/v0.0.45 PERIOD='usage_start=2024-02-01&usage_end=2024-05-01'
must_api "$ROOT" GET "associations?Include%20usage=true&$PERIOD"
expect "$(sreport -nP -t seconds cluster AccountUtilizationByUser start=2024-02-01 end=2024-05-01 format=account,login,used |
  grep -v ^closed | sort)" \
  "$(got '.associations[] | "\(.account)|\(.user)|\(.accounting[] | select(.TRES.type == "cpu").allocated.seconds)"' | sort)"
must_api "$ROOT" GET "associations?$PERIOD"
expect '[]' "$(got '[.associations[].accounting[]]')" "without the flag"

# sreport takes the same report from its input, and goes on after an error.
REPORT=(user top start=2024-02-01 end=2024-05-01)
printf '%s\n' bogus parsable2 'time hours' "${REPORT[*]}" '!!' exit version | sreport -n >out 2>&1
expect 1 $? "the exit code after an error"
LINES_OF_REPORT=$(sreport -nP -t hours "${REPORT[@]}")
expect "sreport: bogus
invalid keyword: bogus
sreport: parsable2
sreport: time hours
sreport: ${REPORT[*]}
$LINES_OF_REPORT
sreport: !!
$LINES_OF_REPORT
sreport: exit" "$(<out)"
