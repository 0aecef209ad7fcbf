"""Each wrong Dynamo is caught, in storms that the right code goes through without a complaint."""

from typing import Any, NamedTuple

import pytest
from support.dynamo.storms import (
    PROMISES,
    SETTLE_NS,
    STRICT_PROMISES,
    Weather,
    complaints,
    far_apart,
    fast,
    run_dynamo,
    short_outages,
    storm,
)

from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Step
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.chaos.zoo.dynamo_members import MEMBERS  # they have scenarios of their own
from splitbrain.chaos.zoo.dynamo_moves import MOVES  # and so have these

CALM = Weather(faults=0)
CUTS = Weather(("isolate", "halves"))
CRASHES = Weather(("crash",), faults=4, longest_ns=SECOND)
SLOW_CUTS = Weather(("isolate", "halves", "delay"))
LOSSES = Weather(("delay", "loss", "isolate"))
PATIENCE = 20  # storms
BESIDE = 4  # of them that the right code goes through too


class Trap(NamedTuple):
    """What a mutant should not survive: settings, storms, and the promise that it breaks."""

    broken: str
    weather: Weather
    settings: dict[str, Any] = {}
    promises: tuple[str, ...] = STRICT_PROMISES
    keys: int = 6
    settle_ns: int = SETTLE_NS  # the longest one ends the writes with the storm, so that nothing mends what it broke
    steps: tuple[Step, ...] = ()  # in place of drawn ones
    cluster: dict[str, Any] = {}  # and clients
    first: int = 0  # seed of the first storm: where few catch it, one that does


TRAPS = {
    "overlap-without-one": Trap(  # with four replicas, two and two don't meet
        "writes-visible",
        SLOW_CUTS,
        {"n": 4, "read_repair": "none", "anti_entropy": "none", "hinted_handoff": False},
        ("writes-visible",),
    ),
    "vector-by-server": Trap("writes-kept", CALM),
    "context-dropped": Trap("no-false-siblings", CALM),
    "reply-covers-unseen": Trap("writes-kept", CALM),
    "collected-too-early": Trap(
        "deletes-final",
        CUTS,
        {"hint_lifetime_ns": 200 * MS, "tombstone_grace_ns": 400 * MS},
        keys=40,
        settle_ns=15 * SECOND,
    ),
    "hint-counts": Trap("writes-visible", CUTS),
    "repairs-with-older": Trap("writes-visible", LOSSES, {"anti_entropy": "none"}, ("writes-visible", "writes-kept")),
    "wall-clock-decides": Trap("writes-kept", CALM, {"clock_error_ns": 300 * MS}),
    "counters-reused": Trap("writes-kept", CRASHES, {"storage": "memory"}, PROMISES, first=16),
    "tree-misses-deletes": Trap(  # of many keys the last write is a delete, after which nothing mends the tree
        "replicas-agree", CUTS, {"read_repair": "none", "hinted_handoff": False}, keys=40, settle_ns=15 * SECOND
    ),
    "operations-numbered-anew": Trap(
        "values-written",
        CALM,
        {"detector": "none"},
        steps=short_outages(every_ns=160 * MS),
        cluster=far_apart(get=6, put=3, delete=1),
    ),
    "forgets-puts": Trap(
        "deletes-final",
        CALM,
        {"detector": "none"},
        steps=short_outages(every_ns=300 * MS, doubled=True),
        cluster=far_apart(get=2, put=5, delete=3),
        first=4,
    ),
}
"""A new mutant gets its line. What the settings don't promise is not asked: memory forgets until anti-entropy comes."""


def accused(seed: int, trap: Trap, kind: type[Actor]) -> list[str]:
    settings = fast(**{"quorum": "strict", **trap.settings})
    steps = trap.steps or storm(seed, trap.weather)
    run = run_dynamo(settings, steps, seed=seed, kind=kind, keys=trap.keys, settle_ns=trap.settle_ns, **trap.cluster)
    return complaints(run, trap.promises)


@pytest.mark.costly
@pytest.mark.parametrize("mutant", sorted(MUTANTS["dynamo"].keys() - MEMBERS.keys() - MOVES.keys()))
@pytest.mark.sampled(every=4)
def test_a_storm_catches_it(mutant: str) -> None:
    trap = TRAPS[mutant]
    storms = (accused(seed, trap, MUTANTS["dynamo"][mutant]) for seed in range(trap.first, trap.first + PATIENCE))
    assert any(found.startswith(trap.broken) for told in storms for found in told), f"{PATIENCE} storms in vain"


@pytest.mark.costly
@pytest.mark.parametrize("mutant", sorted(TRAPS))
@pytest.mark.sampled(every=8)
def test_the_right_code_is_never_accused_in_its_storms(mutant: str) -> None:
    trap = TRAPS[mutant]
    count = 1 if trap.steps else BESIDE  # given steps are the same for each seed
    for seed in range(trap.first, trap.first + count):
        assert accused(seed, trap, Dynamo) == [], f"seed {seed}"
