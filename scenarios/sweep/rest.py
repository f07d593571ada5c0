"""Each member of a job's description in the REST API, there and back, in the oldest and the newest version.

An answer has the status of the submit, and each field of the held job that differs from a job without the member.
"""
import http.client
import json
import os
import urllib.error
import urllib.request
from typing import Any

from pages import VERSIONS, leaves
from site_commands import COMMAND_SECONDS_MAX, Answers, Chosen, empty_the_queue, must
from user_commands import FOLDER, USER, masked, set_up

IN_2036 = 2_090_000_000
INFINITE = {"set": False, "infinite": True}
# The members of job_desc_msg in Slurm's OpenAPI document, each with the forms that it can take.
MEMBERS: dict[str, list[object]] = {
    "account": ["guests"], "account_gather_frequency": ["task=10"], "admin_comment": ["text"], "allocation_node_list": ["n1"],
    "argv": [["script", "one"]], "array": ["1-4%2"], "batch_features": ["fast"], "begin_time": [IN_2036, {"set": True, "number": IN_2036}],
    "burst_buffer": ["text"], "cluster_constraint": ["text"], "clusters": ["sweep"], "comment": ["text", 5], "constraints": ["fast|slow"],
    "container": ["/bundle"], "container_id": ["one"], "contiguous": [True], "core_specification": [1], "cores_per_socket": [2],
    "cpu_binding": ["0"], "cpu_binding_flags": [["CPU_BIND_TO_CORES"]], "cpu_frequency": ["high"], "cpus_per_task": [2, "2"],
    "cpus_per_tres": ["gres/gpu:2"], "current_working_directory": ["/tmp"], "deadline": [IN_2036], "delay_boot": [60],
    "dependency": ["singleton"], "distribution": ["cyclic"], "distribution_plane_size": [2], "end_time": [IN_2036],
    "environment": [{"NAME": "value"}], "excluded_nodes": [["n1", "n2"], "n[1-2]"], "extra": ["text"],
    "flags": [["KILL_INVALID_DEPENDENCY"], ["NO_KILL_INVALID_DEPENDENCY"], ["SPREAD_JOB"], ["PREFER_MINIMUM_NODE_COUNT"],
              ["GRES_BINDING_ENFORCED"]],
    "group_id": ["team"], "immediate": [True], "kill_on_node_fail": [False], "kill_warning_delay": [30],
    "kill_warning_flags": [["BATCH_JOB"]], "kill_warning_signal": ["USR1", "10"], "licenses": ["matlab:2"],
    "mail_type": [["BEGIN", "TIME=50%"], "END"], "mail_user": ["someone"], "maximum_cpus": [4], "maximum_nodes": [2], "mcs_label": ["text"],
    "memory_binding": ["0"], "memory_binding_type": [["LOCAL"]], "memory_per_cpu": [200, {"set": True, "number": 200}],
    "memory_per_node": [600, 0], "memory_per_tres": ["gres/gpu:300"], "minimum_boards_per_node": [1], "minimum_cpus": [3],
    "minimum_cpus_per_node": [2], "minimum_nodes": [2], "minimum_sockets_per_board": [1], "name": ["text"], "network": ["text"],
    "nice": [5], "nodes": ["2", "1-3", 2], "ntasks_per_tres": [2], "oom_kill_step": [1], "open_mode": [["APPEND"]], "overcommit": [True],
    "partition": ["short", "main,short"], "prefer": ["fast"], "priority": [0], "profile": [["TASK"]], "qos": ["second"], "reboot": [True],
    "requeue": [False, "false"], "required_nodes": [["n1", "n2"], "n[1-2]"], "required_switches": [1], "reservation": ["nosuch"],
    "reserve_ports": [1], "rlimits": [{"nofile": 500}], "segment_size": [1], "selinux_context": ["text"],
    "shared": [["none"], ["oversubscribe"], ["user"]], "site_factor": [5], "sockets_per_node": [1], "spank_environment": [["NAME=value"]],
    "standard_error": ["error.%j"], "standard_input": ["input"], "standard_output": ["output.%x"], "tasks": [3], "tasks_per_board": [2],
    "tasks_per_core": [1], "tasks_per_node": [2], "tasks_per_socket": [2], "temporary_disk_per_node": [0], "thread_specification": [1],
    "threads_per_core": [1], "time_limit": [20, "20", {"set": True, "number": 20}, INFINITE], "time_minimum": [5],
    "tres_bind": ["gres/gpu:closest"], "tres_freq": ["gpu:high"], "tres_per_job": ["gres/gpu:2", "gres/gpu:a100=2"],
    "tres_per_node": ["gres/gpu:1"], "tres_per_socket": ["gres/gpu:1"], "tres_per_task": ["gres/gpu:1", "cpu=2"], "user_id": [USER],
    "wait_all_nodes": [True], "wait_for_switch": [60], "wckey": ["key"], "x11": [["BATCH_NODE"]],
}
PLAIN_JOB = {"script": "#!/bin/sh\ntrue", "current_working_directory": str(FOLDER), "environment": ["PATH=/bin"], "name": "plain",
             "hold": True}


def answers(is_chosen: Chosen) -> Answers:
    for version in (VERSIONS[0], VERSIONS[-1]):
        members = [{key: value} for key, values in MEMBERS.items() for value in values]
        cases = {f"POST slurm/{version}/job/submit {json.dumps(it)}": it for it in members}
        if not any(map(is_chosen, cases)):
            continue
        set_up()
        token = must(f"scontrol token username={USER}").removeprefix("SLURM_JWT=")
        plain = there_and_back(version, token, {})
        for name in filter(is_chosen, cases):
            yield name, changes(plain, there_and_back(version, token, cases[name]))
        empty_the_queue(USER)


def changes(plain: dict[str, str], fields: dict[str, str]) -> list[str]:
    if not fields:
        return ["status=refused"]
    changed = [key for key in sorted({*plain, *fields}) if plain.get(key) != fields.get(key)]
    return ["status=accepted", *(f"{key}={fields.get(key, '(not shown)')}" for key in changed)]


def there_and_back(version: str, token: str, member: dict[str, object]) -> dict[str, str]:
    """Returns the fields of the job, or none if it is refused."""
    reply = request(f"/slurm/{version}/job/submit", token, {"job": PLAIN_JOB | member})
    if not reply.get("job_id"):
        return {}
    job = request(f"/slurm/{version}/job/{reply['job_id']}", token).get("jobs", [{}])[0]
    # This id depends on the families that have run before.
    job.pop("association_id", None)
    return {key.removeprefix("/"): masked(value) for key, value in leaves("", job)}


def request(path: str, token: str, body: object = None) -> Any:
    """Returns the JSON of a success, and otherwise an empty object."""
    headers = {"X-SLURM-USER-TOKEN": token, "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(os.environ["SWEEP_URL"] + path, data, headers), timeout=COMMAND_SECONDS_MAX) as reply:
            return json.load(reply)
    except (urllib.error.HTTPError, http.client.BadStatusLine):
        # slurmrestd sends some of its refusals without a status line.
        return {}
