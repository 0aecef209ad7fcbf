"""Draws an order within small bounds, such as one request and three time-outs, as `explore` would try them all.

Each message in flight is as likely to arrive next as any other, so the phases of a few attempts interleave in any way.
The bounds keep these attempts from being overtaken by further ones. In half of the orders the attempts begin on two
sides, and their quorums meet at one server, the *bridge*: all then depends on what that one remembers.
"""

from random import Random
from typing import NamedTuple

from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.new_messages import NewMessages
from splitbrain.experiments.tools.search.orders.requests import Requests
from splitbrain.experiments.tools.search.orders.run import OrderRun
from splitbrain.experiments.tools.search.orders.style import Theme, draw_fields
from splitbrain.experiments.tools.search.orders.traits import Traits

TURNS_PER_SERVER = 30
READS = 0.3  # the probability that the request after a write is a read


class Bounds(NamedTuple):
    """The choices of one order."""

    requests: int
    timers: int  # that send a message
    restarts: int
    haste: float  # how likely each of these is to come next, against one message in flight
    duplicate: float  # the probability that a message arrives again, soon or late
    late: float  # the probability that a message to another server waits for that one's next time-out
    has_bridge: bool
    restart_bridge: float  # the probability that it restarts when it has answered
    announces: bool  # whether announcements to several servers arrive; see `bursts.py`


CHOICES: Theme = {
    "requests": (1, 2, 2, 3),
    "timers": (1, 2, 3, 4, 5),
    "restarts": (0, 0, 1, 2),
    "haste": (0.3, 1, 3),
    "duplicate": (0, 0, 0.5),
    "late": (0, 0.25),
    "has_bridge": (False, True),
    "restart_bridge": (0, 0, 0.7),
    "announces": (False, False, False, True),
}


class Bounded:
    """Takes the steps of a run that has started."""

    def __init__(self, run: OrderRun, moves: Moves, traits: Traits, rng: Random) -> None:
        self._run, self._moves, self._traits, self._rng = run, moves, traits, rng
        self._bounds = Bounds(**draw_fields(CHOICES, rng))
        self._topology, self._requests = run.subject.topology, Requests(run, keys=1)
        self._servers = range(self._topology.server_count)
        self._flying: list[Sent] = []
        self._late: list[Sent] = []
        self._bridge, *others = rng.sample(self._servers, len(self._servers))
        self._sides = {server: index % 2 for index, server in enumerate(others)} if self._bounds.has_bridge else {}
        self._messages = NewMessages(run)

    def go(self) -> None:
        """Take all steps. Raises what `OrderRun.take` raises."""
        rng, bounds, flying = self._rng, self._bounds, self._flying
        left = {self._request: bounds.requests - 1, self._time_out: bounds.timers, self._restart: bounds.restarts}
        self._take_new()
        self._request()
        for _ in range(TURNS_PER_SERVER * len(self._servers)):
            actions = [action for action, count in left.items() if count]
            index = int(rng.random() * (len(flying) + bounds.haste * len(actions)))
            if index < len(flying):
                self._deliver(flying.pop(index))
            elif actions:
                action = rng.choice(actions)
                left[action] -= action()
            else:
                return

    def _deliver(self, sent: Sent) -> None:
        if sent.delivery.node in self._run.loop.nodes:  # a server may have stopped itself
            self._run.deliver(sent)
            self._traits.note_delivery(sent, new := self._take_new())
            bridge_has_answered = new and self._sides and sent.delivery.node == self._bridge
            if bridge_has_answered and self._rng.random() < self._bounds.restart_bridge:
                self._moves.restart(self._bridge)
                self._take_new()
            if self._rng.random() < self._bounds.duplicate and self._moves.may_repeat(sent):
                self._rng.choice((self._flying, self._late)).append(sent)

    def _take_new(self) -> list[Sent]:
        """The new messages between servers. Those that may arrive are added to the flying or the late ones."""
        new = self._messages.take()
        held = self._traits.announcements if len(new) > 1 and not self._bounds.announces else ()
        for sent in new:
            if sent.delivery.name not in held and not self._crosses_sides(sent):
                is_late = sent.delivery.sender != sent.delivery.node and self._rng.random() < self._bounds.late
                (self._late if is_late else self._flying).append(sent)
        return new

    def _crosses_sides(self, sent: Sent) -> bool:
        sides = self._sides.get(sent.delivery.sender), self._sides.get(sent.delivery.node)
        return None not in sides and sides[0] != sides[1]

    # Each of these returns whether it counts against its bound.

    def _request(self) -> bool:
        rng, topology = self._rng, self._topology
        if topology.clients:
            client = rng.choice(topology.clients)
            peers = topology.peers(client)
            servers = [server for server in peers if server in self._sides] or peers
            self._run.take(self._requests.draw(client, rng.choice(servers), rng, reads=READS))
            self._traits.openers.update(sent.delivery.name for sent in self._take_new()[-1:])
        return True

    def _time_out(self) -> bool:
        if not (timers := self._moves.timers(self._servers)):
            return not self._flying
        _, server, name = self._rng.choice(timers)
        self._run.fire(server, name)
        self._flying += [sent for sent in self._late if sent.delivery.node == server]
        self._late = [sent for sent in self._late if sent.delivery.node != server]
        return bool(self._take_new())

    def _restart(self) -> bool:
        self._moves.restart(self._rng.choice(self._servers))
        self._take_new()
        return True
