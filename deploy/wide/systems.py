"""Starts the cluster of `deploy/demo up` or `deploy/peer start`, and talks to it. Its processes end with the PID namespace."""
import http.client
import json
import os
import re
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from workload import Job

DEPLOY = Path(__file__).resolve().parent.parent
SLURM_ROOT = Path(os.environ.get("MUSTER_PEER_ROOT", "/var/tmp/slurm26"))
VARIABLES = {
    "MUSTER_DEMO_CPUS": "8",
    "MUSTER_DEMO_PROFILE": os.environ.get("MUSTER_DEMO_PROFILE", "release"),
    "MUSTER_PEER_ACCOUNTING": "yes",
    "MUSTER_PEER_DATABASE": "--innodb-buffer-pool-size=512M --innodb-log-file-size=128M",
}
# The leader of `deploy/demo up`.
LEADER = "127.0.0.3"


def shell(command: str) -> str:
    return subprocess.run(["bash", "-ec", command], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def write_lines(path: Path | str, lines: list[str]) -> None:
    Path(path).write_text("".join(f"{line}\n" for line in lines))


def install(system: str, folder: Path) -> None:
    """This needs the network, which the cluster's namespace lacks."""
    command = [DEPLOY / "demo", "build"] if system == "Muster" else [DEPLOY / "peer", "run", folder, "true"]
    subprocess.run(list(map(str, command)), env=os.environ | VARIABLES | {"MUSTER_DEMO_DIR": str(folder)}, stdout=sys.stderr, check=True)


class Cluster:
    """Sets the variables that the rows use. The users exist only in this mount namespace."""

    def __init__(self, system: str, folder: Path, users: list[str]) -> None:
        self.system, self.folder, self.conf = system, folder, folder / "etc/slurm.conf"
        os.environ.update(VARIABLES, SLURM_CONF=str(self.conf), PATH=f"{folder}/bin:{os.environ['PATH']}")
        os.environ.update(REST_SOCKET=f"{folder}/rest/socket")
        # Without a second address, Slurm resolves no name.
        shell(f"ip link set lo up; ip address add 10.0.0.1/32 dev lo; mkdir -p -m 777 {folder}/rest {folder}/shared")
        self.add_users(Path("/etc/passwd"), users)
        if system == "Muster":
            self.start_muster()
        else:
            self.add_users(SLURM_ROOT / "etc/passwd", users)
            self.start_slurm()
        folder.chmod(0o755)
        os.chdir(folder / "shared")
        os.environ.update(CLUSTER=self.setting("ClusterName"), TOKEN=shell("scontrol token lifespan=36000").split("=")[1])

    def add_users(self, passwd: Path, users: list[str]) -> None:
        copy = shell(f"mktemp -p {self.folder}")
        write_lines(copy, passwd.read_text().splitlines() + [f"{name}:x:{20000 + n}:100::/tmp:/bin/sh" for n, name in enumerate(users)])
        shell(f"chmod 644 {copy}; mount --bind {copy} {passwd}")

    def start_muster(self) -> None:
        os.environ.update(MUSTER_DEMO_DIR=str(self.folder), MUSTER_DEMO_REST_SOCKET=os.environ["REST_SOCKET"])
        os.environ.update(MUSTER_DEMO_CONF="AccountingStorageType=accounting_storage/slurmdbd\nPrivateData=none")
        shell(f"{DEPLOY}/demo up >&2")
        os.environ["METRICS"] = f"https://{LEADER}:{self.setting('SlurmctldPort')}/metrics"

    def start_slurm(self) -> None:
        shell(f"{DEPLOY}/peer start {self.folder} >&2")
        os.environ["METRICS"] = f"http://127.0.0.1:{self.setting('SlurmctldPort')}/metrics"

    def setting(self, key: str) -> str:
        return str(re.findall(rf"\b{key}=([^\s,]+)", self.conf.read_text())[-1])

    def configure(self, settings: list[str], more: list[str]) -> None:
        """Each of `settings` replaces the line with its key."""
        keys = tuple(setting.split("=")[0] + "=" for setting in settings)
        write_lines(self.conf, [line for line in self.conf.read_text().splitlines() if not line.startswith(keys)] + settings + more)
        shell("scontrol reconfigure 2>changes || { cat changes >&2; false; }")
        shell('for _ in $(seq 100); do [ "$(sinfo -h -p debug -o %T)" != idle ] || exit 0; sleep 1; done; echo the nodes are not back >&2; false')

    def connect(self) -> http.client.HTTPConnection:
        if self.system == "Slurm":
            return http.client.HTTPConnection((self.folder / "run/rest.url").read_text().strip().removeprefix("http://"))
        context = ssl.create_default_context(cafile=self.folder / "etc/pki/ca_cert.pem")
        context.check_hostname = False
        return http.client.HTTPSConnection(LEADER, int(self.setting("muster_rest_port")), context=context)

    def submit(self, jobs: list[Job]) -> list[int]:
        """By REST, because a process for each job would take minutes."""
        with ThreadPoolExecutor(16) as pool:
            return [id for ids in pool.map(self.submit_in_turn, [jobs[n : n + 100] for n in range(0, len(jobs), 100)]) for id in ids]

    def submit_in_turn(self, jobs: list[Job]) -> list[int]:
        """A dependency names the job before it."""
        connection = self.connect()
        ids: list[int] = []
        for user, job in jobs:
            job = job | {"script": "#!/bin/sh\ntrue\n", "environment": ["PATH=/bin"], "current_working_directory": "/tmp", "standard_output": "/dev/null"}
            if "dependency" in job:
                job["dependency"] = f"{job['dependency']}{ids[-1]}"
            headers = {"X-SLURM-USER-TOKEN": os.environ["TOKEN"], "X-SLURM-USER-NAME": f"u{user}", "Content-Type": "application/json"}
            connection.request("POST", "/slurm/v0.0.44/job/submit", json.dumps({"job": job}), headers)
            answer = json.loads(connection.getresponse().read())
            if not answer.get("job_id"):
                sys.exit(f"{job} was refused: {answer.get('errors')}")
            ids.append(answer["job_id"])
        return ids
