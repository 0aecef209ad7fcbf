"""Keys and hints that move while a server is away: each wrong store breaks a promise that the right one keeps."""

from typing import Any

import pytest
from support.dynamo.ring_stories import Line, add, crash, remove, replace, tell
from support.dynamo.storms import complaints, fast
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import NORMAL, Rumour
from splitbrain.actors.protocols.dynamo.messages import Handoff
from splitbrain.actors.protocols.dynamo.phi_detector import Heartbeat
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.zoo.dynamo_moves import MOVES
from splitbrain.experiments.measure.workloads.siblings import Siblings
from splitbrain.experiments.run.trial import plan_of, try_plan

COLLECTED = {"tombstone_grace_ns": 1000 * MS, "hint_lifetime_ns": 700 * MS}
SLOPPY = {"quorum": "sloppy", "n": 1}


def cut(at: int, name: str, lasts: int) -> Line:
    return Line(at, "partition", {"isolate": (name,)}, lasts)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("mutant", "steps", "settings"),
    [
        ("keeps-lost-partitions", (crash(1500, "n2", lasts=7000), remove(1600, "n2", lasts=6500)), COLLECTED),
        ("keeps-lost-partitions", (cut(1500, "n2", 7000), remove(1600, "n2", lasts=6500)), COLLECTED),
        ("drops-hints-early", (crash(1000, "n2", lasts=3500), replace(2500, "n2", "n5", 1500)), SLOPPY),
        (
            "takes-any-hint",
            (crash(1000, "n4", lasts=6000), remove(4000, "n1")),
            SLOPPY | {"partitioner": "modulo", "probe_every_ns": 600 * MS},
        ),
        ("sends-before-hearing", (cut(1000, "n1", 5000), add(1500, "n5")), {"n": 1, "probe_every_ns": 600 * MS}),
    ],
)
@pytest.mark.sampled(every=4)
def test_a_write_is_lost_or_a_delete_undone(mutant: str, steps: tuple[Line, ...], settings: dict[str, Any]) -> None:
    mix = {"get": 0.4, "put": 0.45, "delete": 0.15}
    asked = Siblings(clients=12, rate=60.0, keys=80, mix=mix, timeout_ns=SECOND, settle_ns=3 * SECOND)

    def fails(kind: type[Actor], seed: int) -> bool:
        run = tell(*steps, kind=kind, seed=seed, workload=asked, servers=5, spares=1, seconds=14, **settings)
        return bool(complaints(run, ("writes-kept", "deletes-final")))

    assert not fails(Dynamo, next(seed for seed in range(30) if fails(MOVES[mutant], seed)))


@pytest.mark.costly
@pytest.mark.parametrize(("mutant", "violated"), [(None, False), ("ignores-regions", True)])
def test_a_replica_that_moves_to_another_region_has_what_a_quorum_had(mutant: str | None, violated: bool) -> None:
    levels = {"n": 3, "spread": "regions", "quorum": "strict", "r": "local-quorum", "w": "each-quorum", "spares": 1}
    unrepaired = {"anti_entropy": "none", "hinted_handoff": False, "read_repair": "none", "ring_delay": "600ms"}
    document = {
        "name": "moved",
        "cluster": {"regions": {"us-east-1": 3, "us-east-2": 1}, "latency": "aws-2025"},
        "system": {"dynamo": levels | unrepaired | {"mutant": mutant}},
        "workload": {"siblings": {"clients": 6, "rate": "40/s", "keys": 100, "timeout": "500ms"}},
        "duration": "8s",
        "chaos": [{"at": "1s", "crash": {"nodes": "n1"}, "for": "2s"}, {"at": "3s", "add_node": {"nodes": "n4"}}],
        "check": ["writes-visible"],
    }
    assert any(try_plan(plan_of(document | {"seed": seed})).violated for seed in range(6)) is violated


@pytest.mark.parametrize(("kind", "hears"), [(Dynamo, True), (MOVES["heartbeats-without-ring"], False)])
def test_heartbeats_carry_the_ring_when_it_is_no_news_any_more(kind: type[Actor], hears: bool) -> None:
    node = FakeNode(0, servers=3)
    server = kind(node, fast(detector="phi", spares=1, n=2))
    server.start()
    server.hear((Rumour(2, 2, place=NORMAL, since=2),))
    for _ in range(40):  # nobody answers
        node.clock_ns += 300 * MS
        server.on_heartbeat_due()
    last = [heartbeat for to, heartbeat in node.sent(Heartbeat) if to == 1][-1]
    assert any(rumour.node == 2 for rumour in last.rumours) is hears


@pytest.mark.parametrize(("kind", "takes"), [(Dynamo, False), (MOVES["takes-any-hint"], True)])
def test_a_leaving_owner_leaves_a_hint_with_its_keeper(kind: type[Actor], takes: bool) -> None:
    """The keeper was cut off, and has not heard of the change. The next owner may have fetched the key already."""
    server = kind(FakeNode(0, servers=3), fast(n=3))
    server.start()
    server.on_leave()
    server.on_handoff(1, Handoff((("k", server.mechanism.empty),), 1))
    assert ("k" in server.store) is takes
