"""Hunts with real servers: which schedules they draw, and what they say about a failing one."""

from pathlib import Path

import pytest
from support.command import splitbrain, write
from support.real_servers import needs, run_unprivileged
from support.shell_servers import write_experiment

from splitbrain.actors.real.etcd import Etcd
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

STALE = """\
name: stale
cluster: {nodes: 3}
system: {etcd: {reads: serializable}}
workload: {register: {clients: 6, rate: 40/s, keys: 2, timeout: 1s}}
duration: 8s
check: [linearizable]
"""


def test_drawn_faults_are_supported_and_last_a_second_or_more(tmp_path):
    swarm = swarm_of(write(tmp_path, STALE))
    for seed in range(10):
        steps = draw_document(swarm, seed)["chaos"]
        assert steps
        for step in steps:
            assert step.keys() - {"at", "for"} <= set(Etcd.supported_faults)
            if "restart" not in step:  # which has no `for`
                assert SECOND <= duration_ns(step["for"]) <= 8 * SECOND - duration_ns(step["at"])


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(900)
@needs("etcd")
def test_a_hunt_finds_stale_reads_and_counts_how_often_they_recur(tmp_path):
    options = "--until-found", "--runs", "10", "--reruns", "2", "--json"
    said = run_unprivileged("hunt", write(tmp_path, STALE), *options, folder=tmp_path)
    assert said.code == 1, said.out + said.err
    (found,) = said.document["found"]
    assert (found["violation"], found["is_repeatable"], found["reruns"]) == ("linearizable", False, 2)
    assert f"failed again in {found['failed_again']} of 2 reruns" in (tmp_path / found["file"]).read_text()
    assert len(list(tmp_path.glob("runs/*/plan.json"))) == 1 + found["failed_again"]
    assert splitbrain("check", Path(found["run"])).code == 1
    assert splitbrain("validate", tmp_path / found["file"]).code == 0


@pytest.mark.ray
@pytest.mark.slow
@needs()
def test_a_hunt_ends_at_once_if_the_servers_do_not_start(tmp_path):
    said = run_unprivileged("hunt", write_experiment(tmp_path, "echo no licence; exit 1"), folder=tmp_path)
    assert said.code == 2, said.out + said.err
    assert "no licence" in said.err
