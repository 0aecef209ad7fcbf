"""The lookout: who answers, who doesn't, and who can't reach whom."""

import time
from collections.abc import Iterator
from contextlib import closing

import pytest
import zmq
from support.waiting import until

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.ray_fabric import host_monitor
from splitbrain.cluster.ray_fabric.host_monitor import HostMonitor
from splitbrain.cluster.ray_fabric.offset import ClockServer, Offset
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, Keys, new_keys

HERE = Offset(0, 0)


class Peer:
    """A host's clock that can be cut off, and says whom it misses."""

    def __init__(self, keys: Keys, *misses: str) -> None:
        self._context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.address = ClockServer(self._context, keys, LOOPBACK, time.monotonic_ns, misses=lambda: misses).address

    def end(self) -> None:
        self._context.term()


@pytest.fixture
def keys() -> Keys:
    return new_keys()


@pytest.fixture
def peers(keys: Keys) -> Iterator[list[Peer]]:
    made = [Peer(keys, "b"), Peer(keys)]
    yield made
    for peer in made:
        peer.end()


@pytest.fixture
def look(keys: Keys) -> Iterator[HostMonitor]:
    with closing(HostMonitor(keys)) as monitor:
        yield monitor


@pytest.mark.slow
def test_who_answers_no_more_is_silent_since_its_last_answer(look: HostMonitor, peers: list[Peer]) -> None:
    began_ns = time.monotonic_ns()
    for name, peer in zip("ab", peers, strict=True):
        look.attend(name, peer.address, HERE)
    until(lambda: all(known.heard_ns > began_ns + 500 * MS for known in look._watched.values()))
    until(lambda: look.silent() == {})
    peers.pop().end()
    until(lambda: "b" in look.silent())
    assert began_ns < look.silent()["b"] < time.monotonic_ns()
    look.leave("b")
    until(lambda: not look.silent())


@pytest.mark.costly
def test_two_that_answer_may_be_cut_off_from_each_other(
    look: HostMonitor, peers: list[Peer], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Not those that have just come back, for they may not have found each other yet."""
    monkeypatch.setattr(host_monitor, "AWAY_AFTER_NS", 3600 * SECOND)
    for name, peer in zip("ab", peers, strict=True):
        look.attend(name, peer.address, HERE)
    until(lambda: bool(look._watched["a"].missed))
    assert look.parted() == set()
    monkeypatch.setattr(host_monitor, "AWAY_AFTER_NS", 1)
    until(lambda: look.parted() == {("a", "b")})
