import os
import shutil
import time

from waldur_site_agent_slurm.client import SlurmClient

from checks import await_value, expect, output_of

client = SlurmClient({"cpu": {}, "mem": {}, "gres/gpu": {}}, os.path.dirname(shutil.which("sacctmgr")), "plain")
assert client.validate_slurm_binary()
expect(["plain"], client.list_clusters())
assert "gres/gpu" in client.list_tres()

client.create_resource("customer", "An Org, Ltd.", "org")
client.create_resource("other", "other", "org")
client.create_resource("project", 'The "Big" Project', "org", "customer")
expect("the big project", client.get_resource("project").description)
expect("customer", client.get_account_parent("project"))
client.set_account_parent("project", "other")
expect("other", client.get_account_parent("project"))

client.create_association("alice", "project", "test")
client.create_association_with_partitions("bob", "project", ["short", "debug"], "test")
expect(["alice", "bob", "bob"], sorted(client.list_resource_users("project")))
expect("alice", client.get_association("alice", "project").user)

limits = {"cpu": 6000, "mem": 600000, "gres/gpu": 600}
client.set_resource_limits("project", limits)
# A change that changes nothing is no error.
client.set_resource_limits("project", limits)
expect(limits, client.get_resource_limits("project"))
client.set_resource_user_limits("project", "alice", {"cpu": 100})
expect({"cpu": 100}, client.get_resource_user_limits("project")["alice"])

client.create_qos("gold", flags="DenyOnLimit,NoDecay", grp_tres="cpu=8", max_jobs=5, max_submit=9, max_wall="1-00:00:00", min_tres_per_job="cpu=1")
assert client.qos_exists("gold")
client.set_account_qos_list("project", ["normal"])
client.add_account_qos("project", "gold")
client.set_account_default_qos("project", "gold")
expect("gold,normal", client.get_current_account_qos("project"))
client.set_qos_grp_tres_mins("gold", {"cpu": 500})
expect({"cpu": 500}, client.get_qos_grp_tres_mins("gold"))
client.reset_qos_raw_usage("gold")
client.set_account_fairshare("project", 7)
client.set_account_grp_submit_jobs("project", 0)
client.set_account_grp_submit_jobs("project", -1)

job = output_of("sbatch --uid alice --parsable -A project -t5 -n2 --mem=100 --gres=gpu:1 -o /dev/null --wrap 'sleep 1000'")
await_value("RUNNING", lambda: output_of(f"sacct -nPX -j {job} -o state"))
# The report needs a run that has used some time.
time.sleep(2)
assert job in client.list_active_user_jobs("project", "alice")
usage = [(line.account, line.user, sorted(line.tres_usage)) for line in client.get_usage_report(["project"])]
expect([("project", "alice", ["cpu", "gres/gpu", "mem"])], usage)
client.cancel_active_user_jobs("project", "alice")
await_value("CANCELLED by 0", lambda: output_of(f"sacct -nPX -j {job} -o state"))
await_value("", lambda: output_of("squeue -h -A project"))

client.reset_raw_usage("project")
client.delete_association("alice", "project")
assert client.account_has_users("project")
client.delete_all_users_from_account("project")
assert not client.account_has_users("project")
client.delete_resource("project")
expect(None, client.get_account_parent("project"))
client.delete_qos("gold")
