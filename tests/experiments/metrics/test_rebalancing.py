"""When keys moved because the ring changed."""

from splitbrain.actors.events.replicas import Background, Owned
from splitbrain.experiments.measure.metrics.replication import rebalancing
from splitbrain.experiments.measure.recording import Observed

MS = 1_000_000


def told(*times_ms: int, work: str = "transfer") -> list[Observed]:
    """Batches sent at these times."""
    return [Observed(at_ms * MS, 1, Background(work, 1, 9)) for at_ms in times_ms]


def test_keys_move_from_the_first_batch_to_the_last_and_not_between_two_changes():
    before, after = Observed(0, 1, Owned(3, 9)), Observed(200 * MS, 1, Owned(4, 7))
    events = [before, *told(10, 90, 180), after, *told(400, 420)]
    assert rebalancing(events) == [(10 * MS, 180 * MS), (400 * MS, 420 * MS)]


def test_slow_batches_of_one_change_are_one_span_even_if_a_node_restarts():
    events = [Observed(0, 1, Owned(3, 9)), *told(10), Observed(200 * MS, 1, Owned(3, 9)), *told(400, 900)]
    assert rebalancing(events) == [(10 * MS, 900 * MS)]


def test_other_background_work_moves_nothing():
    assert rebalancing(told(10, 20, work="anti-entropy")) == []
