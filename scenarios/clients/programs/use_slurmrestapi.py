import os

import slurmrestapi

from checks import await_value, expect

keys = {"user": "alice", "token": os.environ["TOKEN"]}
client = slurmrestapi.ApiClient(slurmrestapi.Configuration(host=os.environ["SLURMRESTD_URL"], api_key=keys))
JOB = {
    "script": "#!/bin/bash\nsrun true\nsleep 1000",
    "name": "typed",
    "tasks": 2,
    "tres_per_node": "gres/gpu:1",
    "environment": ["PATH=/usr/bin:/bin"],
    "current_working_directory": os.getcwd(),
    "time_limit": {"set": True, "number": 5},
}


def slurm(operation, *arguments):
    return getattr(slurmrestapi.SlurmApi(client), f"slurm_v{version}_{operation}")(*arguments)


def slurmdb(operation, *arguments, **filters):
    return getattr(slurmrestapi.SlurmdbApi(client), f"slurmdb_v{version}_{operation}")(*arguments, **filters)


def model(name):
    return getattr(slurmrestapi, f"V{version}{name}")


for version in ("0042", "0043", "0044"):
    assert slurm("get_ping").pings[0].responding
    job_id = slurm("post_job_submit", model("JobSubmitReq").from_dict({"job": JOB})).job_id
    await_value(["RUNNING"], lambda: slurm("get_job", str(job_id)).jobs[0].job_state)
    job = next(job for job in slurm("get_jobs").jobs if job.job_id == job_id)
    expect(("typed", 2, 5, 1), (job.name, job.cpus.number, job.time_limit.number, job.job_resources.nodes.count))
    await_value(2, lambda: sum(node.alloc_cpus for node in slurm("get_nodes").nodes))
    expect(["debug", "short"], [partition.name for partition in slurm("get_partitions").partitions])
    assert slurm("get_diag").statistics.jobs_submitted > 0
    expect(2, len(slurm("get_licenses").licenses))
    expect([], slurm("get_reservations").reservations)

    slurm("post_job", str(job_id), model("JobDescMsg")(comment="changed"))
    expect("changed", slurm("get_job", str(job_id)).jobs[0].comment)
    slurm("delete_job", str(job_id))
    await_value([["CANCELLED"]], lambda: [run.state.current for run in slurmdb("get_job", str(job_id)).jobs])
    await_value(["CANCELLED"], lambda: slurm("get_job", str(job_id)).jobs[0].job_state)

    assert job_id in [run.job_id for run in slurmdb("get_jobs", users="alice").jobs]
    assert "normal" in [qos.name for qos in slurmdb("get_qos").qos]
    assert "test" in [account.name for account in slurmdb("get_accounts").accounts]
    assert "alice" in [user.name for user in slurmdb("get_users").users]
    assert slurmdb("get_associations", user="alice").associations
    try:
        slurm("get_job", "999999")
        raise AssertionError("expected 404, got a job")
    except slurmrestapi.ApiException as error:
        expect(404, error.status)
