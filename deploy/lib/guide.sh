# Follows a guide of docs/ on the hosts of hosts.sh. $GUIDES has its pages, and $ALL names the hosts.
# shellcheck shell=bash

STEPS=0

say() { printf '%4d s  %s\n' $SECONDS "$*"; }

# each HOSTS FUNCTION ARGS...: runs the function for all hosts at the same time, with the host as its first argument.
each() {
  local host pid pids=()
  for host in $1; do
    "$2" "$host" "${@:3}" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || exit 1; done
}

# sh_on HOST LINE: the line has to succeed. $(said HOST) is its output.
sh_on() { on "$1" bash -ec "cd /home/dist; $2" >"$HOSTS/$1/said" 2>&1 </dev/null || wrong "$1: $2: $(said "$1")"; }
said() { cat "$HOSTS/$1/said"; }

# step HOSTS LINE [TOKEN]: runs a line of the guide, or a command that its text quotes. TOKEN replaces that word.
step() {
  sed 's/  *#.*//' "${GUIDES[@]}" | grep -qxF -- "$2" || grep -qF -- "\`$2\`" "${GUIDES[@]}" ||
    wrong "no line '$2' in ${GUIDES[*]}"
  STEPS=$((STEPS + 1))
  each "$1" sh_on "${2/TOKEN/${3:-}}"
}

alice() { on login1 setpriv --reuid alice --regid alice --init-groups env -C /home/alice HOME=/home/alice "$@"; }

# What a site has before it installs Muster: names, users, and munge with one key.
prepare_host() {
  power_on "$1" || wrong "$1 does not boot"
  sh_on "$1" 'sed -i -E "/^(alice|slurm):/d" /etc/{passwd,group,shadow,gshadow}; useradd -oMu 5001 -d /home/alice -p "*" alice
    install -m 400 -o munge /home/munge.key /etc/munge; systemctl enable --now munge
    echo "APT::Get::Assume-Yes true;" >/etc/apt/apt.conf.d/yes'
}

# make_packages REVISION: .deb files of the programs in MUSTER_BIN_DIR, as /home/distREVISION on all hosts.
make_packages() {
  "$ROOT/deploy/release" --from "${MUSTER_BIN_DIR:-${CARGO_TARGET_DIR:-$ROOT/target}/debug}" --fast --formats deb \
    --revision "$1" --out "$HOSTS/home/dist$1" >/dev/null || wrong "deploy/release failed"
}

# Commands of the guide run in /home/dist, which has the packages.
start_hosts() {
  local host
  make_packages 1
  ln -s dist1 "$HOSTS/home/dist"
  install -d -o 5001 "$HOSTS/home/alice"
  head -c 128 /dev/urandom >"$HOSTS/home/munge.key"
  for host in $ALL; do add_host "$host"; done
  each "$ALL" prepare_host
}

show_logs() {
  local host
  for host in $ALL; do
    echo "== $host"
    on "$host" sh -c 'journalctl -q -n 15 -u "muster*"; tail -n 15 /var/log/muster/*.log' 2>/dev/null
  done
}
