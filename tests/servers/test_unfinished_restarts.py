"""A run that has not waited for a restart, and is too short to judge it, passes and says so."""

import pytest
from support.command import splitbrain
from support.requirements import skip_without
from support.restart_wait import without_restart_wait
from support.shell_servers import write_experiment

from splitbrain import run
from splitbrain.experiments.results.judge.untested import RESTARTING
from splitbrain.experiments.tools.search.hunt import search

pytestmark = skip_without("virtual-servers")


@pytest.fixture
def file(tmp_path):
    """Both servers restart, and n2 hangs. Its probe fails, since the file `up` is gone."""
    command = "[ ! -e ran ] || [ $NAME = n1 ] || exec sleep 1000; touch ran up; sleep 0.3; rm up; sleep 1000"
    chaos = [{"at": "1s", "kill": {"nodes": "all"}, "for": "100ms", "max_affected": "all"}]
    return write_experiment(tmp_path, command, {"clock": "virtual"}, chaos=chaos)


@pytest.mark.slow
def test_a_pass_names_the_server_that_hangs(file):
    with without_restart_wait():
        (result,) = run(file, store=file.parent / "runs").runs
    assert result.ok
    assert "n2 did not finish restarting" in result.untested
    assert result.check().untested == result.untested


def test_a_hunt_names_a_rare_hang(file, monkeypatch):
    def try_seed(target, seed, unseen, **_):
        return search.Attempt(seed=seed, violated={}, met=unseen, gaps={RESTARTING: {"n2": seed == 1}})

    monkeypatch.setattr(search, "try_seed", try_seed)
    said = splitbrain("hunt", file, "--runs", 3, "--jobs", 1, store=file.parent / "runs")
    assert said.code == 0
    assert "1 run passed while a server was still restarting, first with seed 1" in said.out
