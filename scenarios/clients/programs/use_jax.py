from jax._src.clusters.slurm_cluster import SlurmCluster

assert SlurmCluster.is_env_present()
rank = f"{SlurmCluster.get_process_id()}/{SlurmCluster.get_process_count()}"
print(rank, SlurmCluster.get_local_process_id(), SlurmCluster.get_coordinator_address(5, None))
