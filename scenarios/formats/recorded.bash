# What `record` and the scenarios of this folder share: the machine, and the listings. Sourced in place of scenario.sh.
# shellcheck shell=bash

FORMATS=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
if [ -z "${SCENARIO_HAS_OWN_NAME:-}" ] && unshare --uts true 2>/dev/null; then
  SCENARIO_HAS_OWN_NAME=yes exec unshare --uts bash "$0"
fi
# shellcheck source=scenarios/lib/scenario.sh
. "$FORMATS/../lib/scenario.sh"
export TZ=UTC
unset SCENARIO_ROWS SCENARIO_KILL_LEADER

# Nodes remember their machine and its boot. So each run has the same ones.
become_the_recorded_machine() {
  local file
  echo login >/proc/sys/kernel/hostname
  file=$(mktemp)
  [ ! -e /etc/machine-id ] || mount --bind /dev/null /etc/machine-id
  echo 00000000-0000-4000-8000-000000000001 >"$file"
  chmod 644 "$file"
  mount --bind "$file" /proc/sys/kernel/random/boot_id
  rm "$file"
}

# ask COMMAND...: prints the command and its answer.
ask() {
  echo "\$ $*"
  "$@" 2>&1
}

script_checksum() { scontrol write batch_script "$1" - | cksum; }

used_resources() { sacct -aP -S 2020-01-01 -o jobid,state,alloctres,elapsedraw,totalcpu | grep -v '|RUNNING|'; }

fence_operations() { muster fence history | awk -F '  +' '/^[0-9]/ { print $1, $2, $7, $8, $9 }'; }

# The answers depend neither on the day on which they are asked, nor on running nodes.
list_format_1() {
  local job
  # Without ids, sacct leaves out the jobs that were never eligible.
  # shellcheck disable=SC2317 # ask calls it
  sacct() { command sacct -j "$(seq -s, 99),$(seq -s, 5000 5099)" "$@"; }
  ask squeue -a -t all -r -S i -o '%i|%j|%u|%P|%T|%l|%D|%C|%m|%b|%f|%E|%k|%y|%V|%Z'
  ask sacct -aP -S 2020-01-01 -D -o jobid,jobname,user,partition,state,exitcode,nnodes,ncpus,nodelist,submit,start,end
  ask used_resources
  for job in $(squeue -ah -t PD -S i -o %F | uniq); do ask script_checksum "$job"; done
  ask sinfo -R -o '%N|%u|%E'
  ask sinfo -aN -o '%N|%P|%w|%f|%l'
  ask muster config show 1
  ask muster config show
}

list_format_2() {
  list_format_1
  ask sacct -aPX -S 2020-01-01 -o jobid,account,qos,comment,derivedexitcode
  ask sacctmgr -P show assoc format=account,user,partition,share,grptres,maxjobs,qos
  ask sacctmgr -P show qos format=name,priority,maxwall
  ask sacctmgr -P show transactions format=action,actor,where
  ask sreport -P cluster AccountUtilizationByUser start=2024-01-01 end=2024-06-01
  ask scontrol -o show reservation
  ask strigger --get
  ask as alice scrontab -l
  ask muster audit --user alice
  ask fence_operations
}

list_format_2_level_10() {
  list_format_2
  ask sacct -aPX -S 2020-01-01 -o jobid,admincomment
  ask sacctmgr -P show resource format=name,server,count
  ask scontrol show topology
  ask power_rules
}

list_format_2_level_10_unfinished() { list_format_2_level_10; }

list_format_2_level_11() {
  list_format_2_level_10
  ask sacctmgr -P show account format=account
  ask sacct -aP -S 2020-01-01 -D --name=resumes -o jobid,state,restarts,maxrss
}

list_format_2_level_12() {
  list_format_2_level_11
  ask automation_modes
  ask automatic_decisions
  ask sacct -aPX -S 2020-01-01 -o jobid,jobname,timelimit
}

# A checksum stands for the thousand steps of one job.
list_format_2_level_13() {
  local job
  job=$(command sacct -anPX -S 2020-01-01 --name=many-steps -o jobid)
  list_format_2_level_12 | grep -v "^$job\.[0-9]"
  ask steps_checksum "$job"
  ask sacct -aP -S 2020-01-01 -D --name=revived,signalled -o jobid,state,restarts,exitcode
  ask node_gres d3
}

list_format_2_level_13_killed() { list_format_2_level_13; }

list_format_2_level_14() {
  list_format_2_level_13
  ask sacct -aPX -S 2020-01-01 --name=shrinks,foreign,loses-reservation -o jobid,account,state,reqtres,alloctres,cputimeraw
}

list_format_2_level_14_killed() { list_format_1; }

# Times are left out, because an archive is recorded with clocks that are set forward.
list_archived() { ask sacct -aPD -j "$(seq -s, 99)" -o jobid,jobname,user,account,state,exitcode,nodelist,alloctres,elapsedraw,comment; }

steps_checksum() { command sacct -nP -j "$1" -o jobid,state,start,end,alloctres | cksum; }

node_gres() { scontrol --future show node "$1" | grep -o 'Gres=.*'; }

automation_modes() { muster automation status --json | jq -c '[.paused, (.rules[] | select(.mode != "enforced") | .rule, .mode)]'; }

automatic_decisions() { muster automation status --json | jq -c '.decisions[] | [.at_ms, .rule, .decision, .node, .job_id]'; }

power_rules() { muster power show --json | jq -c '.rules[] | [.name, .budget_watts]'; }

# unpack FORMAT: the files of that recording, on the recorded machine. Only munged runs.
unpack() {
  become_the_recorded_machine
  make_directory
  add_users
  tar -xzf "$FORMATS/$1/stored.tar.gz" -C "$DIR" || fail "the recording" "exit code $? of tar"
  ip link set lo up
  start_munged || exit 1
}

start_controllers() {
  local name
  for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done
  until_true 60 "the controllers" do_all_vote || exit 1
}

# expect_listings FORMAT: the recorded ones. The script FORMAT/corrections.sed has the results that were wrong then,
# and the one beside this file those of all formats.
expect_listings() {
  local corrections=$FORMATS/$1/corrections.sed
  [ -e "$corrections" ] || corrections=/dev/null
  expect '' "$(diff <(sed -E -f "$corrections" "$FORMATS/$1/listings" | sed -E -f "$FORMATS/corrections.sed") \
    <("list_format_${1//-/_}") | head -n 9)" \
    "differences from the recorded listings"
}

migrate() { "$BUILT/muster-migrate" "$@"; }

checksums() { find "$1" -type f -exec cksum {} + | sort; }

# expect_refusal STORE REGEX COMMAND...: the command fails with this message, and the store keeps its bytes.
expect_refusal() {
  local before
  before=$(checksums "$1")
  run "${@:3}"
  expect_match "1 .*$2.*" "$RC $ERR" "the refusal of ${*:3}"
  expect "$before" "$(checksums "$1")" "the files of the refused store"
}

# Converts each store. One that needs no conversion stays as it is.
migrate_stores() {
  local store
  for store in "$DIR"/state/*/c[0-9]/; do
    run migrate "$store"
    expect_match "0 .*(has risen from [0-9]+ to 14\..*older-releases.md|Nothing was written).*" "$RC $OUT$ERR" "the conversion of $store"
  done
}

# The first release of format 2 has ignored these keys, and the lift lets them act. Their scripts are missing.
remove_ignored_keys() {
  run batch bob -H
  expect_part 'job_submit.lua is missing' "$ERR" "the refusal of a job after the lift"
  sed -i -E '/^(JobSubmitPlugins|BurstBufferType|AcctGatherEnergyType)=/d' "$SLURM_CONF"
  must scontrol reconfigure
}

# expect_stores_to_continue FORMAT: the stores and spools open, list what they listed then, and the cluster continues.
expect_stores_to_continue() {
  local outlives name
  unpack "$1"
  migrate_stores
  start_controllers
  expect_listings "$1"
  [ "$1" != 2 ] || remove_ignored_keys

  # This job ended while no daemon ran. Its result is in the journal and the step's folder.
  outlives=$(squeue -h -n outlives -o %i)
  for name in n1 n2; do start_node "$name"; done
  await 20 'FAILED|7:0' sacct -nPX -j "$outlives" -o state,exitcode
  expect_waiting_jobs_to_run
  submit bob -H
  expect $((outlives + 1)) "$JOB" "the next job id"
}

# expect_killed_stores_to_continue FORMAT: the same for the unpacked stores of controllers that were killed.
expect_killed_stores_to_continue() {
  local last name
  start_controllers
  expect_listings "$1"
  last=$(squeue -h -n last -o %i)
  for name in n1 n2; do start_node "$name"; done
  expect_waiting_jobs_to_run
  submit bob -H
  expect $((last + 1)) "$JOB" "the next job id"
}

# expect_snapshot_to_restore FORMAT: it has the recorded digest, and the restored cluster lists what was listed then.
expect_snapshot_to_restore() {
  local index digest saved
  unpack "$1"
  rm -r "$DIR"/state/*
  read -r index digest < <(tail -n 1 "$FORMATS/$1/digests")
  run muster snapshot inspect "$DIR/last.snapshot"
  expect_match ".*entry +$index of .*digest +$digest.*" "$OUT"
  saved=$(awk '$1 == "time" { print $2 }' <<<"$OUT")
  muster snapshot restore "$DIR/last.snapshot" --name c1 >restore.out 2>&1 || fail "a restore" "$(cat restore.out)"
  [ "$1" = 2-level-14 ] || expect_match '.*has risen from [0-9]+ to 14\..*older-releases.md.*' "$(cat restore.out)"
  start_controllers
  expect_listings "$1"
  expect 'held after a restore' "$(squeue -h -n later -o %r)" "the reason of a job that waited for its time"
  # The clock of a copy stands at the snapshot's time, so a job that is eligible later is only listed by the restored cluster.
  local listings="squeue -a -t all -S i -o '%i %j %u %T'; sacct -aP -S 2020-01-01 -E $saved -o jobid,state,end"
  must muster snapshot try "$DIR/last.snapshot" -- sh -c "$listings"
  expect "$(sh -c "$listings")" "$OUT" "the listings of a copy"
}

# The recorded job "held" runs with its script, argument and environment, and then the job that depends on it.
expect_waiting_jobs_to_run() {
  local held after
  held=$(squeue -h -n held -o %i) after=$(squeue -h -n after -o %i)
  must scontrol release "$held"
  await_state "$held" COMPLETED
  expect 'argument hello alice' "$(cat held.out)"
  await_state "$after" COMPLETED
}

# The hosts of hosts.sh. They have no machine id, so that each run has the same machines.
install_recorded_hosts() {
  # shellcheck source=scenarios/lib/hosts.sh
  . "$SCENARIOS/lib/hosts.sh"
  CONTROLLERS=(c1)
  # shellcheck disable=SC2119 # it needs no further settings
  install_hosts
  rm -f /etc/machine-id
}

# expect_homes_to_serve RECORDING: the controller, the node and the login host work without a new join.
expect_homes_to_serve() {
  local library
  # The certificates are valid for a year.
  library=$(compgen -G '/usr/lib/*/faketime/libfaketime.so.1') || need libfaketime
  export FAKETIME=-$((EPOCHSECONDS - $(<"$FORMATS/$1/time") - 1)) FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 LD_PRELOAD=$library
  install_recorded_hosts
  rm -r "$DIR/hosts"
  tar -xzf "$FORMATS/$1/stored.tar.gz" -C "$DIR" || fail "the recording" "exit code $? of tar"
  migrate_stores
  must start_controller c1
  must on n1 systemctl start muster-noded.service
  await 30 idle on login sinfo -h -n n1 -o %T
  # shellcheck disable=SC2016 # the job expands it
  must on login srun -w n1 -D / sh -c 'echo $SLURM_JOB_ID $SLURMD_NODENAME'
  expect '2 n1' "$OUT"
}

# expect_archives_to_load RECORDING: the cluster lists again what was listed before the purge.
expect_archives_to_load() {
  local file
  CONTROLLERS=(c1)
  unpack "$1"
  migrate_stores
  start_controllers
  expect '' "$(sacct -nPX -j 1 -o jobid)" "a purged job before the load"
  for file in archive/*; do must sacctmgr archive load file="$file"; done
  expect '' "$(diff "$FORMATS/$1/listings" <(list_archived))" "differences from the recorded listings"
}
