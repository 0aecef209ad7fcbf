"""Draws a short order as bursts, in each of which only one server and a few peers exchange messages.

A request or a timer starts a *chain*: the messages that it causes, directly or not. A burst advances one chain by some
hops, mostly within a bare quorum, and all else waits. So a few draws decide which servers have seen which phase of
each attempt, where other strategies need a draw for each message.

A decision that all servers learn ends the contest. So *announcements*, the messages that nobody answers, mostly stay
in flight, and the other servers must decide again without their sender.

After the chains of PCTCP (Ozkan, Majumdar, Niksic, Befrouei and Weissenbacher, OOPSLA 2018).
"""

from collections.abc import Container
from random import Random
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.sim.order import Sent, overdue_timer
from splitbrain.experiments.tools.search.orders.burst_style import BurstStyle
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.new_messages import NewMessages
from splitbrain.experiments.tools.search.orders.requests import Requests
from splitbrain.experiments.tools.search.orders.run import OrderRun
from splitbrain.experiments.tools.search.orders.traits import Traits

PHASE = 2  # hops: a broadcast and its answers
HOPS = (0, 1, 1, 2, 2, 3, 4, 4, 4, 7)  # of a burst
READ_HOPS, READ_TIMEOUTS = 12, 2  # the most for a last read
FEW_TICKS, MOST_TICKS = 3, 8  # timers in a row, for a server that counts them until it acts
GROUP_DRAWS = 4  # to get one in which a message waits


class Chain(NamedTuple):
    """What one request or timer has caused."""

    origin: NodeId
    waiting: list[Sent]


class Bursts:
    """Takes the steps of a run that has started, and has two servers or more."""

    def __init__(self, run: OrderRun, moves: Moves, traits: Traits, style: BurstStyle, rng: Random) -> None:
        self._run, self._moves, self._traits, self._style, self._rng = run, moves, traits, style, rng
        self._nodes, self._topology, self._requests = run.loop.nodes, run.subject.topology, Requests(run, keys=1)
        self._servers = range(self._topology.server_count)
        self._active = list(self._servers)  # those that have not retired
        self._chains: list[Chain] = []
        self._messages = NewMessages(run)

    def go(self) -> None:
        """Take all steps. Raises what `OrderRun.take` raises."""
        rng, style, at_start = self._rng, self._style, self._messages.take()
        for server in self._servers:
            self._chains.append(Chain(server, [one for one in at_start if one.delivery.sender == server]))
        for count in range(style.bursts):
            is_first = count < style.requests
            chain = self._request(rng.choice(self._active), style.reads) if is_first else self._next_chain()
            if rng.random() < style.stale:
                self._deliver_old_answers(chain)
            origin, *peers = self._burst(chain)
            if style.retires and any(self._is_announcement(chain, sent) for sent in chain.waiting):
                self._retire(origin)
            if rng.random() < style.restart:
                self._restart(peers if rng.random() < 0.7 else [origin])
        if style.ends_with_reads:
            for server in rng.sample(self._servers, 2):
                self._read(server)

    def _next_chain(self) -> Chain:
        rng, style = self._rng, self._style
        if rng.random() < style.resume and (chains := [one for one in self._chains if self._due(one, self._servers)]):
            return rng.choice(chains)
        servers = rng.sample(self._active, len(self._active))
        if rng.random() >= style.request:
            for server in servers:
                if (chain := self._time_out(server)).waiting:
                    return chain
        return self._request(servers[0], style.reads)

    def _retire(self, server: NodeId) -> None:
        """Go on without a server, or with all if no majority would be left."""
        others = [other for other in self._active if other != server]
        self._active = others if len(others) > len(self._servers) // 2 else list(self._servers)

    def _restart(self, servers: list[NodeId]) -> None:
        for server in servers:
            self._moves.restart(server)
            self._begin(server)

    def _read(self, server: NodeId) -> None:
        """Read at a server, whose timers fire until it answers."""
        replies, group = self._messages.replies, self._servers if self._rng.random() < 0.5 else self._group(server)
        for timeouts in range(READ_TIMEOUTS + 1):
            chain = self._time_out(server) if timeouts else self._request(server, 1.0)
            for _ in range(READ_HOPS):
                self._deliver(chain, _within(chain, group))
                if self._messages.replies > replies:
                    return

    # bursts

    def _burst(self, chain: Chain) -> list[NodeId]:
        """Advance a chain. Returns the group of its last hop."""
        rng, style, hops = self._rng, self._style, self._rng.choice(HOPS)
        for _ in range(GROUP_DRAWS):
            if self._due(chain, group := self._group(chain.origin)):
                break
        for hop in range(hops):
            if hop == PHASE and rng.random() < style.regroup:
                group = self._group(chain.origin)
            if not (arriving := self._due(chain, group)):
                break
            if len(arriving) > 1:
                rng.shuffle(arriving)
                if hop == hops - 1 and rng.random() < style.partial:
                    del arriving[rng.randrange(1, len(arriving)) :]
            self._deliver(chain, arriving)
        return group

    def _group(self, origin: NodeId) -> list[NodeId]:
        """A server, and then some others."""
        rng, others = self._rng, [server for server in self._active if server != origin]
        size = rng.randint(1, len(others)) if rng.random() < self._style.any_size else len(self._servers) // 2
        return [origin, *rng.sample(others, size)]

    def _due(self, chain: Chain, group: Container[NodeId]) -> list[Sent]:
        """The messages of a chain's next hop."""
        within = _within(chain, group)
        return within if self._style.announces else [one for one in within if not self._is_announcement(chain, one)]

    def _is_announcement(self, chain: Chain, sent: Sent) -> bool:
        return sent.delivery.sender == chain.origin and sent.delivery.name in self._traits.announcements

    # messages

    def _deliver_old_answers(self, chain: Chain) -> None:
        for old in self._chains:
            if old.origin == chain.origin and old is not chain:
                self._deliver(old, [sent for sent in old.waiting if sent.delivery.node == chain.origin], into=chain)

    def _deliver(self, chain: Chain, arriving: list[Sent], *, into: Chain | None = None) -> None:
        """Deliver some messages of a chain. What they cause joins it, or the chain `into`."""
        duplicate, repeated, caused = self._style.duplicate, [], []
        for sent in arriving:
            self._fire_overdue(sent)
            if sent.delivery.node in self._nodes:  # a server may have stopped itself
                self._run.deliver(sent)
                caused += (new := self._messages.take())
                self._traits.note_delivery(sent, new)
                if duplicate and self._rng.random() < duplicate and self._moves.may_repeat(sent):
                    repeated.append(sent)
        if arriving:
            chain.waiting[:] = [sent for sent in chain.waiting if sent.is_pending] + repeated
            (into or chain).waiting.extend(caused)

    def _fire_overdue(self, sent: Sent) -> None:
        """Fire the timers that must precede a message. Each begins a chain of its own."""
        server = sent.delivery.node
        while not self._run.any_timer and server in self._nodes:
            if (timer := overdue_timer(self._nodes[server], sent.sent_ns)) is None:
                return
            self._run.take(timer)
            self._begin(server)

    # chains

    def _begin(self, origin: NodeId) -> Chain:
        """A chain of the messages that have just been sent."""
        chain = Chain(origin, self._messages.take())
        if chain.waiting:
            self._chains.append(chain)
        return chain

    def _request(self, server: NodeId, reads: float) -> Chain:
        """Start a request, and one more at the leader if the server names one."""
        self._messages.leader = None
        chain = self._request_at(server, reads)
        if (leader := self._messages.leader) is not None and leader in self._servers and not chain.waiting:
            chain = self._request_at(leader, reads)
        self._traits.openers.update(sent.delivery.name for sent in chain.waiting[-1:])
        return chain

    def _request_at(self, server: NodeId, reads: float) -> Chain:
        if clients := [client for client in self._topology.clients if server in self._topology.peers(client)]:
            self._run.take(self._requests.draw(self._rng.choice(clients), server, self._rng, reads=reads))
        return self._begin(server)

    def _time_out(self, server: NodeId) -> Chain:
        """Fire a server's timers until it sends something, or in some styles another type than at first."""
        chain, first = Chain(server, []), None
        for _ in range(MOST_TICKS if self._style.ticks else FEW_TICKS):
            if not (timers := self._moves.timers([server])):
                break
            if len(self._nodes[server].timer_deadlines) > len(timers) and self._rng.random() < 0.5:
                self._moves.fire_last(server)
            else:
                self._run.fire(*self._rng.choice(timers)[1:])
            if (new := self._begin(server)).waiting:
                chain, name = new, new.waiting[-1].delivery.name
                if not self._style.ticks or name != (first := first or name):
                    break
        return chain


def _within(chain: Chain, group: Container[NodeId]) -> list[Sent]:
    return [sent for sent in chain.waiting if sent.delivery.node in group and sent.delivery.sender in group]
