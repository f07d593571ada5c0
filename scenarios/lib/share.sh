# A shared file system whose server can be away or slow. A scenario sources this file after scenario.sh.
# shellcheck shell=bash

# Hosts use SHARE. The same files are in SHARE_SERVER, which never hangs.
SHARE=/run/scenario/share SHARE_SERVER=/run/scenario/share-server

# Call it from write_site_files, or after start_site.
mount_share() {
  need bindfs
  mkdir -p "$SHARE"
  # Daemons refuse programs and secrets in a folder that users may change.
  mount --mkdir -t tmpfs -o mode=755,size=16m share "$SHARE_SERVER"
  start share bindfs -f -o entry_timeout=0,attr_timeout=0,negative_timeout=0 "$SHARE_SERVER" "$SHARE"
  until_true 30 "the share" mountpoint -q "$SHARE" || exit 1
}

# Every call waits, as with a hard mount of NFS whose server is away.
hang_share() { kill -STOP "$(cat "$DIR/run/share.pid")"; }

# slow_share SECONDS: the server answers for a moment after each such pause.
slow_share() {
  while true; do
    hang_share
    sleep "$1"
    kill -CONT "$(cat "$DIR/run/share.pid")"
    sleep 0.2
  done >/dev/null 2>&1 &
  SHARE_BRAKE=$!
}

# Ends hang_share and slow_share.
wake_share() {
  if [ -n "${SHARE_BRAKE:-}" ]; then
    kill "$SHARE_BRAKE"
    wait "$SHARE_BRAKE"
    SHARE_BRAKE=
  fi
  kill -CONT "$(cat "$DIR/run/share.pid")"
}

# put_program PATH [COMMANDS]
put_program() { printf '#!/bin/sh\n%s\n' "${2:-exit 0}" >"$1" && chmod 755 "$1"; }
