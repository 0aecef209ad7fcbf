"""Which runs a side misses because of the filters, and its note on them."""

import pytest
from support.stores.made_store import make_run

from splitbrain.experiments.compare import Runs
from splitbrain.experiments.compare.sides.filtered_out import with_filtered_out
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.filters import RunFilter, dropped_by_results


def noted(store, other, *, is_in_scope=False):
    """The runs of a side that has seed 1, while the store has another run too."""
    kept = [open_run(make_run(store, 1, group="g1"))]
    folder = make_run(store, 2, **{"group": "g1"} | other)
    (side,) = with_filtered_out(store, [Runs("old", kept)], kept, in_scope=[folder.name] if is_in_scope else [])
    return side.runs


@pytest.mark.parametrize(
    ("other", "is_in_scope", "missed"),
    [
        ({}, False, 1),
        ({"ended": False}, False, 0),
        ({"variant": "other"}, True, 0),
        ({"matrix": {"cluster.nodes": 5}}, False, 0),
        ({"group": "g2"}, False, 0),
        ({"group": "g2"}, True, 1),
        ({"group": "g2", "seed": 1, "digest": "d1"}, True, 0),  # it repeats the kept run
        ({"group": "g2", "seed": 1}, True, 1),  # its seed gave another run
        ({"group": "g2", "seed": 1, "ended": False}, True, 0),
        ({"group": "g2", "ended": False}, True, 1),
    ],
)
def test_a_side_misses_the_runs_of_its_design_in_its_group_or_in_scope(tmp_path, other, is_in_scope, missed):
    runs = noted(tmp_path, other, is_in_scope=is_in_scope)
    assert (runs.filtered_out, len(runs.left_out)) == (missed, missed)


@pytest.mark.parametrize(("seed", "what"), [(1, "1 run"), (5, "seed 5")])
def test_the_note_names_seeds_only_if_none_of_their_runs_is_kept(tmp_path, seed, what):
    (note,) = noted(tmp_path, {"seed": seed, "matrix": {"scenario": "kill"}}).left_out
    assert note.startswith(f"{what}, by the filters")


def test_only_the_filters_on_results_drop_runs(tmp_path):
    make_run(tmp_path, 1)
    failed = make_run(tmp_path, 2, ok=False)
    make_run(tmp_path, 3, experiment="other", ok=False)
    make_run(tmp_path, 4, ok=False)
    filters = RunFilter(experiment="made-up", ok=True, where="availability > 0.5 AND seed < 4")
    assert [entry.folder for entry in dropped_by_results(tmp_path, filters)] == [failed.name]
