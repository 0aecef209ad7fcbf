"""The messages of an order in rounds. A partition only holds them back, so it needs no step of its own."""

from collections import deque
from collections.abc import Callable, Container, Sequence
from random import Random

from splitbrain.actors.message import NodeId
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.backlog import Backlog
from splitbrain.experiments.tools.search.orders.partitions import HEALED, Partition
from splitbrain.experiments.tools.search.orders.round_style import RoundStyle


class RoundNetwork(Backlog):
    """Makes messages ready, unless the round's partition holds them."""

    def __init__(self, sent: list[Sent], servers: Sequence[NodeId], style: RoundStyle, rng: Random) -> None:
        super().__init__(sent)
        self.partition = HEALED
        self._servers, self._style, self._rng = servers, style, rng
        self._unreached: dict[str, Container[NodeId]] = {}  # by the type of a message, in this round
        self._delayed: list[list[Sent]] = [[] for _ in servers]  # by receiver

    def sort(self, on_answer: Callable[[Sent], None]) -> None:
        """Sort the new messages, and pass on those for clients."""
        cut, _, paused, _ = self.partition
        servers, loses_types = len(self._servers), self._style.lost_type
        for sent in self.take_new():
            step = sent.delivery
            if step.node >= servers:
                on_answer(sent)
            elif (step.sender, step.node) in cut or step.node in paused:
                self.held.append(sent)
            elif step.sender >= servers:
                self.ready.appendleft(sent)
            elif loses_types and self._is_type_lost(step):
                self.held.append(sent)
            else:
                self.ready.append(sent)

    def change(self, partition: Partition) -> None:
        """Begin a round. Of the held messages, only the first and the last of each link and type stay of interest."""
        random, style = self._rng.random, self._style
        cut, _, paused, _ = self.partition = partition
        self._unreached.clear()
        in_flight, waiting, self.held = self._take_all_ready(), _firsts_and_lasts(self.held), []
        flushes = random() < style.flush
        for sent in waiting:
            step = sent.delivery
            if (step.sender, step.node) in cut or step.node in paused:
                self.held.append(sent)
            elif flushes:
                self.ready.append(sent)
            elif step.sender < len(self._servers):
                self.keep(sent)
        for sent in in_flight:
            step = sent.delivery
            if step.node in paused or ((step.sender, step.node) in cut and random() >= style.escape):
                self.held.append(sent)
            else:
                self.ready.append(sent)

    def delay_from(self, server: NodeId) -> None:
        """Delay a server's ready messages until `end_delay`."""
        for sent in self._take_all_ready():
            step = sent.delivery
            if step.sender == server and step.node < len(self._servers) and self._rng.random() >= self._style.escape:
                self._delayed[step.node].append(sent)
            else:
                self.ready.append(sent)

    def end_delay(self, receiver: NodeId, probability: float) -> None:
        """Maybe let one of a server's delayed messages arrive next."""
        if (delayed := self._delayed[receiver]) and self._rng.random() < probability:
            self.ready.appendleft(delayed.pop(self._rng.randrange(len(delayed))))

    def _take_all_ready(self) -> deque[Sent]:
        ready = self.ready.copy()
        self.ready.clear()
        return ready

    def _is_type_lost(self, step: OrderStep) -> bool:
        if step.name not in self._unreached:
            rng, servers = self._rng, self._servers
            count = rng.choice((len(servers), (len(servers) + 1) // 2)) if rng.random() < self._style.lost_type else 0
            self._unreached[step.name] = rng.sample(servers, count) if count else ()
        return step.node in self._unreached[step.name]


def _firsts_and_lasts(messages: list[Sent]) -> list[Sent]:
    """Those of each link and type, in their order."""
    keys = [(sent.delivery.sender, sent.delivery.node, sent.delivery.name) for sent in messages]
    lasts = {key: index for index, key in enumerate(keys)}
    return [messages[index] for index in sorted({*lasts.values(), *map(keys.index, lasts)})]
