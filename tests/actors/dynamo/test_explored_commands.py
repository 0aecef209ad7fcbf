"""However the ring's commands, false deaths and restarts are ordered, the ring ends as the last commands say."""

import pytest
from support.dynamo.operated_ring import ring_file

from splitbrain.experiments.explore.exploring import explore
from splitbrain.experiments.explore.search import Limits
from splitbrain.experiments.explore.target import Bounds, read_target

REMOVE_EACH_OTHER = "remove n1, remove n2, bury n1 n2, bury n2 n1"


def explored(folder, script, cluster, bounds):
    bounds = Bounds(**{"requests": 1, "timers": 0} | bounds)
    target = read_target(ring_file(folder, script, **cluster), bounds, sets={}, has_final=True)
    return explore(target, Limits(), folder)


@pytest.mark.long
@pytest.mark.parametrize(
    ("script", "cluster", "bounds"),
    [
        (REMOVE_EACH_OTHER, {"servers": 2, "n": 2}, {}),
        ("remove n1, remove n2, bury n1 n2", {"servers": 2}, {"losses": 2, "depth": 5}),
        ("remove n1, add n1, bury n2 n1", {"servers": 2, "n": 2}, {"crashes": 1, "depth": 4}),
        ("replace n1 n2, add n1", {"servers": 2, "spares": 1}, {"timers": 1, "depth": 5}),
        ("replace n1 n2, remove n2, bury n1 n2, tell n2 n1", {"servers": 2, "spares": 1}, {}),
        ("replace n1 n3, add n1, bury n3 n1", {"servers": 3, "spares": 1}, {"depth": 5}),
        ("replace n1 n3, remove n2, bury n3 n2", {"servers": 3, "spares": 1, "n": 2}, {"losses": 1, "depth": 3}),
    ],
)
def test_the_ring_settles_after_every_order(tmp_path, script, cluster, bounds):
    outcome = explored(tmp_path, script, cluster, bounds)
    assert outcome.holds, outcome


def test_a_ring_to_which_nobody_returns_is_found_empty(tmp_path):
    found = explored(tmp_path, REMOVE_EACH_OTHER, {"servers": 2, "n": 2, "kind": "NeverReturns"}, {}).found
    assert "the ring has a member" in found.reason
    assert [step.get("deliver") for step in found.order] == [None, "Bury", "Bury"]
