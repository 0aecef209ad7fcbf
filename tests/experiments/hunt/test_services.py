"""Hunts over files with several services."""

import re
from pathlib import Path

import pytest
from support.command import splitbrain

from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.counterexample.document_services import server_names, services_in
from splitbrain.experiments.tools.search.counterexample.shrink.paths import at
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import with_servers
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import mutant_path
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

CODE = """
from splitbrain.actors.service import Service


class Web(Service):
    def start(self):
        self.known = {}

    async def on_read(self, key):
        if key not in self.known:
            self.known[key] = await self.call("db", "read", key)
        return self.known[key]

    async def on_write(self, key, value):
        await self.call("db", "write", key, value)
        self.known[key] = value
"""
FILE = """
name: shop
services: {web: {nodes: 3, use: "web.py:Web"}, db: {nodes: 3, raft: {}}}
workload: {register: {clients: 4, rate: 100/s, keys: 2}}
duration: 2s
chaos:
  - {at: 500ms, partition: {isolate: leader of db}, for: 500ms}
  - {at: 1s, crash: {nodes: random}, for: 200ms}
check: [CHECKED]
"""


@pytest.fixture
def file(tmp_path):
    (tmp_path / "web.py").write_text(CODE)

    def written(checked):
        path = tmp_path / "shop.yaml"
        path.write_text(FILE.replace("CHECKED", checked))
        return path

    return written


def test_faults_hit_servers_of_each_service(file):
    swarm = swarm_of(file("linearizable"))
    documents = [draw_document(swarm, seed) for seed in range(40)]
    assert server_names(documents[0]) == ("web1", "web2", "web3", "db1", "db2", "db3")
    named = set(re.findall(r"'([a-z]+\d+)'", str([document["chaos"] for document in documents])))
    assert named <= set(server_names(documents[0]))
    assert {name[:-1] for name in named} == {"web", "db"}


def test_a_wrong_variant_takes_the_place_of_its_own_service(file, tmp_path):
    """Known by the class that it is derived from, though that was loaded under another name."""
    (tmp_path / "right_web.py").write_text(CODE)  # a name that no other test imports
    (tmp_path / "wrong.py").write_text("from right_web import Web\n\n\nclass Wrong(Web):\n    pass\n")
    path, own = file("linearizable"), f"{tmp_path}/wrong.py:Wrong"
    path.write_text(path.read_text().replace("web.py", "right_web.py"))
    for mutant, place in ((own, ("services", "web", "mutant")), ("local-read", ("services", "db", "raft", "mutant"))):
        document = draw_document(read_target(path, mutant=mutant).swarm, 1)
        assert (mutant_path(document), at(document, place)) == (place, mutant)
    with pytest.raises(BadRequest, match="it is not a faulty version of web or db"):
        read_target(path, mutant="half-is-majorities")


@pytest.mark.slow
def test_a_wrong_service_is_found_and_made_smaller(file, tmp_path):
    options = ("--runs", 5, "--until-found", "--shrink", 30, "--json")
    said = splitbrain("hunt", file("linearizable"), *options, "--orders", 0, store=tmp_path / "runs")
    (found,) = said.document["found"]
    assert found["faults_after"] < found["faults_before"]
    assert "servers running Web" in Path(found["file"]).read_text()
    assert splitbrain("replay", found["file"], store=tmp_path / "runs").code == 1


def test_a_service_is_made_smaller_without_the_faults_of_missing_servers():
    crash = {"at": "1s", "crash": {"nodes": ["db3"]}}
    cut = {"at": "2s", "partition": {"between": [["db3", "db1"], ["web1"]]}}
    document = {"services": {"web": {"use": "a.py:A"}, "db": {"regions": {"us": 3}, "raft": {}}}, "chaos": [crash, cut]}
    _, database = services_in(document)
    assert with_servers(document, database, 2) == {
        "services": {"web": {"use": "a.py:A"}, "db": {"raft": {}, "nodes": 2}},
        "chaos": [{"at": "2s", "partition": {"between": [["db1"], ["web1"]]}}],
    }


@pytest.mark.costly
def test_a_right_service_is_not_accused(file, tmp_path):
    path = file("linearizable of db, raft-safety")
    said = splitbrain("hunt", path, "--runs", 20, "--orders", 1, "--json", store=tmp_path / "runs")
    assert said.document["found"] == []
