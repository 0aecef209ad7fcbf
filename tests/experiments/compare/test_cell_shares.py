"""The denominator of each share in a cell of the table of users."""

import pytest

from splitbrain.experiments.compare.users.cell_values import _value_from_totals
from splitbrain.experiments.compare.users.measures import ANSWERED, FAILED, REFUSED, STALE
from splitbrain.experiments.measure.users.table import WindowCell


@pytest.mark.parametrize(("measure", "share"), [(ANSWERED, 0.5), (REFUSED, 0.2), (FAILED, 0.3), (STALE, 0.1)])
def test_stale_reads_are_a_share_of_the_answers_and_all_else_of_the_requests(measure, share):
    totals = WindowCell(100, 50, 0.5, 1.0, 2.0, None, stale_reads=5, refused=20)
    assert _value_from_totals(measure, totals) == pytest.approx(share)
