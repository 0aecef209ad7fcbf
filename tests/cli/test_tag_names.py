"""One name never silently stands for both a tag and an experiment."""

import pytest
from support.command import refused, splitbrain
from support.stores.made_store import make_run


@pytest.mark.parametrize("name", ["outage", "raft-vs-dynamo"])
def test_a_tag_cannot_take_the_name_of_an_experiment(tmp_path, name):
    make_run(tmp_path / "runs", 0, experiment="outage")
    assert "it names an experiment" in refused(splitbrain("tag", "@last", "main", name, store=tmp_path / "runs"))
    assert splitbrain("tag", "--json", store=tmp_path / "runs").document == {"tags": {}}


def test_a_name_that_an_experiment_takes_later_is_refused_until_the_tag_is_renamed(tmp_path):
    make_run(tmp_path, 0, experiment="other")
    splitbrain("tag", "@last", "outage", store=tmp_path)
    make_run(tmp_path, 4, experiment="outage")
    for command in (["show", "outage"], ["why", "outage"], ["compare", "@last", "outage"]):
        assert "both an experiment and a tag" in refused(splitbrain(*command, store=tmp_path))
    assert splitbrain("tag", "outage", "old", "--remove", "outage", store=tmp_path).code == 0
    assert splitbrain("show", "outage", store=tmp_path).code == 0
