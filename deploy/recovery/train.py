"""One rank: a step of one second, then an exchange with rank 0, which writes a checkpoint every ten steps.

Its argument is the time after which an exchange fails, in seconds."""
import os
import socket
import sys
import time
from pathlib import Path

PATIENCE_S = float(sys.argv[1])
RANK = int(os.environ["SLURM_PROCID"])
NODE = os.environ["SLURMD_NODENAME"]
RUN = os.environ.get("SLURM_RESTART_COUNT", "0") + "." + os.environ["SLURM_STEP_ID"]


def has(fault: str) -> bool:
    return Path(f"../faults/{NODE}.{fault}").exists()


def has_once(fault: str) -> bool:
    found = has(fault)
    if found:
        os.remove(f"../faults/{NODE}.{fault}")
    return found


def write(name: str, text: str) -> None:
    Path(f"{name}.{RANK}").write_text(text)
    os.rename(f"{name}.{RANK}", name)


def meet_faults() -> None:
    if has("broken"):
        sys.exit(f"rank {RANK}: device error")
    if has_once("die"):
        os.kill(os.getpid(), 9)
    if has_once("hang"):
        time.sleep(1e6)


def connect() -> list[socket.socket]:
    master = Path(f"master.{RUN}")
    if RANK == 0:
        server = socket.create_server(("", 0))
        write(master.name, f"{NODE} {server.getsockname()[1]}")
        return [server.accept()[0] for _ in range(3)]
    while not master.exists():
        time.sleep(0.1)
    host, port = master.read_text().split()
    return [socket.create_connection((host, int(port)))]


def receive(peer: socket.socket) -> None:
    peer.settimeout(1)
    began = time.time()
    while time.time() - began < PATIENCE_S:
        write(f"alive.{NODE}.{RUN}", "")
        try:
            if peer.recv(1):
                return
            sys.exit(f"rank {RANK}: a peer has closed its connection")
        except TimeoutError:
            continue
        except OSError as error:
            sys.exit(f"rank {RANK}: {error}")
    sys.exit(f"rank {RANK}: the exchange timed out")


def record(step: int) -> None:
    with open("progress", "a") as file:
        print(time.time(), RUN, step, os.environ["SLURM_STEP_NODELIST"], file=file)
    if step % 10 == 0:
        write("checkpoint", str(step))
    if "MUSTER_PROGRESS_FILE" in os.environ:
        Path(os.environ["MUSTER_PROGRESS_FILE"]).touch()


def main() -> None:
    meet_faults()
    peers = connect()
    step = int(Path("checkpoint").read_text()) if Path("checkpoint").exists() else 0
    while True:
        meet_faults()
        if RANK != 0:
            peers[0].send(b".")
        for peer in peers:
            receive(peer)
        if RANK == 0:
            for peer in peers:
                peer.send(b".")
            record(step)
        time.sleep(3 if has("slow") else 1)
        step += 1


main()
