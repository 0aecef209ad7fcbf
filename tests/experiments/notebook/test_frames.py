"""One row a run, for notebooks."""

from support.stores.compared_runs import stored

from splitbrain.experiments.views.notebook.frames import summary_rows


def test_what_a_run_is_stands_in_its_own_columns_whatever_was_set() -> None:
    """`seed` is a parameter where it was set from outside: as text, and the first one for all repeats."""
    params = {"seed": "7", "ok": "no", "cluster.nodes": "5"}
    rows = summary_rows([stored(seed, {"elections": 1.0}, params=params) for seed in (7, 8)])
    assert [row["seed"] for row in rows] == [7, 8]
    assert [row["ok"] for row in rows] == [True, True]
    assert [(row["cluster.nodes"], row["elections"]) for row in rows] == [("5", 1.0)] * 2
