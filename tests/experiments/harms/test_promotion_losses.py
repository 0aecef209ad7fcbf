"""The acknowledged writes that a promoted standby lacked. Times are in ms."""

import pytest
from msgspec.structs import replace
from support.histories.timelines import fail, ok, recording

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.events.standbys import Promoted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics.losses.promotions import lost_in_promotions

# After its no-op, server 0 confirms one write at 2,050, which its successor has, and one at 2,060, which it lacks.
EVENTS = [
    (0, 0, Promoted(term=1, position=0)),
    (2_050, 0, Committed(index=2, term=1)),
    (2_060, 0, Committed(index=3, term=1)),
    (3_000, 1, Promoted(term=2, position=2)),
]
KEPT, LATER = ok(2_000, 70, "write", server=0), ok(2_010, 90, "write", server=0)


@pytest.mark.parametrize(
    ("other", "is_lost"),
    [
        pytest.param(LATER, True, id="at the primary"),
        pytest.param(replace(LATER, server=7), True, id="through another service"),
        pytest.param(replace(LATER, server=1), False, id="at a standby"),
        pytest.param(replace(LATER, function="read"), False, id="a read"),
        pytest.param(fail(2_010, 90, "write", server=0), False, id="not acknowledged"),
    ],
)
def test_a_lost_entry_matches_only_an_acknowledged_write_that_no_surviving_entry_matches(other, is_lost):
    run = recording([KEPT, other], events=EVENTS, model="linearizable")
    assert list(lost_in_promotions(run)) == ([other] if is_lost else [])


@pytest.mark.parametrize(("asked", "is_lost"), [("db", True), ("other", False)])
def test_a_lost_entry_matches_only_a_write_whose_client_needs_the_database(asked, is_lost):
    topology = Topology(("us",) * 5, 3, services={"db": range(2), "other": range(2, 3)}, asked=("db", asked))
    kept, later = replace(KEPT, node=3), replace(LATER, node=4)
    run = recording([kept, later], events=EVENTS, model="linearizable", topology=topology)
    assert list(lost_in_promotions(run)) == ([later] if is_lost else [])
