# What a row needs beside its thing: the other files of TLS, a container, a display, old records. None of it is broken.
# shellcheck shell=bash source-path=SCRIPTDIR/..
. "$SCENARIOS/lib/containers.sh"

PKI=/run/scenario/etc/pki

# It runs before the configuration of the row is written, and may add to it.
make_surroundings() {
  RUNC="runc --rootless=true --root=$WORK/runc"
  case $KIND:$USE in
    pki:*) make_pki && add_other_tls_files ;;
    plugins:*) need cc ;;
    *:purge) give_clocks ;;
    *:container) need_containers && make_bundle bob && add_other_oci_commands ;;
    *:x11) make_display ;;
    *:shutdown) omit_pidfile_option ;;
  esac
}

# It runs when the cluster is up, before the first job.
prepare_cluster() {
  case $KIND:$USE:$USED_BY in
    *:purge:*) make_old_archive ;;
    plugins:*:node) use_login_host ;;
  esac
}

make_pki() {
  muster pki init --dir "$PKI" &&
    muster pki issue all --dir "$PKI" &&
    muster pki issue client root,alice --dir "$PKI"
} >"$DIR/log/pki.out" 2>&1

# The row has one line, which is TLSParameters.
add_other_tls_files() {
  local word
  for word in ca_cert_file=ca_cert.pem \
    ctld_cert_file=replica/%n_cert.pem ctld_cert_key_file=replica/%n_cert_key.pem \
    slurmd_cert_file=node/%n_cert.pem slurmd_cert_key_file=node/%n_cert_key.pem \
    muster_client_cert_file=client/%n_cert.pem muster_client_cert_key_file=client/%n_cert_key.pem; do
    [[ $CONFIGURATION == *"${word%=*}="* ]] || CONFIGURATION+=",${word/=/=$PKI/}"
  done
  CONFIGURATION+='; TLSType=tls/s2n'
}

add_other_oci_commands() {
  local id=%n.%j.%s.%t command commands
  commands=("RunTimeKill=kill -a $id" "RunTimeDelete=delete --force $id")
  if [[ $CONFIGURATION != *RunTimeRun=* ]]; then
    commands+=("RunTimeCreate=create $id -b %b" "RunTimeQuery=state $id" "RunTimeStart=start $id")
  fi
  for command in "${commands[@]}"; do
    [[ $CONFIGURATION == *"${command%%=*}="* ]] || CONFIGURATION+="; oci.conf: ${command%%=*}=\"$RUNC ${command#*=}\""
  done
}

# The thing is the home of bob. No client connects, so the display needs no server.
make_display() {
  local users
  need xauth
  # The file is mounted, so it has to be changed in place.
  users=$(sed "/^bob:/s|:$WORK:|:$THING:|" /etc/passwd)
  echo "$users" >/etc/passwd
  as bob xauth -f "$WORK/cookies" add :7 . 00112233445566778899aabbccddeeff 2>/dev/null
}

# The option would take the place of SlurmctldPidFile.
omit_pidfile_option() {
  # shellcheck disable=SC2317 # start_site calls it
  start_controller() { start "$1" "$BIN/muster-controller" -D -f "$DIR/etc/slurm.conf" --name "$1"; }
}

# Leaves an archive in the folder `old`, with a job that ended three days ago.
make_old_archive() {
  submit bob -H
  cancel "$JOB"
  await 30 '' squeue -h -t all
  kill_daemons "${CONTROLLERS[@]}"
  shift_clocks +3d "${CONTROLLERS[@]}"
  start_again "${CONTROLLERS[@]}"
  mkdir old
  await 30 '*Purged [1-9]*' sacctmgr -i archive dump Jobs Directory="$WORK/old" PurgeJobAfter=2days
}

# Commands read the plugstack.conf beside their slurm.conf. This one has none, so only the nodes load the plug-in.
use_login_host() {
  mkdir "$DIR/login"
  cp "$DIR"/etc/{slurm,plain}.conf "$DIR/login"
  export SLURM_CONF=$DIR/login/slurm.conf
}
