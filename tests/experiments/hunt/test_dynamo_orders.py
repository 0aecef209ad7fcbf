"""Dynamo gets orders for the checks that its settings guarantee."""

import pytest
from support.planted import CRASH, DELAY, DUPLICATE

from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.tolerance import Tolerance
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.order_space import why_no_orders
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, read_for

LOSS = {"at": "10ms", "loss": {"nodes": "random", "share": "10%"}, "for": "10ms"}
VISIBLE = ["values-written", "writes-visible", "deletes-visible"]
KEPT = ["writes-kept", "deletes-final", "no-false-siblings"]


def target_of(settings, checks):
    """Its timed runs have hardly any requests, so what is found is an order."""
    mix = {"get": "50%", "put": "30%", "delete": "20%"}
    document = {
        "name": "dynamo",
        "cluster": {"nodes": 4},
        "system": {"dynamo": {"quorum": "strict", "partitions": 2} | settings},
        "workload": {"siblings": {"clients": 3, "rate": "1/s", "keys": 1, "mix": mix}},
        "duration": "100ms",
        "chaos": [DELAY, LOSS, DUPLICATE, CRASH],
        "check": checks,
    }
    return HuntTarget(swarm_of_mapping(document | ({"final": {"wait": "3s"}} if checks == KEPT else {})))


def searched(target, effort):
    progress = Progress(first=0)
    search(target, progress, effort, lambda _: None)
    return progress


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("settings", "checks"),
    [
        ({}, VISIBLE),
        ({"read_repair": "blocking"}, ["context-sessions"]),
        ({"conflicts": "lww"}, ["values-written"]),
        ({"quorum": "sloppy"}, KEPT),
        ({"storage": "memory"}, KEPT),
        ({"spares": 1, "join_after": "50ms"}, VISIBLE),
    ],
)
def test_the_right_store_gets_orders_and_passes_them(settings, checks):
    progress = searched(target_of(settings, checks), Effort(4, jobs=1, orders=None))
    assert progress.orders.orders
    assert (progress.found, progress.orders.left_out) == ([], [])


@pytest.mark.parametrize(
    ("settings", "check"),
    [
        ({"quorum": "sloppy"}, "writes-visible"),
        ({"conflicts": "lww"}, "writes-visible"),
        ({"storage": "memory"}, "deletes-visible"),
        ({}, "context-sessions"),
        ({"read_repair": "blocking", "r": 1, "w": 3}, "context-sessions"),
    ],
)
def test_a_check_that_the_settings_dont_guarantee_gets_orders_only_on_request(settings, check):
    target = target_of(settings, [check])
    space, file = target.swarm.spaces[0], read_for(target, 0)[1]
    assert f"may fail {check}" in why_no_orders(space, file, is_requested=False)
    assert why_no_orders(space, file, is_requested=True) is None


@pytest.mark.parametrize(
    "settings", [{"hint_lifetime_ns": 4 * SECOND}, {"leavers": 1, "leave_after_ns": SECOND}], ids=["hints", "ring"]
)
def test_the_clock_stops_before_hints_expire_or_keys_move(settings):
    assert Tolerance(Dynamo, DynamoSettings(**settings)).delay_limit().most_ns == 2 * SECOND


@pytest.mark.costly
@pytest.mark.parametrize("mutant", ["overlap-without-one", "vector-by-server", "reply-covers-unseen"])
def test_orders_find_a_mutant(mutant):
    target = target_of({"mutant": mutant, "n": 2}, VISIBLE)  # half of an odd N would round up to a majority
    progress = searched(target, Effort(30, until_found=True, jobs=1, orders=30))
    assert progress.found[0].order
