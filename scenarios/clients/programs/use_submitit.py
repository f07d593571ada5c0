import pathlib
import time

import submitit

from checks import await_value, expect


def place():
    environment = submitit.JobEnvironment()
    return environment.global_rank, environment.num_tasks, environment.num_nodes, len(environment.hostnames)


class Training:
    def __call__(self, resumed=False):
        if not resumed:
            pathlib.Path("training").touch()
            time.sleep(1000)
        return "resumed"

    def checkpoint(self):
        return submitit.helpers.DelayedSubmission(self, resumed=True)


def state_of(job):
    job.watcher.update()
    return job.state.split()[0]


executor = submitit.AutoExecutor(folder="log/%j", cluster="slurm")
executor.update_parameters(timeout_min=8, mem_gb=0.5, tasks_per_node=2, nodes=2)
expect([(rank, 4, 2, 2) for rank in range(4)], sorted(executor.submit(place).results()))

executor.update_parameters(nodes=1, tasks_per_node=1, slurm_array_parallelism=2)
expect([2, 4, 8], [job.result() for job in executor.map_array(pow, [2, 2, 2], [1, 2, 3])])

job = executor.submit(Training())
await_value(True, pathlib.Path("training").exists)
# This sends the signal of the time limit, and the job requeues itself.
job._interrupt(timeout=True)
expect("resumed", job.result())

job = executor.submit(time.sleep, 1000)
job.cancel()
await_value("CANCELLED", lambda: state_of(job))
