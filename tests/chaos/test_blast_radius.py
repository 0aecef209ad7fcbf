"""The limit of a minority: no more than a minority is down at once, whatever faults meet, and nobody waits for ever."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.stage import Stage, crash, step

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Step
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults.pause import Pause
from splitbrain.chaos.faults.restart import Restart
from splitbrain.chaos.faults.restart_loop import RestartLoop
from splitbrain.chaos.faults.rolling_restart import RollingRestart
from splitbrain.chaos.faults.upgrade import Upgrade
from splitbrain.cluster.journal import FaultInjected
from splitbrain.cluster.models.node_impairments import NodeImpairments

SERVERS = 5
ENOUGH = 2  # of five, without which three are left

targets = st.sampled_from([("n1",), ("n3",), ("n2", "n4"), ("random",), ("minority",), ("random minority",)])
faults: st.SearchStrategy[Fault] = st.one_of(
    targets.map(lambda nodes: crash(*nodes)),
    targets.map(lambda nodes: Pause(nodes=nodes)),
    targets.map(lambda nodes: Restart(nodes=nodes, down_ns=700 * MS)),
    targets.map(lambda nodes: RestartLoop(nodes=nodes, up_ns=300 * MS, down_ns=400 * MS)),
    st.just(RollingRestart(nodes=("all",), stop="crash", pause_ns=100 * MS)),
    st.just(Upgrade(nodes=("all",), stop="crash", to=1)),
)
tenths = st.integers(1, 100).map(lambda tenths: tenths / 10)
steps = st.builds(
    lambda fault, at, for_: step(fault, at=at, for_=for_, max_affected="minority"), faults, tenths, tenths
)


def most_away(stage: Stage) -> int:
    """How many servers were down or paused at once, at most."""
    away: dict[int, set[str]] = {node: set() for node in range(SERVERS)}
    most = 0
    for _, lever, nodes in stage.pulled():
        if lever in ("stop", "pause"):
            for node in nodes:
                away[node].add(lever)
        elif lever in ("start", "resume"):
            for node in nodes:
                away[node].discard({"start": "stop", "resume": "pause"}[lever])
        most = max(most, sum(map(bool, away.values())))
    return most


@pytest.mark.costly
@given(st.lists(steps, min_size=2, max_size=6), st.integers(0, 99))
def test_never_are_more_than_a_minority_away(steps: list[Step], seed: int):
    stage = Stage(*steps, seed=seed, servers=SERVERS).until(60)
    assert stage.told(FaultInjected)
    assert most_away(stage) <= ENOUGH


def stops_of(stage: Stage) -> list[tuple[float, int]]:
    return [(time, node) for time, lever, nodes in stage.pulled() if lever == "stop" for node in nodes]


def test_a_rolling_restart_waits_while_others_are_down():
    """n4 and n5 are down from 10 s to 20 s: the restart that begins at 11 s waits for them."""
    rolling = RollingRestart(nodes=("n1", "n2"), stop="crash", down_ns=SECOND, pause_ns=SECOND)
    stage = Stage(step(crash("n4", "n5"), at=10, for_=10), step(rolling, at=11), servers=SERVERS).until(30)
    assert stops_of(stage) == [(10, 3), (10, 4), (20, 0), (22, 1)]


def test_an_upgrade_is_taken_back_one_by_one():
    upgrade = Upgrade(nodes=("all",), stop="crash", to=1, down_ns=SECOND, pause_ns=SECOND)
    stage = Stage(step(upgrade, at=10, for_=10), servers=3).until(40)
    assert stops_of(stage) == [(10, 0), (12, 1), (14, 2), (20, 0), (21, 1), (22, 2)]
    last = {node: impaired for _, lever, what in stage.pulled() if lever == "ail" for node, impaired in what.items()}
    assert last == dict.fromkeys(range(3), NodeImpairments())
