"""When a period's slow answers are too few to be stated. A usual answer takes 4 ms, and one is due every 10 ms."""

import numpy as np
import pytest
from support.stores.made_evidence import ns, span
from support.stores.made_periods import Fault, made, taking

from splitbrain.experiments.results.harms.chance import Tally
from splitbrain.experiments.results.periods.marks import Marked
from splitbrain.experiments.results.periods.run import RunPeriod

NEVER = Tally(0, 100_000)


def usual_answers(period, tally):
    """So many answers of 4 ms, of which some are marked at even intervals."""
    indexes = np.arange(tally.total)
    answers = period.run.usual.requests
    counts = np.diff(np.arange(tally.total + 1) * tally.hits // tally.total)
    return Marked(period, answers.at(indexes % len(answers.due)), counts)


def stated(hits, usual=NEVER):
    """How many stay marked of the answers that take over 4 ms, among the 1,500 of a period."""
    period = RunPeriod(made([Fault("cut", 5)], hits).counted, [span(5, 20)])
    answers = period.requests.answers
    slow = Marked(period, answers, answers.due * (answers.waits_ns > ns(0.004)))
    return slow.unless_few(usual_answers(period, usual)).tally.hits


@pytest.mark.parametrize(("usual", "count"), [(NEVER, 16), (Tally(1_000, 100_000), 0), (Tally(0, 100), 0)])
def test_one_in_a_hundred_is_stated_if_many_usual_answers_show_that_it_is_unusual(usual, count):
    assert stated([taking(20, 5, 20, every=100)], usual) == count


@pytest.mark.parametrize(("every", "usual_total", "count"), [(30, 500, 13), (40, 500, 0), (30, 40, 0)])
def test_three_in_a_hundred_of_one_group_are_stated_unless_too_few_usual_answers_lack_them(every, usual_total, count):
    assert stated([taking(20, 5, 20, every=every, who="eu read")], Tally(0, usual_total)) == count


@pytest.mark.parametrize(("end_s", "count"), [(6.08, 0), (6.09, 9)])
def test_one_short_queue_is_not_stated(end_s, count):
    assert stated([taking(20, 6, end_s)]) == count


@pytest.mark.parametrize(("wait_ms", "count"), [(99, 0), (100, 1)])
def test_a_single_answer_is_stated_if_it_stalled(wait_ms, count):
    assert stated([taking(wait_ms, 6, 6.01)]) == count
