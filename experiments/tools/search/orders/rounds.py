"""Draws an order as rounds, each with one partition. It knows nothing of a protocol but the kinds of its steps.

Inside a round messages arrive at once and timers fire on time, so the protocol gets through an election or a recovery
in few steps. The round ends at a random *stage* of that: a rare kind of step, counted once for each server. So faults
fall evenly on the stages of a handshake, however many heartbeats lie between them.

After Twins (Bano and others, OPODIS 2021), and the testing of communication-closed rounds (Drăgoi, Enea, Ozkan,
Majumdar and Niksic, OOPSLA 2020).
"""

from math import inf
from random import Random

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Redirect
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.coverage import Coverage, StepKind
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.partitions import HEALED, Partitions
from splitbrain.experiments.tools.search.orders.requests import Requests
from splitbrain.experiments.tools.search.orders.round_network import RoundNetwork
from splitbrain.experiments.tools.search.orders.round_style import RoundStyle
from splitbrain.experiments.tools.search.orders.run import OrderRun

ROUTINE = 2.5  # steps of a kind per server and round, above which it is no stage
LONG_TIMERS, HEALED_TIMERS = 14, 3  # like `RoundStyle.timers`, for a long round and for one without a partition
MOST_IN_A_ROW = 80  # messages before a trigger comes anyway, since some systems are never idle


class Round(msgspec.Struct, kw_only=True):
    """What is left of a round."""

    awake: list[NodeId]  # the servers that are not paused
    stages: float = inf  # until it ends
    replies: int = 1  # until it ends, unless it is long
    patience: float = 0.0  # triggers without a stage until it ends
    idle: int = 0  # triggers since the last stage
    is_long: bool = False
    awaits_timeout: bool = False  # before stages count
    hurries: bool = False
    tries: bool = False  # whether a request follows a stage
    wants_request: bool = False
    has_progress: bool = False  # a reply or an election
    has_request: bool = False  # that was not redirected
    seen: set[tuple[NodeId, StepKind]] = set()


class Rounds:
    """Takes the steps of a run that has started, and has two servers or more."""

    def __init__(self, run: OrderRun, moves: Moves, coverage: Coverage, style: RoundStyle, rng: Random) -> None:
        self._run, self._moves, self._coverage, self._style, self._rng = run, moves, coverage, style, rng
        self._nodes, self._topology = run.loop.nodes, run.subject.topology
        self._servers = servers = range(self._topology.server_count)
        self._network, self._requests = RoundNetwork(run.order.sent, servers, style, rng), Requests(run, keys=1)
        self._partitions = Partitions(servers, self._hub() if style.spares_hub else None, style, rng)
        self._clients = [[c for c in self._topology.clients if server in self._topology.peers(c)] for server in servers]
        self._leader = 0  # a guess, unless the system emits its roles
        self._has_roles = False
        self._refusing: set[NodeId] = set()  # the servers that have redirected a request since their last stage
        self._firsts: dict[StepKind, int] = {}  # how often a kind was new to a server in its round
        faults = self._restart, self._restart_leader, self._delay, self._deliver_old, self._request, self._hurry
        self._faults = rng.choices(faults, k=3)
        self._count, self._round = 0, Round(awake=list(servers))
        self._begin_round(0, heals=rng.random() < 0.5)

    def go(self, turns: int) -> None:
        """Take some turns, each a message or a trigger. Raises what `OrderRun.take` raises."""
        ready, random, shuffle = self._network.ready, self._rng.random, self._style.shuffle
        in_a_row = 0
        for _ in range(turns):
            if not ready or (in_a_row := in_a_row + 1) > MOST_IN_A_ROW:
                in_a_row = 0
                self._trigger()
                continue
            if shuffle and random() < shuffle:
                ready.rotate(int(random() * len(ready)))
            sent = ready.popleft()
            step = sent.delivery
            if step.node not in self._nodes:  # a server may have stopped itself
                continue
            self._run.deliver(sent)
            if step.node in self._servers:
                self._stepped(step.node, step.name, sent)
            else:
                self._answered(step.sender)

    def _hub(self) -> NodeId | None:
        """The first server whose timers no other has, if three others remain."""
        timers = [self._nodes[server].timer_deadlines.keys() for server in self._servers if server in self._nodes]
        return next((server for server, own in enumerate(timers) if len(timers) > 3 and timers.count(own) == 1), None)

    def _sort(self) -> None:
        """Sort what was sent by steps whose kind does not matter."""
        self._coverage.skip()
        self._network.sort(self._sort_answer)

    # rounds

    def _begin_round(self, active: NodeId, *, heals: bool = False) -> None:
        """Change the partition after a step of the server `active`."""
        rng, style, network, last = self._rng, self._style, self._network, self._network.partition
        self._sort()
        self._coverage.note_state()
        if self._count and rng.random() < style.last_requests:
            for _ in range(rng.choice((1, 1, 1, 2, 4))):
                self._request_at_once(self._leader)
        heals = heals or (bool(last.cut) and rng.random() < style.heal)
        partition = HEALED if heals else self._partitions.after(last, leader=self._leader, active=active)
        network.change(partition)
        self._count, self._round = self._count + 1, self._draw_round(heals=heals)
        if partition.restarts_leader:
            self._restart(self._leader)
        elif rng.random() < style.restart:
            in_both = [server for server in self._servers if server not in (*last.minority, *partition.minority)]
            for server in rng.choice(([active], [self._leader], [rng.choice(self._servers)], in_both)):
                self._restart(server)
        if last.minority and rng.random() < style.first_request:
            self._request(rng.choice(last.minority))

    def _draw_round(self, *, heals: bool) -> Round:
        random, style, partition = self._rng.random, self._style, self._network.partition
        lacks_leader = self._leader in partition.minority
        drawn = Round(
            awake=[server for server in self._servers if server not in partition.paused],
            stages=style.stages * random() if random() < (0.4 if heals else 0.85) else inf,
            replies=self._rng.choice((1, 1, 2, 3)),
            awaits_timeout=lacks_leader and random() < style.awaits_timeout,
            hurries=random() < style.hurry * (1 if lacks_leader else 0.2),
            tries=random() < style.tries,
        )
        timers = style.timers if partition.cut else HEALED_TIMERS
        if partition.cut and random() < style.long:
            timers, drawn.is_long, drawn.awaits_timeout = LONG_TIMERS, True, random() < 0.7
        drawn.patience = len(drawn.awake) * timers * (0.7 + 0.6 * random())
        drawn.wants_request = drawn.tries and not lacks_leader
        return drawn

    # stages

    def _stepped(self, server: NodeId, name: str, sent: Sent | None) -> None:
        """Follow a server's step, which has handled `sent` or else a timer."""
        new = self._network.count_new()
        kind = self._coverage.note_step(name, new)
        if new:
            self._network.sort(self._sort_answer)
        is_first = (server, kind) not in self._round.seen
        if self._style.unsynced and self._coverage.sends_unsaved and server in self._nodes:
            self._sync_or_restart(server, may_restart=is_first and new > 0)
        if is_first:
            self._round.seen.add((server, kind))
            self._firsts[kind] = firsts = self._firsts.get(kind, 0) + 1
            if self._note_election() or self._coverage.counts[kind] <= ROUTINE * firsts:
                self._at_stage(server, sent, is_broadcast=new > 1, is_rare=firsts <= self._count * 1.2)

    def _note_election(self) -> bool:
        """Whether a server has become leader since the last call."""
        loop, current = self._run.loop, self._round
        if loop.elected is None:
            return False
        self._leader, loop.elected, self._has_roles = loop.elected, None, True
        self._refusing.discard(self._leader)
        current.has_progress, current.awaits_timeout, current.has_request = True, False, False
        if self._count > 1 and self._rng.random() < self._style.at_election:
            current.stages = self._rng.choice((1, 1, 1, 1, 2, 3))
        return True

    def _at_stage(self, server: NodeId, sent: Sent | None, *, is_broadcast: bool, is_rare: bool) -> None:
        current, random = self._round, self._rng.random
        if sent is None:
            if is_rare and server not in self._network.partition.minority:
                current.awaits_timeout = False
        elif sent.delivery.sender in self._servers:
            self._refusing.discard(server)
            self._maybe_duplicate(sent)
            if is_broadcast:
                self._guess_leader(server)
            if current.tries and current.replies > 0 and not (current.has_request or current.awaits_timeout):
                current.wants_request = True
        elif server in self._refusing:
            return
        else:
            self._guess_leader(server)
        current.idle = 0
        self._network.end_delay(server, 0.15)
        if random() < self._style.at_stage:
            self._rng.choice(self._faults)(server)
        if not current.awaits_timeout:
            current.stages -= 1
            if current.stages <= 0:
                self._begin_round(server)

    def _guess_leader(self, server: NodeId) -> None:
        if not self._has_roles and server in self._servers and server not in self._network.partition.minority:
            self._leader = server

    # triggers

    def _trigger(self) -> None:
        """Start a request, fire a timer, or end a round in which nothing new happens."""
        current, rng, style, partition = self._round, self._rng, self._style, self._network.partition
        current.idle += 1
        if current.idle > current.patience:
            is_stuck = bool(partition.cut) and not current.has_progress
            self._begin_round(rng.choice(self._servers), heals=is_stuck and rng.random() < style.recover)
        elif current.wants_request or rng.random() < style.request:
            self._request_anywhere()
        elif current.hurries:
            current.hurries = False
            self._hurry(rng.choice([one for one in current.awake if one not in partition.minority] or current.awake))
        elif timer := self._next_timer():
            self._run.fire(*timer)
            self._stepped(*timer, None)
        else:
            self._refusing.clear()
            self._request_anywhere()
            current.idle += 2

    def _next_timer(self) -> tuple[NodeId, str] | None:
        awake, jump = self._round.awake, self._style.jump
        if jump and self._rng.random() < jump and (timers := self._moves.timers(awake)):
            return self._rng.choice(timers)[1:]
        return self._moves.first_timer(awake)

    # requests

    def _request_anywhere(self) -> None:
        """Send a request to a server that may take it, mostly the leader."""
        current, rng = self._round, self._rng
        avoided = self._refusing.union(self._network.partition.minority if current.wants_request else ())
        current.wants_request = False
        if servers := [server for server in current.awake if self._clients[server] and server not in avoided]:
            current.has_request = True
            self._request(self._leader if self._leader in servers and rng.random() < 0.8 else rng.choice(servers))

    def _request(self, server: NodeId) -> None:
        if self._clients[server] and server in self._round.awake:
            client = self._rng.choice(self._clients[server])
            self._run.take(self._requests.draw(client, server, self._rng, reads=self._style.reads))
            self._sort()

    def _request_at_once(self, server: NodeId) -> None:
        """Start a request, and let only its server take a step."""
        ready = self._network.ready
        count = len(ready)
        self._request(server)
        if len(ready) > count and ready[0].delivery.node in self._nodes:
            self._run.deliver(ready.popleft())
            self._sort()

    def _sort_answer(self, sent: Sent) -> None:
        """A redirect never arrives, because a client's retries would take most steps of a run."""
        if type(message := sent.message) is not Redirect:
            self._guess_leader(sent.delivery.sender)
            self._network.ready.appendleft(sent)
            return
        self._refusing.add(sent.delivery.sender)
        if message.leader is not None and message.leader not in self._network.partition.minority:
            self._guess_leader(message.leader)
            self._refusing.discard(message.leader)
            self._round.wants_request |= self._round.has_request
        self._round.has_request = False

    def _answered(self, server: NodeId) -> None:
        """Follow a client's step. After its last reply, a round ends at once or soon."""
        current = self._round
        self._sort()
        current.has_progress = True
        current.replies -= 1
        if current.replies > 0:
            current.wants_request = True
        elif current.is_long or server not in self._servers:
            return
        elif self._rng.random() < 0.5:
            self._begin_round(server)
        else:
            current.idle, current.patience = 0, 2 * len(self._servers) * self._rng.random()

    # single faults

    def _restart(self, server: NodeId) -> None:
        self._moves.restart(server)
        self._sort()

    def _restart_leader(self, _: NodeId) -> None:
        self._restart(self._leader)

    def _delay(self, server: NodeId) -> None:
        """Delay what a server has sent, maybe until after its restart."""
        self._network.delay_from(server)
        if self._rng.random() < 0.4:
            self._restart(server)

    def _deliver_old(self, server: NodeId) -> None:
        network = self._network
        if names := network.old_types(server):
            sent = network.old(server, self._rng.choice(names), self._rng)
            if sent is not None and (sent.is_pending or self._moves.may_repeat(sent)) and server in self._nodes:
                self._run.deliver(sent)
                self._sort()

    def _maybe_duplicate(self, sent: Sent) -> None:
        if self._style.duplicate and self._moves.may_repeat(sent):
            self._network.keep(sent)
            if self._rng.random() < self._style.duplicate:
                self._network.ready.append(sent)

    def _hurry(self, server: NodeId) -> None:
        self._round.awaits_timeout = False
        self._moves.fire_last(server)
        self._sort()

    def _sync_or_restart(self, server: NodeId, *, may_restart: bool) -> None:
        """Keep a server's disk stalled for as long as none of its messages waits for it."""
        node = self._nodes[server]
        if may_restart and node.dirty and self._rng.random() < self._style.unsynced:
            self._restart(server)
        elif node.waits_for_sync:
            self._run.take(OrderStep("sync", server))
            self._sort()
        self._moves.stall(server)
