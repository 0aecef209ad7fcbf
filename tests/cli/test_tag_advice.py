"""The advice on selecting by tags names conditions that work."""

import shlex

import pytest
from support.command import splitbrain
from support.stores.made_store import make_run

from splitbrain.experiments.results.store.filters import RunFilter, select_entries


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runs")
    runs = [make_run(folder, seed, variant=variant) for seed, variant in enumerate("aab")]
    for run, tag in zip(runs, ("ship", "main"), strict=False):
        assert splitbrain("tag", run, tag, store=folder).code == 0
    return folder


def seeds_where(store, condition):
    return [entry.seed for entry in select_entries(store, RunFilter(where=condition))]


def test_tags_that_no_run_has_together_lead_to_the_condition_for_any(store):
    said = splitbrain("list", "--tag", "ship", "--tag", "main", store=store)
    assert seeds_where(store, shlex.split(said.out)[-1]) == [0, 1]


@pytest.mark.parametrize(
    ("term", "seeds"), [("tag:ship", [0]), ("-tag:ship", [1, 2]), ("variant:b", [2]), ("seed:1", [1])]
)
def test_a_short_term_selects_runs(store, term, seeds):
    assert seeds_where(store, term) == seeds
