"""What someone sees who tries a new server in virtual time: its boot, and the result of `--twice`."""

import re

import pytest
from support.requirements import skip_without
from support.witnessed_run import SERVE, experiment, server

from splitbrain.experiments.cli.progress import line_of
from splitbrain.experiments.run.runner import run_plan
from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.run.twice import BY_MACHINE, run_twice

pytestmark = skip_without("virtual-servers")

COUNTING_CLIENT = """
import os, socket
from splitbrain.servers import Connection

class Client(Connection):
    def __init__(self, address, settings, timeout_s):
        self.socket = socket.create_connection((address, 7000), timeout_s)

    def invoke(self, function, key, value):
        with open(os.environ["CLIENT_DIR"] + "/count", "ab", buffering=0) as count:
            count.write(b".")
            self.socket.sendall(f"read {'k' * 100} count={count.tell()}.".encode())
"""


def plan_with(**settings):
    return plan_of(experiment(nodes=1, system=server(**settings)))


@pytest.mark.costly
def test_a_boot_says_what_it_waits_for(tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.cluster.processes.virtual.boot.REPORT_EVERY_S", 0)
    reports = []
    run_plan(plan_with(run=f"sleep 0.3; {SERVE}", bootstrap="sleep 0.2"), tmp_path, watch=reports.append)
    lines = "\n".join(line_of(progress, 0) for progress in reports)
    assert re.search(r"starting, 0\.[12]\d s simulated; waiting for n1: .*ConnectionRefusedError", lines)
    assert "waiting for `bootstrap`" in lines


@pytest.mark.slow
def test_the_nodes_of_a_new_process_see_the_same_modules():
    plan = plan_with(setup='ls "$PYTHONPATH"')
    assert run_twice(plan, try_plan(plan).digest).same


@pytest.mark.slow
def test_twice_shows_the_bytes_that_differ(tmp_path):
    (tmp_path / "counting.py").write_text(COUNTING_CLIENT)
    listen = """exec "$PYTHON" -c 'import socket, time; _ = socket.create_server(("", 7000)); time.sleep(99)'"""
    twice = run_twice(plan_with(run=listen, client=f"{tmp_path}/counting.py:Client"))
    assert (twice.node, twice.line, twice.cause) == ("c1", None, BY_MACHINE)
    assert "> 7000" in twice.one
    assert twice.one.split("kkk count=")[1] != twice.other.split("kkk count=")[1]
