# Logins through libpam, with the lines of docs/operating/confinement.md.
# shellcheck shell=bash

# install_pam OPTION...: the service "login" asks `muster-noded pam`.
install_pam() {
  need pamtester
  mkdir -p "$DIR/etc/pam.d"
  mountpoint -q /etc/pam.d || mount --bind "$DIR/etc/pam.d" /etc/pam.d
  local line="required pam_exec.so quiet stdout $BIN/muster-noded pam -f $SLURM_CONF $*"
  printf '%s\n' "account $line" "session $line" "session optional pam_exec.so type=open_session $WORK/shell" \
    >/etc/pam.d/login
  printf '%s\n' '#!/bin/bash' >"$WORK/shell"
  chmod +x "$WORK/shell"
}

# log_in USER SCRIPT [SSH_CONNECTION]: the process that has opened the session runs the script, as sshd starts a shell.
log_in() {
  printf '%s\n' '#!/bin/bash' "cd $WORK; PATH=$PATH" "$2" >"$WORK/shell"
  pamtester -E "SSH_CONNECTION=${3:-}" login "$1" acct_mgmt open_session close_session
}

# has_ended PID
has_ended() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; }
