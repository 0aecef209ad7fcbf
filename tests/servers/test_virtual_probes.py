"""Agents in virtual time: how soon they see a change of role, and which of the user's files they run."""

import pytest
from support.requirements import skip_without
from support.witnessed_run import server, witness

from splitbrain.actors.election import RoleChanged
from splitbrain.cluster.user_class import load_class
from splitbrain.cluster.user_imports import UserImports

pytestmark = skip_without("virtual-servers")

CLIENT = """\
import os
from splitbrain.servers import Connection


class Client(Connection):
    def invoke(self, function, key, value):
        return None

    def role(self):
        return "leader" if os.path.exists("leads") else "follower", 1
"""


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("change", "probe_every", "seen_ms"),
    [
        ("touch leads; echo elected", "20ms", 550),
        ("echo elected; sleep 0.01; touch leads", "20ms", 570),
        ("touch leads", "20ms", 620),
        ("touch leads", "8ms", 568),
    ],
)
def test_a_change_of_role_is_seen_at_its_output_or_at_the_next_poll(change, probe_every, seen_ms, tmp_path):
    (tmp_path / "client.py").write_text(CLIENT)
    settings = {"run": f"sleep 0.55; {change}; exec sleep 100", "client": f"{tmp_path}/client.py:Client"}
    _, elected = witness(nodes=1, system=server(**settings, probe_every=probe_every)).events(RoleChanged)
    assert elected.time_ns / 1e6 == pytest.approx(seen_ms, abs=5)


@pytest.mark.slow
def test_the_files_of_another_experiment_change_no_run(tmp_path):
    (tmp_path / "other.py").write_text(f"import time; time.sleep(0.01)\n{CLIENT}")
    with UserImports():
        before = witness(nodes=1, duration="100ms")
        load_class(f"{tmp_path}/other.py:Client")
        assert witness(nodes=1, duration="100ms").digest == before.digest
