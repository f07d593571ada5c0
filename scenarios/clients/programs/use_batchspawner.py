import asyncio
import os
import pathlib
import signal
import time
import types

from batchspawner import SlurmSpawner
from batchspawner.batchspawner import JobStatus

from checks import await_value, expect


class Spawner(SlurmSpawner):
    def get_env(self):
        return {"PATH": os.environ["PATH"], "SLURM_CONF": os.environ["SLURM_CONF"], "JUPYTERHUB_API_TOKEN": "secret"}

    def cmd_formatted_for_batch(self):
        return "sh -c 'echo $JUPYTERHUB_API_TOKEN >seen; exec sleep 1000'"


def status():
    return asyncio.run(spawner.query_job_status())


def signal_two_controllers(number):
    for pid in os.environ["CONTROLLER_PIDS"].split():
        os.kill(int(pid), number)


spawner = Spawner(
    user=types.SimpleNamespace(name="alice"),
    exec_prefix="setpriv --reuid {username} --regid {username} --init-groups",
    req_homedir=os.getcwd(),
    req_runtime="0:05:00",
    req_memory="200M",
    req_nprocs="2",
    req_gres="gpu:1",
)
assert asyncio.run(spawner.submit_batch_script()).isdigit()
await_value(JobStatus.RUNNING, status)
expect("n1", spawner.state_gethost())
seen = pathlib.Path("seen")
await_value("secret\n", lambda: seen.exists() and seen.read_text())

# The hub forgets a running job unless squeue fails with Slurm's words.
signal_two_controllers(signal.SIGSTOP)
time.sleep(3)
expect(JobStatus.UNKNOWN, status())
signal_two_controllers(signal.SIGCONT)

await_value(JobStatus.RUNNING, status)
asyncio.run(spawner.cancel_batch_job())
await_value(JobStatus.NOTFOUND, status)
