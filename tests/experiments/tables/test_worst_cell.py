"""A design's column in one cell."""

import pytest
from support.stores.made_harms import grave
from support.stores.made_periods import cut, failed, made, scenarios_of, shown_of, stale, taking

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.views.tables.table import CHECKS, HarmCell, HarmRow
from splitbrain.experiments.views.tables.worst_cell import worst_cell


def down(seconds):
    return cut(failed(5, 5 + seconds))


def test_each_design_has_its_most_severe_row():
    lengths_s = {"kill": (3, 1), "pause": (9, 2), "wipe": (1, 4), "split": (5, 3)}
    table = scenarios_of({title: list(map(down, pair)) for title, pair in lengths_s.items()})
    assert worst_cell(table, 0).text == "pause: outage for 9 s (900 failed)"
    assert worst_cell(table, 1).text == "wipe: outage for 4 s (400 failed)"


def test_a_loss_is_worse_than_any_harm_to_requests():
    table = scenarios_of({"kill": [down(9)], "wipe": [cut().having(grave("lost", count=1))]})
    assert worst_cell(table, 0).text == "wipe: 1 write lost"


@pytest.mark.parametrize(
    ("worse", "milder"),
    [
        (failed(5, 6), failed(5, 10, every=2)),
        (failed(5, 10, every=10), stale(5, 10)),
        (stale(5, 10, every=10), taking(90, 5, 10)),
        (taking(90, 5, 10), taking(30, 5, 10)),
    ],
)
def test_an_outage_is_worse_than_failures_those_than_stale_reads_and_those_than_slowness(worse, milder):
    table = scenarios_of({"first": [cut(milder)], "second": [cut(worse)], "third": [cut(milder)]})
    assert worst_cell(table, 0).text.startswith("second: ")


def test_a_period_is_named_with_its_time():
    table = shown_of(cut(failed(9, 13)), cut(taking(90, 0, 20)))
    assert worst_cell(table, 0).text == "10-20 s: healed: outage for 3 s more, 4 s in all (300 failed)"
    assert worst_cell(table, 1).text == "no impact"


def test_a_harm_without_faults_is_not_taken_for_that_of_the_only_failure():
    usual = failed(0, 20, every=10)
    table = scenarios_of({"kill": [cut(usual)]}, [made(hits=[usual])])
    assert worst_cell(table, 0).text == "without a fault: 10% of requests fail for 20 s (200)"


def test_a_design_whose_requests_are_lost_is_not_called_harmless():
    assert worst_cell(shown_of(cut().without_requests()), 0).text == "whole run: the requests can't be read"


def test_failed_checks_come_first_and_a_command_that_was_not_done_last():
    table = scenarios_of({"kill": [down(2)]})
    checks = HarmCell((Statement("check a passes", "fine"), Statement("check b fails", "check")))
    undone = HarmRow(("repair",), (HarmCell((Statement("not finished", "undone"),)),))
    table = table._replace(rows=(*table.rows, undone), checks=HarmRow((CHECKS,), (checks,)))
    assert worst_cell(table, 0).text == "check b fails; kill: outage for 2 s (200 failed); repair: not finished"
