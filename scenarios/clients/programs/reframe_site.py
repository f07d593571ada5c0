import os

partition = {"name": "debug", "scheduler": os.environ["SCHEDULER"], "launcher": "srun", "environs": ["plain"], "access": ["-p debug"]}
site_configuration = {
    "systems": [{"name": "plain", "hostnames": [".*"], "modules_system": "nomod", "partitions": [partition]}],
    "environments": [{"name": "plain"}],
}
