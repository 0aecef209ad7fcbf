"""A design's value of a metric over its seeds, and what a name means as a key for sorting."""

import pytest
from support.stores.compared_runs import side, stored

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.designs.case_values import metric_value
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.readings import LOST
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.designs.order import sorted_table


def case(*metrics_by_seed):
    runs = [stored(seed, metrics) for seed, metrics in enumerate(metrics_by_seed)]
    return Case("kill", is_calm=False, runs=[Run(run.plan, run.summary) for run in runs], at_the_end=None)


@pytest.mark.parametrize(
    ("counts", "is_bound", "text"),
    [
        ((9, 2, 4), False, "4"),
        ((9, 2, 4), True, "at least 4"),
        ((0, 0, 0), False, "0"),
        ((0, 0, 0), True, "none found"),
    ],
)
@pytest.mark.parametrize("labels", ["", "[region=eu]"])
def test_lost_writes_are_a_lower_bound_if_one_seed_may_miss_some(counts, is_bound, text, labels):
    metrics = [{LOST + labels: count} for count in counts]
    metrics[1][f"writes_lost_is_bound{labels}"] = int(is_bound)
    value = metric_value(LOST + labels, case(*metrics))
    assert (value.text, value.is_bound) == (text, is_bound)


def test_a_value_is_the_median_of_the_seeds_that_have_one_even_of_0():
    value = metric_value("availability", case({"availability": 0.9}, {}, {"availability": 0}, {"availability": 0.5}))
    assert (value.number, value.text, value.in_runs) == (0.5, "50.0%", "in 3/4 runs")


def table_with(metric):
    sides = [side(title, metric, [number]) for title, number in (("mid", 5), ("high", 9), ("low", 2), ("some", 7))]
    return design_table(compare_sides(sides, with_shift=False))


@pytest.mark.parametrize(("metric", "key"), [("latency_p99_ms", "p99"), ("messages_sent", "messages_sent")])
def test_a_key_may_be_a_short_name_or_a_metric_without_a_column(metric, key):
    assert [row.title for row in sorted_table(table_with(metric), [key]).rows] == ["low", "mid", "some", "high"]


def test_an_unknown_key_is_refused_by_name():
    with pytest.raises(BadRequest, match="--sort colour: "):
        sorted_table(table_with("latency_p99_ms"), ["colour"])
