import os

from dask.distributed import Client
from dask_jobqueue import SLURMCluster

from checks import await_value, expect, output_of

if __name__ == "__main__":
    cluster = SLURMCluster(cores=1, memory="500MB", walltime="00:05:00", log_directory=os.getcwd(), interface="lo")
    cluster.scale(jobs=2)
    client = Client(cluster)
    client.wait_for_workers(2, timeout=180)
    expect([x * x for x in range(50)], client.gather(client.map(lambda x: x * x, range(50))))
    expect({"1", "2"}, set(client.run(lambda: os.environ["SLURM_JOB_ID"]).values()))
    client.close()
    cluster.close()
    await_value("", lambda: output_of("squeue -h"))
