#!/bin/bash
# A history of many pages: sacct, the REST API and muster waste list each job once and in the same order.
# A reader that stalls blocks no other, and a long listing leaves its user's budget to the next submit.
# docs/reference/limits.md: Listings of past jobs
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
need cc python3
JOBS=6000 API=/slurmdb/v0.0.45
start_rest_site AccountingStorageType=accounting_storage/slurmdbd PrivateData=none
PYTHONPATH=$SCENARIOS/../deploy/long-history python3 -Bc \
  "import jobs, pathlib; jobs.History($JOBS).start_export(pathlib.Path('export').resolve())" || fail "an export" "exit code $?"
must muster import slurm --from export
ROOT=$(token root)

past() { sacct -anP -S 2000-01-01 "$@"; }
past -o jobidraw,jobname,nodelist,state,submit >all
grep -v '^[0-9]*\.' all >allocations
expect "$(seq $JOBS)" "$(cut -d'|' -f1 allocations | sort -n)" "each job once"
expect "$JOBS $JOBS" "$(grep -c '\.batch|' all) $(grep -c '\.extern|' all)" "the steps"
sort -c -s -t'|' -k5,5 allocations || fail "the order of submission" "another order"

# Each filter gives the lines that it would choose from the whole listing.
filtered() { past -X -o jobidraw,jobname,nodelist,state,submit -E now "$@"; }
IFS='|' read -r _ name node _ <allocations
expect "$(grep "|$name|" allocations)" "$(filtered --name "$name")" "one name"
expect "$(grep "|$node|" allocations)" "$(filtered -N "$node")" "one node"
expect "$(grep '|OUT_OF_MEMORY|' allocations)" "$(filtered -s OOM)" "one state"
expect $JOBS "$(muster waste --since 2000-01-01 --json | jq '[.users[].runs] | add')" "the runs of muster waste"

must_api "$ROOT" GET 'jobs/?start_time=1&fields=job_id,steps.step.id'
expect "$(cut -d'|' -f1 all)" "$(got '.jobs[] | .job_id, .steps[].step.id')" "the jobs and steps of the REST API"
must_api "$ROOT" GET "jobs/?start_time=1&fields=job_id&sort=-job_id&offset=1&limit=2"
expect "[$JOBS,$((JOBS - 1)),$((JOBS - 2))]" "$(got '[.page.total, .jobs[].job_id]')" "a page of the REST API"
API=/muster/v1 must_api "$ROOT" GET 'waste?since=1'
expect $JOBS "$(got '[.users[].runs] | add')" "the runs of the web page's sums"

# The token expires while its reader stalls.
brief=$(scontrol token lifespan=10 | sed 's/^SLURM_JWT=//')
is_refused() { api "$brief" GET ping/ && [ "$STATUS" != 200 ]; }
listed=$(curl -s --noproxy '*' -H "X-SLURM-USER-TOKEN: $brief" "$URL$API/jobs/?start_time=1" |
  { eventually 30 is_refused && grep -o '"derived_exit_code"' | wc -l; })
expect $JOBS "$listed" "the jobs of a list that outlasts its token"

# Three readers of one user stall, and take all but two requests of the budget.
sed -i 's/^SlurmctldParameters=/&rl_enable,rl_bucket_size=5,rl_refill_rate=1,rl_refill_period=3600,/' "$SLURM_CONF"
must scontrol reconfigure
for reader in 1 2 3; do
  as alice sacct -anP -S "200$reader-01-01" | { read -r && touch "began.$reader" && eventually 120 test -e enough; } &
done
eventually 60 test -e began.1 -a -e began.2 -a -e began.3 || fail "three listings" "$(echo began.*)"
expect $JOBS "$(as alice timeout 30 sacct -anX -S 2000-01-01 | wc -l)" "a further listing"
must as alice timeout 30 sbatch -H --wrap true
touch enough
