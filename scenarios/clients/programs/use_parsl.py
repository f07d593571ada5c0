import parsl
from parsl.config import Config
from parsl.executors import HighThroughputExecutor
from parsl.launchers import SrunLauncher
from parsl.providers import SlurmProvider

from checks import expect


@parsl.python_app
def square(x):
    import os
    return x * x, os.environ["SLURM_STEP_ID"]


if __name__ == "__main__":
    provider = SlurmProvider(
        partition="debug", walltime="00:05:00", max_blocks=1, nodes_per_block=2, cores_per_node=1, exclusive=False, launcher=SrunLauncher()
    )
    executor = HighThroughputExecutor(address="127.0.0.1", max_workers_per_node=1, provider=provider)
    with parsl.load(Config(executors=[executor])):
        futures = [square(x) for x in range(6)]
        expect([(x * x, "0") for x in range(6)], [future.result() for future in futures])
