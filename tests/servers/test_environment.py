"""The variables of the user's shell don't configure a built-in server or its client."""

import pytest
from support.command import ended
from support.real_servers import needs, start_unprivileged

from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.processes.environment import inherited

HARMFUL = {
    "postgres": {"PGCHANNELBINDING": "require", "PGSERVICE": "missing", "LC_ALL": "xx_XX.UTF-8"},
    "etcd": {"ETCD_NAME": "other"},
    "redis": {"LC_ALL": "xx_XX.UTF-8"},
}


@pytest.mark.parametrize("system", HARMFUL)
def test_only_a_server_of_the_user_inherits_them(system, monkeypatch):
    for name, value in HARMFUL[system].items():
        monkeypatch.setenv(name, value)
    assert HARMFUL[system].keys() <= inherited(SYSTEMS["server"]).keys() - inherited(SYSTEMS[system]).keys()


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.parametrize("system", [pytest.param(system, marks=needs(system)) for system in HARMFUL])
def test_the_server_answers_in_spite_of_them(system, tmp_path):
    rest = "workload: {register: {clients: 2, rate: 10/s, timeout: 5s}}\nduration: 3s\ncheck: [linearizable]"
    (tmp_path / "one.yaml").write_text(f"name: one\ncluster: {{nodes: 1}}\nsystem: {system}\n{rest}")
    said = ended(start_unprivileged("run", "one.yaml", folder=tmp_path, **HARMFUL[system]))
    assert said.code == 0, said.out + said.err
