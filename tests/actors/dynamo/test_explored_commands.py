"""However the ring's commands, false deaths and restarts are ordered, the ring ends as the last commands say."""

import pytest
from support.dynamo.operated_ring import ring_file

from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.tools.search.explore.fixed_space import FixedTimeSpace
from splitbrain.experiments.tools.search.explore.search import Limits, Search
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.orders.run import OrderRun

REMOVE_EACH_OTHER = "remove n1, remove n2, bury n1 n2, bury n2 n1"


def explored(folder, script, cluster, bounds):
    """A search and why it stopped. Only timers move its clock, by which the invariant recognizes the final phase."""
    bounds = Bounds(**{"requests": 1, "timers": 0} | bounds)
    target = read_target(ring_file(folder, script, **cluster), bounds, sets={}, has_final=True)
    search = Search(FixedTimeSpace(target, stalls=False), Limits())
    return search, search.run()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "cluster", "bounds"),
    [
        (REMOVE_EACH_OTHER, {"servers": 2, "n": 2}, {}),
        ("remove n1, remove n2, bury n1 n2", {"servers": 2}, {"losses": 2, "depth": 5}),
        ("remove n1, add n1, bury n2 n1", {"servers": 2, "n": 2}, {"crashes": 1, "depth": 4}),
        ("replace n1 n2, add n1", {"servers": 2, "spares": 1}, {"timers": 1, "depth": 5}),
        ("replace n1 n2, remove n2, bury n1 n2, tell n2 n1", {"servers": 2, "spares": 1}, {"depth": 6}),
        ("replace n1 n3, add n1, bury n3 n1", {"servers": 3, "spares": 1}, {"depth": 5}),
        ("replace n1 n3, remove n2, bury n3 n2", {"servers": 3, "spares": 1, "n": 2}, {"losses": 1, "depth": 3}),
    ],
)
def test_the_ring_settles_after_every_order(tmp_path, script, cluster, bounds):
    search, stop = explored(tmp_path, script, cluster, bounds)
    assert (stop, search.unconfirmed, search.unjudged) == ("finished", 0, 0), search.failure


@pytest.mark.costly
def test_a_ring_to_which_nobody_returns_is_found_empty(tmp_path):
    search, _ = explored(tmp_path, REMOVE_EACH_OTHER, {"servers": 2, "n": 2, "kind": "NeverReturns"}, {})
    subject, steps = search.space.target.subject, search.failure.steps
    with OrderRun(subject, subject.plan.seed) as run:
        run.start()
        run.follow(steps)
    assert "the ring has a member" in verdicts_of(["invariants"], run.recording)["invariants"].reason
    assert [step.name for step in steps] == ["play", "Bury", "Bury"]
