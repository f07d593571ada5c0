#!/bin/bash
# Scripts keep working: surface.txt lists Muster's own commands, options, exit codes, JSON keys and types, metrics, routes,
# configuration words and variables. MUSTER_RENEW=1 adds the new ones, and removes none: a line goes only by hand, and
# only if the changelog says what to use in its place.
# docs/reference/ has each metric, configuration word and variable.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/reference.sh"
need curl jq
. "$(dirname "$0")/../lib/surface.sh"
# One controller that is never killed: exit codes must not depend on elections.
unset SCENARIO_KILL_LEADER VISUAL
# shellcheck disable=SC2034 # start_site reads it
CONTROLLERS=(c1)
GOLDEN=$SCENARIOS/operating/surface.txt
start_site plain MetricsType=metrics/openmetrics MinJobAge=2 AccountingStorageType=accounting_storage/slurmdbd
export MUSTER_HOME=$WORK/home EDITOR='sed -i s/KillWait=4/KillWait=5/'

# fact KIND: notes each line of the input as a fact of this kind.
fact() { awk -v kind="$1" '{ print kind, $0 }' >>facts; }

# in_source REGEX PATH...: what matches in the Rust files of these paths, without their tests.
in_source() {
  (cd "$SCENARIOS/.." && find "${@:2}" -name '*.rs' -not -path '*test*' -exec sed -s '/^mod tests {/,$d' {} +) | grep -oP "$1"
}

# daemon_options PROGRAM FILE: the arms of its parser.
daemon_options() {
  in_source '\b(Long|Short)\(\K[^)]+' "$2" | grep -oP "\"[a-z-]+|'[a-zA-Z]" | sed "s/^\"/--/; s/^'/-/" | fact "option $1"
}

# The commands in `muster --help`, each with the words that may follow it, and with the options in its own help.
offered() {
  local name
  muster --help | grep -oP '^  \K[a-z][a-z-]*( [a-z][a-z|-]*)?(?= )' |
    awk '{ print $1; split($2, words, "|"); for (i in words) print $1, words[i] }' | sort -u >commands
  cat commands
  grep -v ' ' commands | while read -r name; do
    muster "$name" --help | grep -oP '(?<![\w-])--(?!help|format=)[a-z-]+' | sed "s/^/$name /"
  done
}

# Runs muster with each line of the input, and notes its exit code and the keys of its JSON.
run_lines() {
  local line words misunderstood='usage:|no such (command|option)|has no option|unknown (option|word)'
  while read -r line; do
    read -ra words <<<"$line"
    run muster "${words[@]}"
    [[ ! ${ERR,,} =~ $misunderstood ]] || wrong "muster $line is not understood: $ERR"
    echo "exit muster $line: $RC" >>facts
    [[ $line != *--json* ]] || json_facts "${line%% --*}" <<<"$OUT"
  done
}

daemon_options muster-controller controller/src/daemon/flags.rs
daemon_options muster-noded noded/src/daemon/flags.rs
daemon_options "muster-noded pam" noded/src/daemon/pam.rs
daemon_options "muster-noded sackd" noded/src/daemon/sackd.rs
in_source '"\K(muster_[a-z_]+|Muster[A-Z]\w+)' crates/dialect/src/conf | fact configuration
# The one word of Muster's own that lacks the prefix.
in_source 'BF_SHORTEST_FIRST: word\("\w+", "\K\w+' crates/dialect/src/conf/parameters | fact configuration
in_source '^ *key\("\K\w+' crates/dialect/src/conf/fence_keys.rs | fact "configuration fence.conf"
in_source '"\KMUSTER_[A-Z_]+(?="(?! \d))' {crates/channel,cli,controller,noded}/src crates/dialect/src/step_marker.rs | grep -vx MUSTER_RENEW | fact variable
in_source '"\KMUSTER_[A-Z_]+' controller/src/request/kind.rs | fact request
in_source 'operation!\(\K\w+ "[^"]+' controller/src/rest | tr -d '"' | grep -F / | fact operation
# Some metrics are on the pages only with TLS, with other controllers, or after some time.
in_source '"\Kmuster_[a-z_]+' controller/src/http | fact metric

# The events of a job that waits, and of one with a step that ends and is forgotten.
submit alice --hold -A physics
muster watch --json --jobs --steps --nodes >events &
await 15 '*state_ends*' cat events
must as alice srun true

mkdir site && cp "$DIR"/etc/{slurm,plain}.conf site && echo WaitTime=7 >>site/slurm.conf
printf '%s\n' FenceAuto=no 'NodeName=n4 Agent=/bin/false' >site/fence.conf
echo NoSuchKey=1 >broken.conf
printf '%s\n' 'User|Account|Submit|ElapsedRaw|NCPUS' 'alice|physics|2026-12-01T10:00:00|600|1' >trace
# A line may need what an earlier one has done. Each is a part of a fact, so a new option gets a new line.
run_lines <<'LINES'
version
links bin
dev --dir missing/dir --controllers 3 --nodes 2
dev --dir missing/dir --clusters 2
dev --dir missing/dir --gpus 2 --set KillWait=5
dev restart c1 --dir missing/dir
inside --controllers 3 --sacct table --tmp /missing true
inside --job 1 --own-mem 1G true
node move-in --token-file missing --name n9 --wait --force
node move-back --wait
manuals manuals
init --name c1 --force
init --prepare
status --json
replica list --json
replica add c1
replica remove c9
replica replace c9
replica transfer c9
doctor --json --no-jobs
doctor --wait 300
doctor --nagios
doctor --deep n9 --user alice --failover --report missing/report
cluster list
cluster list --json
cluster add other 127.0.0.1 --authority missing --web https://other
cluster diff
cluster sync other --overwrite
cluster remove other
filter test missing -- --uid alice
filter test missing --last 1
why 1 --json
why 1 --clusters plain
power set site --nodes n1 --budget 9k --idle-watts 1 --cpu-watts 1 --gpu-watts 1 --max-inlet 35 --cooling 1
power set peak --partition debug --budget 9k --start now --end tomorrow
power set both --rack r1 --feature fast
power show --json
power delete peak
simulate trace --power show
watch --json --since 1 --jobs --steps --nodes --job 1 --user nosuch
upgrade check --json
upgrade status --json
upgrade nodes n9 --batch 2 --timeout 60 --force
upgrade finish
clock correct
automation pause --why switch
automation resume
automation report-only hang
automation enforce hang
automation status --json
web
token create node --ttl 30 --nodes n1
token create controller
token list --json
token revoke 0
join --name n1 --no-start --token-file missing
renew
revoke n9
ca status --json
ca prepare
ca switch
ca finish
pki init --dir pki --days 400
pki issue replica c1 --dir pki
pki issue node n1 --dir pki
pki issue client root --dir pki
pki issue all --dir pki
pki renew --within 1 --dir pki
pki renew --all --dir pki
pki status --json --dir pki
snapshot save state
snapshot inspect state
snapshot try state -- true
snapshot try missing
snapshot restore missing
snapshot restore missing --config host --name c1
snapshot restore missing --config host --name c1 --no-hold
snapshot restore missing --ignore-address
snapshot list
snapshot adopted
snapshot release
snapshot resume --why test
import slurm --from missing --delete --dry-run
import slurm --via false --bin missing --since now --export export
import slurm --via false --cluster old
import slurm --from missing --last --accept PrivateData
env
env --slurm
simulate trace --json --conf site/slurm.conf --with KillWait=9 --html page
simulate trace --sacctmgr version
erase-user gone --uid 4242 --yes
adopt site --dry-run --json
adopt missing --force
config --json
config history --json
config versions --json
config show
config show 0
config check
config check broken.conf
config diff
config diff site/slurm.conf
config diff broken.conf
config apply site/slurm.conf --why test --force
config diff 1 2
config drift --json
drain n3 --why test --wait
LINES
printf 'start_s\tend_s\tnode\n600\t900\tn1\n' >faults.tsv
# The listings have the keys of a failing device only after its probe.
await 30 '*"error"*' muster fence list --json
must scontrol update NodeName=n4 State=DOWN Reason=test
run_lines <<'LINES'
fence n4 --dry-run
fence n4 --why test --force
fence list --json
fence cancel n4 --why test
fence history --json
node confirm-dead n4 --why test
node faults n4 --json
simulate --faults faults.tsv --nodes 4 --job-nodes 2 --json
config rollback 1 --why test
config edit plain.conf --why test
audit --json --user root --since now-1hours --until now+1hours --limit 9
audit --json --job 1
audit --json --kind controllers
waste --json --since now-1hours --until now+1hours --account none
waste --clusters plain
waste --now --json
waste --failures --json
LINES
# The command of --power is one word.
must muster simulate trace --json --power 'set site --cpu-watts 100'
json_facts 'simulate trace' <<<"$OUT"

# The help alone proves nothing, so each of its commands and options has to be in one of those lines.
while read -r name word; do
  grep -qE "^exit muster $name(${word:+( .*)? $word})[ :]" facts || wrong "no line of this scenario runs muster $name $word"
  if [[ $word == --* ]]; then echo "option muster $name $word"; else echo "command muster $name${word:+ $word}"; fi >>facts
done < <(offered)

await 30 '*"gone"*"mark"*' cat events
jq -R 'fromjson? | .event as $event | with_entries(.key |= "\($event).\(.)")' events | json_facts watch

# A node's free memory comes with a heartbeat.
await 15 '*memory_free_bytes{*' curl -s http://127.0.0.1:6817/metrics/nodes
for route in $(in_source '\.route\("/\K[a-z]+(?=")' controller/src/http) \
  $(in_source 'const PAGES.*= \K.*' controller/src/http | grep -oP '[a-z-]+' | sed 's|^|metrics/|'); do
  curl -sf "http://127.0.0.1:6817/$route" >answer || continue
  echo "route /$route" >>facts
  [[ $route != metrics* ]] || tee -a pages <answer | metrics_table "/$route" >>tables
done
expect_reference metrics.md "$(<tables)"
# Types other than gauges, and labels. The values of three labels are fixed words.
sed -nE 's/^# TYPE (muster_.* (counter|histogram))$/\1/p' pages | fact metric
sed -nE '/^muster_.*\{/ { s/\} .*/}/; s/\b(role|why|need)="([a-z_]*)"/\1=\2/; s/="[^"]*"//g; p }' pages | fact metric

sort -u facts >present
[ -z "${MUSTER_RENEW:-}" ] || sort -u -o "$GOLDEN" "$GOLDEN" present
# A value may be null in this run. A type that has changed counts as new. The CA's status needs the site of replace-keys.sh.
expect '' "$(comm -23 "$GOLDEN" present | grep -v -e '^type ' -e '^json muster ca status:')" "what scripts may use, and is gone"
expect '' "$(comm -13 "$GOLDEN" present)" "what is new (MUSTER_RENEW=1 adds it to surface.txt)"

while read -r word; do
  sed '/^## slurm.conf/q' "$REFERENCE/configuration.md" | grep -qw "$word" || wrong "docs/reference/configuration.md does not explain $word"
done < <(awk '/^(configuration|variable) / { print $NF }' present)
