# The cluster of one scenario: three controllers, the nodes of its configuration, and three users.
# shellcheck shell=bash

USERS=(alice bob carol)
BUILT=$(realpath -m "${MUSTER_BIN_DIR:-${CARGO_TARGET_DIR:-$SCENARIOS/../target}/debug}")
SCENARIO_FOLDER=$(basename "$(dirname "$(realpath "$0")")")
read -ra CONTROLLERS <<<"${SCENARIO_CONTROLLERS:-c1 c2 c3}"

# set_local_time HOUR MINUTE SECOND: chooses the time zone in which it is this time now. So an hour or a day ends during
# a scenario only if the scenario wants that. Call it before start_site.
set_local_time() {
  local west=$((EPOCHSECONDS % 86400 - ($1 * 3600 + $2 * 60 + $3))) sign=+
  if [ $west -lt 0 ]; then sign=- west=$((-west)); fi
  printf -v TZ 'LOCAL%s%d:%02d:%02d' $sign $((west / 3600)) $((west / 60 % 60)) $((west % 60))
  export TZ
}

# start_site NAME [LINE]...: starts a cluster with sites/NAME.conf. Each LINE replaces the one with the same key.
start_site() {
  local name
  make_directory
  add_users
  write_site "$@"
  grep -qs '^TLSType=' "$SLURM_CONF" "$DIR/etc/$1.conf" || echo TLSType=tls/none >>"$SLURM_CONF"
  if declare -F write_site_files >/dev/null; then write_site_files; fi
  if uses_tls; then make_certificates || exit 1; fi
  ip link set lo up
  start_munged || exit 1
  copy_empty_rows "$1"
  for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done
  init_cluster >"$DIR/log/init.out" 2>&1 || fail "a cluster" "$(cat "$DIR"/log/{init,c1}.out)"
  for name in $(sinfo -ahN -o %N | sort -u); do
    mkdir -m 1777 "$DIR/tmp/$name"
    start_node "$name"
  done
  until_true 60 "the nodes" are_all_idle || exit 1
  until_true 60 "the controllers" do_all_vote || exit 1
  until_true 60 "the first round of usage" has_counted_usage || exit 1
}

# The scenarios of commands and steps take the path of users at a site. SCENARIO_TLS=no is for one whose daemons have no
# certificates, or whose client has no TLS. SCENARIO_TLS=yes is for a script in another folder.
uses_tls() {
  case ${SCENARIO_TLS:-} in
    '') [[ $SCENARIO_FOLDER =~ ^(steps|policy|reports)$ ]] ;;
    *) [ "$SCENARIO_TLS" = yes ] ;;
  esac
}

# Everything is in memory, and readable for the users wherever the programs were built.
make_directory() {
  local name
  DIR=/run/scenario BIN=/run/scenario/bin
  mount -t tmpfs -o mode=755 scenario /run || exit 1
  # Commands remember a controller there.
  mount -t tmpfs scenario /dev/shm || exit 1
  # Scenarios and their jobs work in WORK. The programs of the site write into RECORDS.
  WORK=$DIR/work RECORDS=$DIR/records
  mkdir -p "$DIR"/{bin,dev,etc,log,run,spool,state,tmp}
  mkdir -m 1777 "$WORK" "$RECORDS"
  # The GPUs have the numbers of /dev/full and /dev/random, so that they can be opened.
  mknod -m 666 "$DIR/dev/gpu0" c 1 7
  mknod -m 666 "$DIR/dev/gpu1" c 1 8
  for name in muster muster-controller muster-noded; do
    [ -x "$BUILT/$name" ] || fail "$BUILT/$name" "no such program: run cargo build --workspace --bins"
    touch "$BIN/$name"
    mount --bind "$BUILT/$name" "$BIN/$name"
  done
  link_commands
  if [ -n "${SCENARIO_LOGS:-}" ]; then mount --bind "$SCENARIO_LOGS" "$DIR/log"; fi
  export PATH=$BIN:$PATH SLURM_CONF=$DIR/etc/slurm.conf TMPDIR=$DIR/work
  cd "$DIR/work" || exit 1
}

# copy_empty_rows SITE: from the folder SCENARIO_ROWS, which empty-rows.sh has filled.
copy_empty_rows() {
  [ -n "${SCENARIO_ROWS:-}" ] || return 0
  local name cluster
  cluster=$(sed -n 's/^ClusterName=//p' "$DIR/etc/$1.conf")
  # The other sites include this one.
  : "${cluster:=$(sed -n 's/^ClusterName=//p' "$DIR/etc/policy.conf")}"
  for name in "${CONTROLLERS[@]}"; do
    mkdir -p "$DIR/state/$cluster" && mkdir -m 700 "$DIR/state/$cluster/$name"
    cp -r "$SCENARIO_ROWS/rows-1" "$DIR/state/$cluster/$name"
    # The controller would fill 64 MiB of memory for it.
    : >"$DIR/state/$cluster/$name/reserve"
  done
}

add_users() {
  local name id=1000
  grep -E '^(root|nobody):' /etc/passwd >"$DIR/etc/passwd"
  grep -E '^(root|tty|nogroup):' /etc/group >"$DIR/etc/group"
  for name in "${USERS[@]}"; do
    id=$((id + 1))
    echo "$name:x:$id:$id::$DIR/work:/bin/bash" >>"$DIR/etc/passwd"
    echo "$name:x:$id:" >>"$DIR/etc/group"
  done
  mount --bind "$DIR/etc/passwd" /etc/passwd
  mount --bind "$DIR/etc/group" /etc/group
}

write_site() {
  local line
  cp -r "$SCENARIOS"/sites/. "$DIR/etc"
  if [ -e "$DIR/etc/$1.gres.conf" ]; then mv "$DIR/etc/$1.gres.conf" "$DIR/etc/gres.conf"; fi
  cat >"$SLURM_CONF" <<CONF
$(for line in "${CONTROLLERS[@]}"; do echo "SlurmctldHost=$line(127.0.0.${line#c})"; done)
SlurmUser=root
AuthInfo=socket=$DIR/run/munge.sock
StateSaveLocation=$DIR/state
SlurmdSpoolDir=$DIR/spool/%n
SlurmdPidFile=$DIR/run/%n.self.pid
SlurmdParameters=config_overrides
$(grep -qs ^ScronParameters= "$DIR/etc/$1.conf" || echo ScronParameters=enable)
Include $1.conf
CONF
  if uses_tls; then CLIENTS_USE=tls tls_lines >>"$SLURM_CONF"; fi
  for line in "${@:2}"; do
    [[ $line == NodeName=* || $line == PartitionName=* ]] || sed -i "/^${line%%=*}=/d" "$DIR"/etc/*.conf
    echo "$line" >>"$SLURM_CONF"
  done
}

restart_node() {
  kill "$(cat "$DIR/run/$1.pid")"
  until_true 60 "the end of $1" is_gone "$1" || exit 1
  start_node "$1"
}

are_all_idle() { [ "$(sinfo -ahN -o %T | sort -u)" = idle ]; }
do_all_vote() { [ "$(muster status | grep -cE 'leader|follower')" -eq ${#CONTROLLERS[@]} ]; }
# The leader's first round tells the cluster its time zone, and begins the periods of decay and of reports. Before it, no
# user has a NormUsage.
has_counted_usage() {
  case $(conf AccountingStorageType) in
    '') return 1 ;;
    */slurmdbd) [[ $(sshare -nPU -o normusage) == *[0-9]* ]] ;;
  esac
}
find_leader() {
  LEADER=$(leader)
  [ -n "$LEADER" ]
}
# A killed process stays a zombie until the scenario's shell reaps it. Its files are closed when one thread is left.
is_gone() {
  local status
  status=$(cat "/proc/$(cat "$DIR/run/$1.pid")/status") || return 0
  [[ $status == *zombie* && $status == *$'Threads:\t1\n'* ]]
}

# Kills the leader with SIGKILL, and starts it again. The next command meets the election.
kill_leader() {
  until_true 60 "a leader" find_leader || exit 1
  kill -9 "$(cat "$DIR/run/$LEADER.pid")"
  until_true 60 "the end of $LEADER" is_gone "$LEADER" || exit 1
  # A scenario may be in the middle of an edit, which this start must not put in force.
  rm -f "$DIR"/state/*/"$LEADER"/own-files
  start_controller "$LEADER"
  delay_return "$LEADER"
  echo "$LEADER" >>"$DIR/log/kills"
}

# delay_return NAME: with --late-return, the daemon that was just started takes longer, as it can on a busy machine.
delay_return() {
  [ -n "${SCENARIO_RETURN_S:-}" ] || return 0
  local pid
  pid=$(cat "$DIR/run/$1.pid")
  kill -STOP "$pid"
  # The second subshell keeps a `wait` of the scenario from waiting for it.
  ( (sleep "$SCENARIO_RETURN_S" && kill -CONT "$pid") >/dev/null 2>&1 &)
}

# Called after each step that the cluster has accepted. A scenario without daemons has no leader to kill.
end_step() {
  compgen -G "$DIR/run/*.pid" >/dev/null || return 0
  case ${SCENARIO_KILL_LEADER:-} in
    '') ;;
    once) [ -n "${IS_SETUP:-}" ] || [ -e "$DIR/log/kills" ] || kill_leader ;;
    *) kill_leader ;;
  esac
}

# as USER COMMAND...
as() { HOME=$DIR/work USER=$1 LOGNAME=$1 setpriv --reuid "$1" --regid "$1" --init-groups "${@:2}"; }

# conf KEY: its value in `scontrol show config`.
conf() { scontrol show config | sed -n "s/^$1 *= //p" | head -1; }
