"""Checkers say which anomalies they find, by names that are explained."""

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.views.reference.anomalies import ANOMALIES


def test_what_checkers_find_is_explained_and_what_is_explained_is_found() -> None:
    assert {name for row in CHECKERS.values() for name in row.finds} == set(ANOMALIES)


def test_the_sharpest_checker_of_an_anomaly_comes_first() -> None:
    assert ANOMALIES["stale-read"].checkers == ("staleness", "writes-visible", "linearizable")


def test_no_anomaly_has_a_checkers_name_but_long_fork() -> None:
    """`explain` would show both; the long fork is called so itself."""
    assert set(ANOMALIES) & set(CHECKERS) == {"long-fork"}
