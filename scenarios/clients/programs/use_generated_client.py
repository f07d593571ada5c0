import importlib
import os

from generated import AuthenticatedClient, models

from checks import await_value, expect

client = AuthenticatedClient(base_url=os.environ["SLURMRESTD_URL"], token=os.environ["TOKEN"])


def call(tag, operation, *arguments, **members):
    module = importlib.import_module(f"generated.api.{tag}.{tag}_v0045_{operation}")
    return module.sync(*arguments, client=client, **members)


def stored_states():
    return [run.state.current for run in call("slurmdb", "get_job", job_id).jobs]


assert call("slurm", "get_ping").pings[0].responding
description = models.V0045JobDescMsg(
    script="#!/bin/bash\nsleep 1000",
    name="generated",
    cpus_per_task=2,
    environment=["PATH=/usr/bin:/bin"],
    current_working_directory=os.getcwd(),
    time_limit=models.V0045Uint32NoValStruct(set_=True, number=5),
)
job_id = str(call("slurm", "post_job_submit", body=models.V0045JobSubmitReq(job=description)).job_id)
await_value([["RUNNING"]], stored_states)
job = call("slurm", "get_job", job_id).jobs[0]
expect(("generated", ["RUNNING"], 2, 5), (job.name, job.job_state, job.cpus.number, job.time_limit.number))
await_value(2, lambda: sum(node.alloc_cpus for node in call("slurm", "get_nodes").nodes))
expect(["debug", "short"], [partition.name for partition in call("slurm", "get_partitions").partitions])
expect(2, len(call("slurm", "get_licenses").licenses))
assert "normal" in [qos.name for qos in call("slurmdb", "get_qos").qos]
assert "alice" in [user.name for user in call("slurmdb", "get_users").users]
expect([], call("slurm", "delete_job", job_id).errors)
await_value([["CANCELLED"]], stored_states)
