"""The texts of changes and of verdicts, and the names of the metrics that are shown."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import JudgedRow
from splitbrain.experiments.compare.metrics.shown_metrics import shown_metrics
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.lists import listed


@pytest.mark.parametrize(
    ("ratio", "text"), [(0.5, "-50.0%"), (1.0001, "0.0%"), (1.99, "+99.0%"), (2, "x2"), (999.6, "x1,000")]
)
def test_a_ratio_is_a_percentage_until_it_is_twofold(ratio, text):
    assert words.relative(ratio) == text


def test_a_list_is_cut_only_if_two_names_or_more_are_saved():
    assert [listed("vwxyz"[:count]) for count in (1, 4, 5)] == ["v", "v, w, x and y", "v, w, x and 2 more"]


def expectation(name, counts_a, counts_b):
    return JudgedRow(
        name=name, kind="expect", of="b", a=None, b=None, word="not comparable", counts_a=counts_a, counts_b=counts_b
    )


def test_a_side_is_described_by_its_worst_verdict():
    row = expectation("x", {"true": 5, "unknown": 2}, {"true": 4, "unknown": 2, "false": 1})
    assert words.both_judgements(row, ("old", "new")) == "unknown in 2 of 7 on old, failed in 1 of 7 on new"


@pytest.mark.parametrize(
    ("name", "counts_a", "counts_b", "line"),
    [
        ("old: elections < 3", {"true": 1}, {}, "expected of old only: elections < 3 passed"),
        ("elections < 3", {}, {"true": 2, "false": 1}, "expected of new only: elections < 3 failed in 1 of 3"),
        ("linearizable is valid", {}, {"true": 1}, ""),
        ("linearizable is invalid", {}, {"true": 2}, "linearizable failed as expected on new in 2 of 2"),
        ("linearizable is invalid", {"false": 1}, {}, "linearizable passed unexpectedly on old"),
    ],
)
def test_an_expectation_of_one_side_names_that_side(name, counts_a, counts_b, line):
    assert words.one_sided(expectation(name, counts_a, counts_b), ("old", "new")) == line


P50, P50_IN_EU, SENT, UPTIME_IN_EU = "latency_p50_ms", "latency_p50_ms[region=eu]", "messages_sent", "uptime[region=eu]"
RUNS = [stored(1, dict.fromkeys((P50, P50_IN_EU, SENT, UPTIME_IN_EU), 1.0))]


@pytest.mark.parametrize(
    ("metrics", "every", "labelled", "shown"),
    [
        ([], False, False, [P50]),
        ([SENT], False, False, [SENT]),
        ([SENT], True, False, [SENT, P50]),
        ([P50], False, True, [P50, P50_IN_EU]),
        ([], False, True, [P50, P50_IN_EU, SENT, UPTIME_IN_EU]),
        ([SENT], True, True, [SENT, P50, P50_IN_EU, UPTIME_IN_EU]),
    ],
)
def test_the_options_choose_the_shown_metrics(metrics, every, labelled, shown):
    assert shown_metrics(RUNS, metrics, every=every, labelled=labelled) == shown


def test_a_label_that_no_run_has_is_refused_with_those_that_exist():
    with pytest.raises(BadRequest, match=r"no run has a value; .*latency_p50_ms\[region=eu\]"):
        shown_metrics(RUNS, ["latency_p50_ms[region=us]"], every=False, labelled=False)
