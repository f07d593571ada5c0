#!/bin/bash
# While NFS is away, the daemon restarts and runs a job that needs no home. A job that waits for NFS continues later.
. "$(dirname "$0")/lib/test.sh"
configure

start_ticker n1
hang_nfs
await_blocked n1
must_on n1 'systemctl restart muster-noded'
expect n1 "$(as alice srun -Q -w n1 -D /tmp hostname 2>&1)"
wake_nfs
finish_ticker 1 n1
