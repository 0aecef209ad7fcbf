"""What standbys lack, in a log of events written by hand."""

from operator import itemgetter
from types import SimpleNamespace

import pytest

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.events.standbys import Promoted
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.metrics.standbys import STANDBYS, Loss, databases, lags_ns, losses
from splitbrain.experiments.measure.recording import Observed

MS = 1_000_000
STORY = [
    (0, 0, Promoted(1, 0, 0)),
    (10, 0, Committed(1, 2)),  # the first entry of each primary is no write
    (20, 0, Committed(1, 3)),
    (50, 1, Committed(1, 3)),  # 40 and 30 ms behind
    (60, 0, Committed(1, 4)),
    (90, 0, Committed(1, 6)),  # nobody else ever hears of these
    (200, 1, Promoted(2, 3, 1)),
    (210, 1, Committed(2, 5)),
    (230, 0, Committed(2, 5)),  # 20 ms
    (300, 0, Promoted(3, 5, 2)),  # and nothing is lost
]
BESIDE = [(at_ms, 2, Committed(1, 50 + at_ms)) for at_ms in (5, 150, 250)]
"""The monitor's own log."""


def sample(story=STORY):
    events = [Observed(at_ms * MS, node, event) for at_ms, node, event in sorted(story + BESIDE, key=itemgetter(0))]
    topology = SimpleNamespace(services={"db": (0, 1), "monitor": (2, 3)})
    return SimpleNamespace(recording=SimpleNamespace(events=events, topology=topology, warm_up_ns=0, end_ns=400 * MS))


def test_a_lag_is_the_time_until_a_standby_has_applied_what_is_confirmed():
    (database,) = databases(sample())
    assert lags_ns(database, 0) == [40 * MS, 30 * MS, 20 * MS]
    assert lags_ns(database, 15 * MS) == [30 * MS, 20 * MS]


def test_a_loss_is_what_a_new_primary_lacks():
    (database,) = databases(sample())
    assert losses(database) == [Loss(3, 70 * MS), Loss(0, 0)]
    figures = {metric.name: metric.measure(sample()) for metric in STANDBYS}
    assert figures == {
        "standby_lag_p50_ms": 30,
        "standby_lag_max_ms": 40,
        "confirmed_lost": 3,
        "recovery_point_ms": 70,
    }


def test_a_longer_log_of_an_earlier_term_lacks_the_writes_of_a_later_one():
    returns = [*STORY[:8], (300, 0, Promoted(3, 6, 1))]
    (database,) = databases(sample(returns))
    assert [loss.entries for loss in losses(database)] == [3, 1]


def test_diverged_logs_have_no_losses_in_a_run_that_lacks_the_last_terms():
    (database,) = databases(sample([*STORY[:8], (300, 0, Promoted(3, 6))]))
    with pytest.raises(NoValue, match="diverged"):
        losses(database)
