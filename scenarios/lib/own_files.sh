# Controllers that each have their own copy of the files, in $DIR/NAME.
# shellcheck shell=bash

. "$(dirname "${BASH_SOURCE[0]}")/outages.sh"
# A kill of the leader removes its record of the files, which these scenarios are about. They restart controllers themselves.
unset SCENARIO_KILL_LEADER VISUAL

# A function `prepare_files` can change $DIR/etc before the copies are made.
write_site_files() {
  local name
  if declare -F prepare_files >/dev/null; then prepare_files; fi
  for name in "${CONTROLLERS[@]}"; do cp -r "$DIR/etc" "$DIR/$name"; done
}
start_controller() { start "$1" "$BIN/muster-controller" -D -f "$DIR/$1/slurm.conf" --name "$1" --pidfile "$DIR/run/$1.self.pid"; }

await_comparison() { eventually 30 grep -q 'are compared with the version in force' "$DIR/log/$1.out" || wrong "$1 has not compared its files"; }
await_comparisons() { for name in "${CONTROLLERS[@]}"; do await_comparison "$name"; done; }

# start_anew NAME: starts the controller, and returns when it has judged its files.
start_anew() {
  mv "$DIR/log/$1.out" "$DIR/log/$1.before"
  start_again "$1"
  await_comparison "$1"
}
restart_controller() { kill_daemons "$1" && start_anew "$1"; }

set_count() { sed -i "s/^MaxJobCount=.*/MaxJobCount=$2/" "$DIR/$1/slurm.conf"; }
has_count() { [ "$(conf MaxJobCount)" = "$1" ]; }
version() { muster config history | awk 'END { print $1 }'; }
waits() { await 10 "*$1, for * changed files are not in force: $2*muster config apply*" muster status; }
is_quiet() { ! muster status | grep -q 'the activation'; }

# Each controller reads its files for this command, and records those that are in force.
await_records() { await 20 '' eval "muster config drift | grep '^c.*does not use the version'"; }

# random_changes STEPS: edits, commands, rollbacks, restarts and old images, beside a model of the rule.
# The text of a file is its MaxJobCount, which is 100 at first.
random_changes() {
  local seed=${MUSTER_FIRST_SEED:-1} versions=(100) fresh=100 step name host past done=''
  local -A file record returned waiting
  RANDOM=$seed
  for name in "${CONTROLLERS[@]}"; do
    file[$name]=100 record[$name]=100
    cp "$DIR/state/plain/$name/own-files" "$DIR/$name.image"
  done
  edit() { file[$1]=$2 && set_count "$1" "$2"; }
  put_in_force() { [ "$1" = "${versions[-1]}" ] || versions+=("$1"); }
  has_majority() {
    local name count=0
    for name in "${CONTROLLERS[@]}"; do [ "${file[$name]}" != "$1" ] || [ "${record[$name]}" = "$1" ] || count=$((count + 1)); done
    [ $((2 * count)) -gt ${#CONTROLLERS[@]} ]
  }
  judge() {
    waiting[$1]=''
    if [ "${file[$1]}" = "${record[$1]}" ] || [ "${file[$1]}" = "${versions[-1]}" ]; then return; fi
    if [[ " ${versions[*]} " == *" ${file[$1]} "* ]]; then returned[$1]=yes; fi
    [ "${record[$1]}" = "${versions[-1]}" ] || return 0
    if [ -z "${returned[$1]:-}" ] || has_majority "${file[$1]}"; then put_in_force "${file[$1]}"; else waiting[$1]=${file[$1]}; fi
  }
  for step in $(seq "$1"); do
    host=${CONTROLLERS[RANDOM % ${#CONTROLLERS[@]}]} past=${versions[RANDOM % ${#versions[@]}]}
    case $((RANDOM % 12)) in
      0) edit "$host" $((++fresh)) && done+=" edit:$host" ;;
      1) done+=" old-text-all:$past" && for name in "${CONTROLLERS[@]}"; do edit "$name" "$past"; done ;;
      2 | 3) fresh=$((fresh + 1)) && done+=' edit-all' && for name in "${CONTROLLERS[@]}"; do edit "$name" $fresh; done ;;
      4) edit "$host" "$past" && done+=" old-text:$host:$past" ;;
      5) must muster config apply --force "$DIR/$host/slurm.conf" && put_in_force "${file[$host]}" && done+=" command:$host" ;;
      6) must muster config rollback 1 && put_in_force 100 && done+=' rollback' ;;
      7)
        kill_daemons "$host"
        cp "$DIR/$host.image" "$DIR/state/plain/$host/own-files"
        edit "$host" 100 && record[$host]=100 returned[$host]='' waiting[$host]='' && done+=" image:$host"
        start_anew "$host"
        ;;
      *) restart_controller "$host" && judge "$host" && done+=" restart:$host" ;;
    esac
    for name in "${CONTROLLERS[@]}"; do [ "${waiting[$name]:-}" != "${file[$name]}" ] || judge "$name"; done
    eventually 20 has_count "${versions[-1]}"
    expect "${versions[-1]}" "$(conf MaxJobCount)" "step $step of seed $seed:$done"
    await_records
    for name in "${CONTROLLERS[@]}"; do [ "${file[$name]}" != "${versions[-1]}" ] || record[$name]=${file[$name]} returned[$name]=''; done
  done
}
