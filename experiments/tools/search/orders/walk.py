"""Draws the steps of an order at random. It knows nothing of a protocol but the names of its messages.

Each turn delivers a message that is ready, or else takes a trigger: a request, a timer, a wait or a late message.
Faults that prevent progress are paid from a budget that replies to clients refill. So they are as frequent as each
protocol can bear. Faults that right code does not notice, such as a duplicate, are free.
"""

from collections.abc import Callable
from random import Random
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Redirect
from splitbrain.actors.settings import MS
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.backlog import Backlog, recent_index
from splitbrain.experiments.tools.search.orders.coverage import Coverage, StepKind
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.requests import Requests
from splitbrain.experiments.tools.search.orders.run import OrderRun
from splitbrain.experiments.tools.search.orders.style import CALM, Style

KEYS = (1, 1, 1, 2)
TIMER_WEIGHTS = (0.1, 0.5, 2.0)
HOLD_SHARES = (0.0, 0.2, 0.5)
REACTION_SHARES = (0.3, 0.7, 1.0)
NO_SENDER = -1
STUCK_TURNS = 30  # without a reply, after which a partition heals


class Fate(NamedTuple):
    """The probabilities for one type of message."""

    hold: float
    duplicate: float
    stale: float


class Reaction(NamedTuple):
    """What may follow one kind of step. So a run may cut off each server that becomes leader."""

    share: float
    act: Callable[[NodeId], None]


class Walk:
    """Takes random steps in a run that has started."""

    def __init__(self, run: OrderRun, model: FaultModel, coverage: Coverage, rng: Random) -> None:
        self._run, self._model, self._coverage, self._rng = run, model, coverage, rng
        self._nodes, self._servers = run.loop.nodes, run.subject.topology.server_count
        self._backlog, self._requests = Backlog(run.order.sent), Requests(run, rng.choice(KEYS))
        self._moves, self._turn = Moves(run, model, rng), 0
        self._minority: list[NodeId] = []  # the servers that are cut off
        self._bridge: NodeId | None  # a server of the majority that reaches them too
        self._active = 0  # the server that has last broadcast, replied or got an answer, or was named as leader
        self._is_refusing = False  # whether the last request found no leader
        self._answers: dict[str, str] = {}  # the type of a message -> the type of its answer
        self._received: list[tuple[Sent, int]] = []  # requests, with the incarnation of their server
        self._budget = 2.0
        self._progress_turn = 0  # of the last reply or partition
        self._unsynced: list[NodeId] = []  # the servers whose messages wait for a stalled disk
        self._is_reacting = False
        self.restyle(CALM)

    def restyle(self, style: Style) -> None:
        """Go on in another style, with new rules for types of messages, timers and kinds of steps."""
        self._style, self._bridge = style, None
        self._may_stall = bool(style.restart or style.restart_answered)
        self._fates: dict[str, Fate] = {}
        self._timer_weights: dict[str, float] = {}
        self._reactions: dict[StepKind, Reaction | None] = {}
        acts = (self._cut_off, self._cut_off, self._suspend, self._restart, self._restart_any, self._deliver_any_old)
        self._acts = self._rng.choices((*acts, self._request_at, self._fire_any), k=2)

    def go(self, turns: int) -> None:
        """Take some turns. Raises what `OrderRun.take` raises."""
        backlog, random, style = self._backlog, self._rng.random, self._style
        self._coverage.skip()
        self._sort()
        for _ in range(turns):
            self._turn += 1
            self._budget += style.per_turn
            if not backlog.ready or random() < style.overlap:
                self._trigger()
            elif random() < style.shuffle:
                self._arrive(backlog.take_ready(int(random() * len(backlog.ready))))
            else:
                self._arrive(backlog.ready.pop() if style.newest_first else backlog.ready.popleft())
            while backlog.to_clients:
                self._deliver(backlog.to_clients.popleft())

    def end(self, turns: int) -> None:
        """Read without faults for some turns. Before a final phase, the held messages may be lost."""
        if self._run.subject.plan.final is None:
            if self._minority and self._rng.random() < 0.5:
                self._partition(self._active)
            self.restyle(CALM)
            self.go(turns)
        else:
            self._moves.drop(self._backlog.held)

    def _pay(self, faults: float = 1.0) -> bool:
        """Take faults from the budget. Returns whether it had enough."""
        if self._budget < faults:
            return False
        self._budget = min(self._budget, 2 * self._style.per_reply + 1) - faults
        return True

    def _any_server(self) -> NodeId:
        return int(self._rng.random() * self._servers)

    # triggers

    def _trigger(self) -> None:
        random, style = self._rng.random, self._style
        if not self._backlog.ready:
            self._coverage.note_state()
        if self._unsynced and random() > style.slow_sync / 2:
            self._run.take(OrderStep("sync", self._unsynced.pop(0)))
            self._sort()
            return
        if self._minority and self._turn > self._progress_turn + STUCK_TURNS:
            self._minority, self._bridge, self._budget = [], None, 0.0
        if (style.has_bridge and self._bridge is None) or (random() < style.partition and self._pay()):
            if random() < style.heal:
                self._minority = []
            else:
                self._partition(self._active if random() < style.aim else self._any_server())
        if random() < style.restart and self._pay():
            self._restart(self._active if random() < 0.5 else self._any_server())
        if self._received and random() < style.repeat:
            self._repeat_request()
        roll = random() * (1 + style.request + style.late + style.wait)
        if (roll := roll - style.late) < 0 and self._backlog.held:
            self._deliver_late()
        elif 0 <= roll < style.wait:
            self._moves.wait(int(10 * 200 ** random()) * MS)
        elif roll - style.wait < style.request and not (self._is_refusing and random() < 0.8) and self._request():
            if random() < style.pair:
                self._request(self._any_server())
        elif not self._fire(style.jump):
            self._request()
        elif random() < style.pair and self._pay(0.5):
            self._fire(1.0)

    def _fire(self, jump: float) -> bool:
        """Fire a timer. Returns whether there was one."""
        rng, style, weights = self._rng, self._style, self._timer_weights
        skipped = () if rng.random() < style.far else self._minority
        owners = self._nodes if style.retries else range(self._servers)
        timers = self._moves.timers([number for number in owners if number not in skipped])
        if not timers:
            return False
        _, number, name = min(timers)
        if rng.random() < jump:
            for _, owner, timer in timers:
                if timer not in weights:
                    weights[timer] = rng.choice(TIMER_WEIGHTS) * (1 if owner < self._servers else 0.1)
            _, number, name = rng.choices(timers, [weights[timer] for _, _, timer in timers])[0]
        if number in self._minority and rng.random() < style.swap:
            self._join(number)
        self._stall(number)
        self._run.fire(number, name)
        self._stepped(number, name, NO_SENDER)
        return True

    def _request(self, server: NodeId | None = None) -> bool:
        """Start an operation, at `server` if its client can call that. Returns whether there is a client."""
        rng, style, topology = self._rng, self._style, self._run.subject.topology
        if not topology.clients:
            return False
        client = rng.choice(topology.clients)
        peers = topology.peers(client)
        if server is None and rng.random() < style.focus:
            server = self._active
        if server is None or server not in peers or server == self._bridge:
            server = rng.choice(peers)
        if server in self._minority and rng.random() > style.far:
            server = rng.choice(peers)
        if server in self._minority and rng.random() < style.swap:
            self._join(server)
        self._run.take(self._requests.draw(client, server, rng, reads=style.reads))
        self._sort()
        return True

    def _deliver_late(self) -> None:
        sent = self._backlog.take_held(self._rng)
        if sent.is_pending:
            if self._rng.random() < 0.7:
                self._join(sent.delivery.node, sent.delivery.sender)
            self._deliver(sent)
            if self._rng.random() < 0.3:
                self._request(sent.delivery.node)

    def _repeat_request(self) -> None:
        """Deliver a request again, unless its server has restarted, which ends a client's connection."""
        sent, incarnation = self._received[recent_index(len(self._received), self._rng)]
        if (server := self._nodes.get(sent.delivery.node)) is not None and server.incarnation == incarnation:
            self._deliver(sent)

    # messages

    def _sort(self, hold: float = 0.0) -> None:
        """Make each new message ready, or hold it back. `hold` adds a probability for those between servers."""
        backlog, servers, minority, random = self._backlog, self._servers, self._minority, self._rng.random
        new = backlog.take_new()
        if len(new) > 1:
            self._rng.shuffle(new)
        for sent in new:
            step = sent.delivery
            if step.node >= servers:
                self._sort_answer(sent)
                continue
            share = (self._fates.get(step.name) or self._draw_fate(step.name)).hold
            if step.sender >= servers:
                is_held = share > 0 and random() < share / 4
            else:
                is_cut = (step.node in minority) != (step.sender in minority)
                is_held = (is_cut and self._bridge not in (step.node, step.sender)) or (hold > 0 and random() < hold)
                is_held = is_held or (share > 0 and random() < share and self._pay(0.5))
            if is_held:
                backlog.hold(sent)
            else:
                backlog.ready.append(sent)

    def _sort_answer(self, sent: Sent) -> None:
        """A redirect to nobody is mostly held, because a client's retries would take most steps of a run."""
        if type(message := sent.message) is Redirect:
            self._is_refusing = message.leader is None or message.leader in self._minority
            self._active = self._active if message.leader is None else message.leader
            if not self._style.retries and (self._is_refusing or self._rng.random() < 0.2):
                return
        else:
            self._budget += self._style.per_reply
            self._active, self._is_refusing, self._progress_turn = sent.delivery.sender, False, self._turn
        self._backlog.to_clients.append(sent)

    def _draw_fate(self, name: str) -> Fate:
        rng, style = self._rng, self._style
        fate = self._fates[name] = Fate(
            hold=rng.choice(HOLD_SHARES) if rng.random() < style.slow_types else 0.0,
            duplicate=style.duplicate if rng.random() < 0.5 and self._model.duplicates else 0.0,
            stale=style.stale if rng.random() < 0.5 else 0.0,
        )
        return fate

    def _arrive(self, sent: Sent) -> None:
        """Deliver a ready message, with what its fate adds."""
        step, random = sent.delivery, self._rng.random
        if step.sender >= self._servers:
            if step.node in self._model.repeats_requests and step.node in self._nodes:
                self._received.append((sent, self._nodes[step.node].incarnation))
            self._deliver(sent)
            return
        fate = self._fates.get(step.name) or self._draw_fate(step.name)
        if random() < fate.stale and self._pay(0.3) and self._deliver_old(step.node, step.name) and random() < 0.7:
            self._backlog.hold(sent)
            return
        self._deliver(sent)
        if self._model.duplicates:
            self._backlog.keep(sent)
            if random() < fate.duplicate and self._moves.may_repeat(sent):
                self._deliver(sent)

    def _deliver_old(self, node: NodeId, name: str) -> bool:
        """Deliver an old message of a type. Returns whether there was one."""
        sent = self._backlog.old(node, name, self._rng)
        if sent is None or not (sent.is_pending or self._moves.may_repeat(sent)):
            return False
        self._deliver(sent)
        return True

    def _deliver(self, sent: Sent) -> None:
        step = sent.delivery
        if step.node in self._nodes:  # a server may have stopped itself
            self._stall(step.node)
            self._run.deliver(sent)
            self._stepped(step.node, step.name, step.sender)

    def _stepped(self, node: NodeId, name: str, sender: NodeId) -> None:
        """Add the faults that follow a node's step, and sort what it has sent."""
        if node >= self._servers or node not in self._nodes:
            self._coverage.skip()
            self._sort()
            return
        random, style = self._rng.random, self._style
        kind = self._coverage.note_step(name, self._backlog.count_new())
        if self._may_stall and self._coverage.sends_unsaved and self._restarts_unsynced(node):
            return
        count = self._backlog.count_new()
        last = self._run.order.sent[-1].delivery if count else None
        if sender != NO_SENDER and (count > 1 or (sender < self._servers and name in self._answers.values())):
            self._active, self._is_refusing = node, self._is_refusing and count < 2 and random() < 0.5
        if last is not None and count == 1 and last.node == sender < self._servers:
            self._answers[name] = last.name
            if random() < style.restart_answered and self._bridge in (None, node):
                self._restart(node)
        elif last is not None and count > 1 and random() < style.echo and not self._is_reacting:
            self._echo(node, self._answers.get(last.name, ""))
        if style.reacts and not self._is_reacting:
            self._react(node, kind)
        if count:
            is_suspended = random() < style.suspend * (1 if count > 1 else 0.3) and self._pay()
            self._sort((0.5 if random() < 0.4 else 1.0) if is_suspended else 0.0)

    def _echo(self, node: NodeId, answer: str) -> None:
        """Answer a broadcast with old answers, enough for a majority."""
        self._sort(1.0 if self._rng.random() < 0.6 and self._pay(0.5) else 0.0)
        self._is_reacting = True
        for _ in range(self._servers // 2):
            self._deliver_old(node, answer)
        self._is_reacting = False

    # partitions and restarts

    def _partition(self, node: NodeId) -> None:
        """Cut a server off, mostly with so many others that a bare majority is left."""
        self._minority, self._progress_turn = [node], self._turn
        if (more := (self._servers - 1) // 2 - 1) > 0 and self._rng.random() < 0.8:
            self._minority += self._rng.sample([other for other in range(self._servers) if other != node], more)
        majority = [other for other in range(self._servers) if other not in self._minority]
        self._bridge = self._rng.choice(majority) if self._style.has_bridge and majority else None

    def _join(self, *nodes: NodeId) -> None:
        """Move servers to the majority, and as many others to the minority."""
        minority = self._minority
        for index, node in enumerate(minority):
            if node in nodes:
                others = [other for other in range(self._servers) if other not in minority and other not in nodes]
                minority[index] = self._rng.choice(others or [node])

    def _restart(self, node: NodeId) -> None:
        self._moves.restart(node)
        self._coverage.skip()
        self._sort()

    def _stall(self, node: NodeId) -> None:
        if self._may_stall and self._coverage.sends_unsaved:
            self._moves.stall(node)

    def _restarts_unsynced(self, node: NodeId) -> bool:
        """Maybe restart a server that has sent something before its sync. Else sync soon, if a message waits."""
        driven = self._nodes[node]
        if driven.dirty and self._backlog.count_new() and self._rng.random() < 0.5:
            self._restart(node)
            return True
        if driven.waits_for_sync and self._rng.random() < self._style.slow_sync:
            self._unsynced.append(node)
        elif driven.waits_for_sync:
            self._run.take(OrderStep("sync", node))
        return False

    # reactions

    def _react(self, node: NodeId, kind: StepKind) -> None:
        rng = self._rng
        if kind not in self._reactions:
            reacts = rng.random() < self._style.reacts
            self._reactions[kind] = Reaction(rng.choice(REACTION_SHARES), rng.choice(self._acts)) if reacts else None
        if (reaction := self._reactions[kind]) is not None and rng.random() < reaction.share and self._pay():
            self._is_reacting = True
            reaction.act(node)
            self._is_reacting = False

    def _cut_off(self, node: NodeId) -> None:
        if self._rng.random() < 0.5:
            self._suspend(node)
        self._partition(node)

    def _suspend(self, _: NodeId) -> None:
        self._sort(0.5)

    def _restart_any(self, _: NodeId) -> None:
        self._restart(self._any_server())

    def _deliver_any_old(self, node: NodeId) -> None:
        self._sort()
        if names := self._backlog.old_types(node):
            self._deliver_old(node, self._rng.choice(names))

    def _request_at(self, node: NodeId) -> None:
        self._sort()
        self._request(node if self._rng.random() < 0.7 else self._any_server())

    def _fire_any(self, _: NodeId) -> None:
        self._sort()
        self._fire(1.0)
