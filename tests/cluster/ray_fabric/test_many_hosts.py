"""The limits on sockets and open files. Each test has a process of its own, since it changes that process's limits."""

import subprocess
import sys

import pytest

PRELUDE = """
import os, resource, zmq
from splitbrain.cluster.ray_fabric.socket import Inbox, Outbox, allow_connections, new_keys
"""


def run(code):
    return subprocess.run([sys.executable, "-c", PRELUDE + code], capture_output=True, text=True, check=False)


@pytest.mark.costly
def test_a_host_reaches_more_peers_than_zeromq_and_the_soft_limit_allow_by_default():
    done = run("""
resource.setrlimit(resource.RLIMIT_NOFILE, (1024, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
allow_connections(1100)
keys, context = new_keys(), zmq.Context()
inbox = Inbox(context, keys)
outboxes = [Outbox(context, keys, inbox.address) for _ in range(1100)]
print(sum(outbox.send(b"") for outbox in outboxes), flush=True)
os._exit(0)
""")
    assert done.stdout == "1100\n", done.stderr


@pytest.mark.costly
def test_too_low_a_hard_limit_is_refused_with_its_remedies():
    error = run("resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 1024)); allow_connections(400)").stderr
    assert "FabricError: each of the run's 400 hosts needs 2,200 open files" in error
    assert "allows 1,024: raise `ulimit -Hn` before Ray starts there, or raise `density`" in error
