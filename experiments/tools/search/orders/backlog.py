"""The messages of a random walk: those that are ready to arrive, those that it holds back, and old ones."""

from collections import deque
from random import Random

from splitbrain.actors.message import NodeId
from splitbrain.cluster.sim.order import Sent

RECENT = 12  # held messages


def recent_index(count: int, rng: Random) -> int:
    """A negative index among the last `count` items of a list; the later ones are likelier."""
    return -1 - int(count * rng.random() ** 2)


class Backlog:
    """Sorts the messages that a run has sent."""

    def __init__(self, sent: list[Sent]) -> None:
        self.ready: deque[Sent] = deque()
        self.to_clients: deque[Sent] = deque()  # they arrive before any other
        self.held: list[Sent] = []
        self._sent = sent
        self._sorted = 0  # how many of `sent` were returned by `take_new`
        self._old: dict[tuple[NodeId, str], list[Sent]] = {}  # by receiver and type

    def count_new(self) -> int:
        """How many messages were sent since the last `take_new`."""
        return len(self._sent) - self._sorted

    def take_new(self) -> list[Sent]:
        """Those messages."""
        new = self._sent[self._sorted :]
        self._sorted += len(new)
        return new

    def take_ready(self, index: int) -> Sent:
        """Remove the ready message at an index."""
        sent = self.ready[index]
        del self.ready[index]
        return sent

    def take_held(self, rng: Random) -> Sent:
        """Remove a held message: a recent one, or the last of a random type, so that rare types get their turn."""
        if rng.random() < 0.5:
            return self.held.pop(recent_index(min(len(self.held), RECENT), rng))
        lasts = {(sent.delivery.node, sent.delivery.name): index for index, sent in enumerate(self.held)}
        return self.held.pop(rng.choice(list(lasts.values())))

    def hold(self, sent: Sent) -> None:
        """Hold a message back."""
        self.held.append(sent)
        self.keep(sent)

    def keep(self, sent: Sent) -> None:
        """Keep a message as an old one."""
        self._old.setdefault((sent.delivery.node, sent.delivery.name), []).append(sent)

    def old(self, receiver: NodeId, name: str, rng: Random) -> Sent | None:
        """An old message of a type, most likely a recent one; None if there is none."""
        old = self._old.get((receiver, name))
        return old[recent_index(len(old), rng)] if old else None

    def old_types(self, receiver: NodeId) -> list[str]:
        """The types of a node's old messages."""
        return [name for node, name in self._old if node == receiver]
