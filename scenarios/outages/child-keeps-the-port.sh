#!/bin/bash
# A daemon that is killed while it starts a program leaves its port and its lock to that child for a moment.
# The next daemon waits for them.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need python3
start_site plain

# hold PORT LOCK NAME: keeps the port and the lock until just after the daemon NAME was started again.
hold() {
  kill_daemons "$3"
  eventually 15 flock -n "$2" true
  python3 -c 'import fcntl, os, socket, sys, time
port, lock, name = sys.argv[1:]
with open(lock) as file:
    fcntl.flock(file, fcntl.LOCK_EX)
    with socket.create_server(("127.0.0.1", int(port))):
        os.mkdir(name)
        while os.path.exists(name):
            time.sleep(0.02)
        time.sleep(0.3)
    time.sleep(0.3)' "$@" &
  eventually 30 rmdir "$3" || wrong "the port of $3 cannot be taken"
}

hold 6817 "$DIR/state/plain/c1/lock" c1
start_controller c1
await 30 '*is UP*' scontrol ping
hold 7001 "$DIR/spool/n1/lock" n1
start_node n1
expect n1 "$(timeout 100 srun -Q -w n1 printenv SLURMD_NODENAME)"
