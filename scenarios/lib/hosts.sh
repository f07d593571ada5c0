# Freshly installed hosts, for scenarios about `muster init` and `muster join`. Each has its own name, boot id,
# /etc/slurm, /var/lib/muster and spool. Only c1 has a slurm.conf. A script stands in for systemctl.
# shellcheck shell=bash

# install_hosts [LINE]...: as start_site plain, but starts only munged. The scenario's own shell is a user on c1.
install_hosts() {
  make_directory
  cp -a /etc "$DIR/system" && mkdir -p "$DIR/system/slurm" && mount --bind "$DIR/system" /etc || exit 1
  add_users
  write_site plain SlurmUser=carol SlurmdTimeout=30 "$@"
  ip link set lo up
  start_munged || exit 1
  make_host c1
  cp "$DIR"/etc/{slurm,plain}.conf "$DIR/hosts/c1/slurm"
  export DIR MUSTER_HOME=$DIR/hosts/c1/home SLURM_CONF=$DIR/hosts/c1/slurm/slurm.conf
  install -m 755 "$SCENARIOS/lib/systemctl" "$BIN"
}

# make_host HOST: a host that has kept nothing from an earlier boot.
make_host() {
  rm -rf "$DIR/hosts/$1"
  mkdir -p "$DIR/hosts/$1"/{slurm,spool}
  cat /proc/sys/kernel/random/uuid >"$DIR/hosts/$1/boot_id"
}

# on HOST COMMAND...: HOST is NAME, or NAME@OTHER for another machine with the same name.
on() {
  [ -d "$DIR/hosts/$1" ] || make_host "$1"
  # shellcheck disable=SC2016 # the inner shell expands them
  HOST=$1 MUSTER_HOME=$DIR/hosts/$1/home env -u SLURM_CONF unshare --mount --uts bash -ec '
    echo "${HOST%@*}" >/proc/sys/kernel/hostname
    mount --bind "$DIR/hosts/$HOST/slurm" /etc/slurm
    mount --bind "$DIR/hosts/$HOST/spool" "$DIR/spool"
    mount --bind "$DIR/hosts/$HOST/boot_id" /proc/sys/kernel/random/boot_id
    exec "$@"' bash "${@:2}"
}

# found_cluster: `muster init` on c1, and `muster join` on the other controllers. Sets FOR_CONTROLLERS and FOR_NODES.
found_cluster() {
  local name
  must init_cluster on c1
  { read -r FOR_CONTROLLERS && read -r FOR_NODES; } < <(sed -n 's/^  muster join //p' <<<"$OUT") || fail "join lines" "$OUT"
  for name in "${CONTROLLERS[@]:1}"; do
    must on "$name" muster join "$FOR_CONTROLLERS"
    expect "joined cluster plain as controller $name" "$OUT"
  done
}

# refused TEXT COMMAND...: a step that has to fail with this text.
refused() {
  run "${@:2}"
  [ "$RC" -ne 0 ] || fail "'${*:2}' to fail" "$OUT"
  expect_part "$1" "$ERR"
}

# power_off HOST: ends its daemon and the steps of its jobs.
power_off() {
  local pid
  kill -9 "$(cat "$DIR/run/$1.pid")"
  for pid in $(supervisors); do
    grep -q "hosts/$1/spool" "/proc/$pid/mountinfo" || continue
    kill -STOP "$pid" && end_descendants "$pid" && kill -9 "$pid"
  done
  until_true 60 "the end of $1" is_gone "$1" || exit 1
}

start_controller() { on "$1" systemctl start muster-controller.service; }
