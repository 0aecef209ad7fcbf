"""Draws each step of an order independently of all others, with rates that are drawn for the order.

It aims at nothing, and never waits for the system to recover. So it reaches what the other strategies seldom do: many
restarts and several attempts to lead, all at once.
"""

from random import Random
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Redirect
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.coverage import Coverage
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.requests import Requests
from splitbrain.experiments.tools.search.orders.run import OrderRun
from splitbrain.experiments.tools.search.orders.style import Theme, draw_fields


class Rates(NamedTuple):
    """Probabilities. The first five are those of a turn's step; any other turn delivers a message."""

    restart: float
    cut: float  # that one server loses some links, and all others heal
    request: float
    late: float  # that a held message arrives
    timer: float
    hurry: float  # that the timer is a server's last, and not its first
    hold: float  # of each message
    duplicate: float
    shuffle: float  # that the next message is any, and not the oldest
    reads: float  # that the request after a write is a read


CHOICES: Theme = {
    "restart": (0, 0, 0.01, 0.04),
    "cut": (0, 0.015, 0.04),
    "request": (0.04, 0.1),
    "late": (0.02, 0.06),
    "timer": (0.02, 0.06, 0.12),
    "hurry": (0.2, 0.5, 0.8),
    "hold": (0.03, 0.15, 0.3),
    "duplicate": (0, 0, 0.1),
    "shuffle": (0.05, 0.3, 1),
    "reads": (0, 0.5),
}


def draw_rates(rng: Random) -> Rates:
    return Rates(**draw_fields(CHOICES, rng))


class Noise:
    """Takes the steps of a run that has started."""

    def __init__(self, run: OrderRun, moves: Moves, coverage: Coverage, rates: Rates, rng: Random) -> None:
        self._run, self._moves, self._coverage, self._rates, self._rng = run, moves, coverage, rates, rng
        self._nodes, self._topology, self._requests = run.loop.nodes, run.subject.topology, Requests(run, keys=1)
        self._servers = range(self._topology.server_count)
        self._ready: list[Sent] = []
        self._held: list[Sent] = []
        self._cut: set[tuple[NodeId, NodeId]] = set()
        self._sorted = 0  # how many of the run's messages
        self._leader: NodeId | None = None  # the server that has last replied, or was named in a redirect

    def go(self, turns: int) -> None:
        """Take some turns. Raises what `OrderRun.take` raises."""
        rates, random, ready, sent = self._rates, self._rng.random, self._ready, self._run.order.sent
        others = rates.restart + rates.cut + rates.request + rates.late + rates.timer
        self._coverage.note_state()
        for _ in range(turns):
            if len(sent) > self._sorted:
                self._sort()
            if (roll := random()) < others or not ready:
                self._trigger(roll)
                continue
            arriving = ready.pop(int(random() * len(ready)) if random() < rates.shuffle else 0)
            if arriving.delivery.node in self._nodes:  # a server may have stopped itself
                self._run.deliver(arriving)

    def _trigger(self, roll: float) -> None:
        rates, rng, held = self._rates, self._rng, self._held
        if (roll := roll - rates.restart) < 0:
            self._moves.restart(rng.choice(self._servers))
        elif (roll := roll - rates.cut) < 0:
            one, others = rng.choice(self._servers), rng.sample(self._servers, rng.randint(0, len(self._servers)))
            self._cut = {link for other in others for link in ((one, other), (other, one))}
        elif (roll := roll - rates.request) < 0:
            self._request()
        elif roll < rates.late and held:
            sent = held.pop(rng.randrange(len(held)) if rng.random() < 0.5 else -1)
            if sent.delivery.node in self._nodes:
                self._run.deliver(sent)
        elif rng.random() < rates.hurry:
            self._moves.fire_last(rng.choice(self._servers))
        elif timer := self._moves.first_timer([rng.choice(self._servers)]) or self._moves.first_timer(self._servers):
            self._run.fire(*timer)
        else:
            self._request()

    def _request(self) -> None:
        rng, loop = self._rng, self._run.loop
        leader = self._leader if loop.elected is None else loop.elected
        if self._topology.clients:
            client = rng.choice(self._topology.clients)
            peers = self._topology.peers(client)
            server = leader if leader is not None and leader in peers and rng.random() < 0.7 else rng.choice(peers)
            self._run.take(self._requests.draw(client, server, rng, reads=self._rates.reads))

    def _sort(self) -> None:
        """Make each new message ready, or hold it. A redirect never arrives, so that clients don't retry."""
        rates, random, servers, all_sent = self._rates, self._rng.random, len(self._servers), self._run.order.sent
        for sent in all_sent[self._sorted :]:
            step = sent.delivery
            if type(sent.message) is Redirect and step.node >= servers:
                self._leader = sent.message.leader
            elif step.node >= servers:
                self._leader = step.sender
                self._ready.insert(0, sent)
            elif step.sender >= servers:
                self._ready.append(sent)
            elif (step.sender, step.node) in self._cut or random() < rates.hold:
                self._held.append(sent)
            else:
                self._ready.append(sent)
                if rates.duplicate and random() < rates.duplicate and self._moves.may_repeat(sent):
                    self._held.append(sent)
        self._sorted = len(all_sent)
