import logging

from gcm.monitoring.slurm.client import SlurmCliClient

from checks import expect


def rows_of(lines):
    header, *rows = lines
    expect({header.count("|")}, {row.count("|") for row in rows})
    return rows


client = SlurmCliClient()
jobs = client.squeue(lambda row: "site", logging.getLogger(), {"collection_unixtime": 1, "cluster": "site"})
expect([("PENDING", "Dependency", 2), ("RUNNING", "None", 2)], sorted((job.STATE, job.REASON, job.TRES_GPUS_ALLOCATED) for job in jobs))
expect({"n1", "n2", "n3", "n4"}, {node.name for node in client.sinfo_structured().nodes})
assert client.sdiag_structured().agent_queue_size >= 0
assert rows_of(client.sinfo())
assert any("gcm" in row.split("|#") for row in rows_of(client.sacct_running()))
assert any(line.startswith("normal|") for line in client.sacctmgr_qos())
assert "alice" in client.sacctmgr_user()
expect(2, len(list(client.scontrol_partition())))
