import os
import pathlib

import drmaa
from drmaa import JobControlAction, JobState

from checks import await_value, expect, output_of


def template(line, **attributes):
    job = session.createJobTemplate()
    job.remoteCommand = "/bin/sh"
    job.args = ["-c", line]
    job.workingDirectory = os.getcwd()
    for name, value in attributes.items():
        setattr(job, name, value)
    return job


with drmaa.Session() as session:
    job = session.runJob(template(
        "echo $X $SLURM_CPUS_ON_NODE; exit 3",
        outputPath=f":{os.getcwd()}/out",
        jobEnvironment={"X": "y"},
        nativeSpecification="--ntasks=2 --nodes=1 --mem=200 --time=00:05:00",
    ))
    result = session.wait(job, 100)
    expect((job, True, 3), (result.jobId, result.hasExited, result.exitStatus))
    expect("y 2\n", pathlib.Path("out").read_text())
    expect("200M", output_of(f"squeue -h -t all -j {job} -o %m"))

    job = session.runJob(template("sleep 1000", jobSubmissionState=drmaa.JobSubmissionState.HOLD_STATE))
    assert session.jobStatus(job) in (JobState.USER_ON_HOLD, JobState.SYSTEM_ON_HOLD)
    session.control(job, JobControlAction.RELEASE)
    await_value(JobState.RUNNING, lambda: session.jobStatus(job))
    session.control(job, JobControlAction.TERMINATE)
    await_value(JobState.FAILED, lambda: session.jobStatus(job))

    jobs = [session.runJob(template(f"exit {code}")) for code in (0, 1)]
    session.synchronize(jobs, 100, False)
    expect([0, 1], [session.wait(job, 10).exitStatus for job in jobs])
    expect(3, len(session.runBulkJobs(template("true"), 1, 3, 1)))

    try:
        session.runJob(template("true", nativeSpecification="--partition=nosuch"))
        raise AssertionError("expected a refusal, got a job")
    except drmaa.errors.DrmaaException:
        pass

    job = session.runJob(template("sleep 1000"))
    await_value(JobState.RUNNING, lambda: session.jobStatus(job))

# After its restart, Galaxy finds its jobs in a new session.
with drmaa.Session() as session:
    expect(JobState.RUNNING, session.jobStatus(job))
