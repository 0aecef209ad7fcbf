"""A table for each variant and matrix point that the sides share, and one for the phases of faults."""

from io import StringIO
from typing import Any

import pytest
from rich.console import Console
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Comparison, Runs, compare_sides
from splitbrain.experiments.compare.sides.pairing import grouped
from splitbrain.experiments.pipeline.comparisons import markdown, print_comparison
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.report import changes
from splitbrain.experiments.views.report.markup import join
from splitbrain.experiments.views.terminal.comparison_junit import junit

P50 = "latency_p50_ms"


def seeds(p50_ms: float, **more: Any) -> list[StoredRun]:
    return [stored(seed, {P50: p50_ms + seed / 1e4}, **more) for seed in range(6)]


def views(comparison: Comparison) -> list[str]:
    out = StringIO()
    print_comparison(Console(file=out, width=80, markup=False), comparison)
    page = join([changes.verdict(comparison), changes.details(comparison)])
    return [out.getvalue(), markdown(comparison), junit(comparison).decode(), page]


@pytest.mark.parametrize(
    ("x", "y", "names"),
    [
        ({"variant": "raft"}, {"variant": "dynamo", "place": 1}, ["raft", "dynamo"]),
        ({"matrix": {"cluster.nodes": 3}}, {"matrix": {"cluster.nodes": 5}}, ["nodes=3", "nodes=5"]),
        ({"experiment": "x"}, {"experiment": "y"}, ["x", "y"]),
    ],
)
def test_opposite_changes_do_not_cancel(x: dict[str, Any], y: dict[str, Any], names: list[str]) -> None:
    sides = [Runs("old", seeds(360, **x) + seeds(1.5, **y)), Runs("new", seeds(180, **x) + seeds(3, **y))]
    comparison = compare_sides(sides)
    points = comparison.to_json()["points"]
    assert [point["point"] for point in points] == names
    assert [point["metrics"][0]["word"] for point in points] == ["better", "worse"]
    assert (comparison.worse, compare_sides(sides, pooled=True).worse) == (True, False)
    for text in views(comparison):
        assert ("360 ms" in text, "1.5 ms" in text, "23.2 ms" in text) == (True, True, False)


def test_a_split_by_variant_keeps_before_apart_from_after() -> None:
    runs = [run for code in ("old", "new") for name in "xy" for run in seeds(1, variant=name, group=code, commit=code)]
    assert [part.point for part in compare_sides(grouped(runs, "variant")).points] == ["commit=old", "commit=new"]


def test_a_variant_that_always_failed_does_not_hide_a_new_failure_of_another() -> None:
    failing = seeds(1, variant="dynamo", verdicts={"linearizable": False})
    a, b = ([*failing, stored(variant="raft", verdicts={"linearizable": valid})] for valid in (True, False))
    assert compare_sides([Runs("a", a), Runs("b", b)]).worse


def test_all_points_are_corrected_together() -> None:
    a, b = ([run for name in "wxyz" for run in seeds(value, variant=name)[:3]] for value in (1, 2))
    rows = [part.shown[0] for part in compare_sides([Runs("a", a), Runs("b", b)]).points]
    assert [(row.word, row.needed) for row in rows] == [("too few runs to say", 4)] * 4


def test_every_view_says_that_clients_ran_out() -> None:
    comparison = compare_sides([Runs("old", [stored(1, {P50: 5})]), Runs("new", [stored(1, {P50: 5, "unsent": 7})])])
    for text in views(comparison):
        assert "clients ran out in 1 of 2 runs (new)" in text.lower()
