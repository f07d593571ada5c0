import os
import pathlib
import traceback

from pyslurmutils.client import SlurmScriptRestClient
from pyslurmutils.concurrent.futures import SlurmRestExecutor

from checks import expect

site = {"url": os.environ["SLURMRESTD_URL"], "user_name": "alice", "token": os.environ["TOKEN"], "log_directory": os.getcwd()}
for version in ("v0.0.42", "v0.0.45"):
    client = SlurmScriptRestClient(**site, api_version=version)
    assert client.server_has_api()[0]

    job = client.submit_script('echo "got $V"', parameters={"name": "one", "time_limit": 5, "environment": {"V": "a b"}})
    expect("COMPLETED", client.wait_finished(job, timeout=60))
    assert "got a b" in pathlib.Path(f"one.{job}.outerr").read_text()
    expect("FAILED", client.wait_finished(client.submit_script("exit 4"), timeout=60))

    job = client.submit_script("sleep 1000")
    client.wait_states(job, ("RUNNING",), timeout=60)
    assert job in [properties.job_id for properties in client.get_all_job_properties()]
    client.cancel_job(job)
    expect("CANCELLED", client.wait_finished(job, timeout=60))

    try:
        answer = client.submit_script("true", parameters={"partition": "nosuch"})
    except Exception:
        answer = traceback.format_exc()
    assert "Invalid partition name" in str(answer), answer

with SlurmRestExecutor(**site, data_directory=os.getcwd(), max_workers=2) as pool:
    futures = [pool.submit(pow, 2, exponent) for exponent in (3, 4)]
    expect([8, 16], [future.result(timeout=120) for future in futures])
