"""Real servers made of shell commands. Such a server is ready once its folder has the file `up`."""

import json

CLIENT = """\
import os
from splitbrain.servers import Connection


class Client(Connection):
    def invoke(self, function, key, value):
        return None

    def role(self):
        os.stat("up")
"""
SERVE = "touch up; exec sleep 1000"


def write_experiment(folder, run=SERVE, server=None, **keys):
    """Write `shell.yaml` and its client. `server` has more settings of the system, and `keys` those of the file."""
    system = {"server": {"run": run, "client": "client.py:Client", **(server or {})}}
    workload = {"register": {"clients": 1, "rate": "10/s", "timeout": "500ms"}}
    document = {"name": "shell", "cluster": {"nodes": 2}, "system": system, "workload": workload, "duration": "2s"}
    (folder / "client.py").write_text(CLIENT)
    (folder / "shell.yaml").write_text(json.dumps(document | keys, indent=1))
    return folder / "shell.yaml"
