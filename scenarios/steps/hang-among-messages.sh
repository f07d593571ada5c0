#!/bin/bash
# Messages among a job's own processes do not hide a hang. A quiet checkpoint beside them does keep the job, wherever it goes.
# docs/using/training.md: Progress
# It takes a minute.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
need /usr/bin/python3
write_site_files() { echo 'MaxFences=20' >"$DIR/etc/fence.conf"; }
start_site plain SlurmdTimeout=30

cat >launcher <<'PYTHON'
#!/usr/bin/python3
"""launcher CHANNEL [WORK]: keeps exchanging messages, and does WORK each second."""
import os, socket, sys, threading, time
channel, work = (sys.argv[1:] + [""])[:2]
def answer(link):
    while link.recv(100): os.write(link.fileno(), b"state")
if channel == "tcp":
    port = 20000 + int(os.environ["SLURM_JOB_ID"])
    if os.environ.get("SLURM_PROCID", "0") == "0":
        server = socket.create_server(("127.0.0.1", port))
        def accept():
            while True: threading.Thread(target=answer, args=server.accept()[:1], daemon=True).start()
        threading.Thread(target=accept, daemon=True).start()
    time.sleep(1)
    link = socket.create_connection(("127.0.0.1", port))
    def exchange(): os.write(link.fileno(), b"ask"); link.recv(100)
else:
    out, into = os.pipe()
    def exchange(): os.write(into, b"state"); os.read(out, 5)
store = socket.create_connection(("127.0.0.1", 19999)) if work in ("send", "write") else None
print("step 1", flush=True)
while not os.path.exists("enough"):
    for _ in range(10): exchange(); time.sleep(0.1)
    if work == "file": open("checkpoint", "wb").write(bytes(2000))
    if work == "convert": open("checkpoint", "wb").write(open("/usr/bin/python3", "rb").read(100000)[:20000])
    if work == "send": store.sendall(bytes(100))
    if work == "write": os.write(store.fileno(), bytes(100))
    if work == "print": print("step", flush=True)
PYTHON
chmod 755 launcher
start store setpriv --reuid alice /usr/bin/python3 -c 'import socket, time; server = socket.create_server(("127.0.0.1", 19999)); time.sleep(600)'
watched() { as alice sbatch --parsable --hang-timeout=0:08 --wrap "$@"; }

hung=("$(watched 'srun ./launcher tcp' -N2)" "$(watched './launcher pipe 2>&1 | tee log')" "$(watched './launcher tcp & wait')")
healthy=("$(watched './launcher pipe print | grep Warning; true')" "$(watched 'log=$(./launcher pipe print)')")
for work in send write convert file; do healthy+=("$(watched "srun ./launcher tcp $work")"); done

for job in "${hung[@]}"; do await_state "$job" FAILED 60; done
await 30 '*--hang-timeout has left it alone, because one of its processes still writes*' as alice muster why "${healthy[-1]}"
sleep 10
touch enough
for job in "${healthy[@]}"; do await_state "$job" COMPLETED; done
