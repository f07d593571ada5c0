import pathlib
from datetime import timedelta

from psij import Job, JobAttributes, JobExecutor, JobSpec, JobState, ResourceSpecV1

from checks import await_value, expect

TIMEOUT = timedelta(seconds=120)
executor = JobExecutor.get_instance("slurm")


def submit(line, **members):
    attributes = JobAttributes(duration=timedelta(minutes=5))
    job = Job(JobSpec(executable="/bin/sh", arguments=["-c", line], attributes=attributes, **members))
    executor.submit(job)
    return job


output = pathlib.Path("out").absolute()
resources = ResourceSpecV1(node_count=1, processes_per_node=2, cpu_cores_per_process=1)
completing = submit("echo $V", environment={"V": "a b"}, stdout_path=output, resources=resources, launcher="srun")
failing = submit("exit 4")
sleeping = submit("sleep 1000")

expect(JobState.COMPLETED, completing.wait(TIMEOUT).state)
await_value("a b\na b\n", output.read_text)
status = failing.wait(TIMEOUT)
expect((JobState.FAILED, 4), (status.state, status.exit_code))
expect(JobState.ACTIVE, sleeping.wait(TIMEOUT, target_states=[JobState.ACTIVE]).state)
assert sleeping.native_id in executor.list()
sleeping.cancel()
expect(JobState.CANCELED, sleeping.wait(TIMEOUT).state)
