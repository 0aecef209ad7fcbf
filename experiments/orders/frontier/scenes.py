"""Random scenes: a few faults, and then some steps in which messages arrive and timers are on time."""

from collections.abc import Sequence
from random import Random
from typing import NamedTuple, Protocol, TypeAlias, TypeVar

from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.request import Redirect, Reply, Request
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.orders.moves import Moves
from splitbrain.experiments.orders.new_messages import MOST_AT_ONCE
from splitbrain.experiments.orders.requests import Requests
from splitbrain.experiments.orders.run import OrderRun

T = TypeVar("T")
Kind: TypeAlias = tuple[NodeId, NodeId, str]  # of a message: its receiver, its sender and its type

SCENE_STEPS = (2, 6, 12, 25, 50)
MOST_REDIRECTS = 2  # that a client follows for one request
MOST_OLD = 4  # messages that are tried, until one changes its receiver
IS_OLD, SENDER_HAS_RESTARTED, RECEIVER_HAS_RESTARTED = 1, 2, 4


class Cause(NamedTuple):
    """What a server has handled."""

    name: str  # of a message's type, a timer or a workload's function
    message: Message | None = None  # from another server
    sender: NodeId = NOBODY
    flags: int = 0  # of that message: IS_OLD and the like


class Look(Protocol):
    """Is called after each step of a server."""

    def __call__(self, server: NodeId, cause: Cause, sent: Sequence[Sent], acknowledged: int) -> bool:
        """Returns whether the server's state has changed. `acknowledged` is the last value that a client has seen."""


class Scenes:
    """The scenes of one run. A cut link holds the last message of each kind, which may arrive much later."""

    def __init__(self, run: OrderRun, moves: Moves, requests: Requests, rng: Random, look: Look) -> None:
        self.requests_left = 0
        self._run, self._moves, self._requests, self._rng, self._look = run, moves, requests, rng, look
        self._servers = tuple(run.subject.topology.servers)
        self._awake = self._servers  # the others are paused
        self._cuts = frozenset[tuple[NodeId, NodeId]]()  # (receiver, sender)
        self._ready: list[Sent] = []
        self._held: dict[Kind, Sent] = {}
        self._earlier: dict[Kind, list[Sent]] = {}  # the different messages that may arrive again, the newest last
        self._taken = 0  # how many of the run's messages are sorted into those three
        self._started_ns = [0] * len(self._servers)
        self._active = self._serving = self._servers[0]  # the servers of the last change, and of the last request
        self._redirects_left = self._acknowledged = 0
        self._written: dict[int, Value] = {}  # by client process

    def play(self) -> None:
        """Take the steps of one scene."""
        random, pick, ready = self._rng.random, self._pick, self._ready
        self._take_new_messages()
        self._begin_with_faults()
        shuffles, loses, repeats = pick((False, True)), pick((0, 0, 0, 0.2)), pick((0, 0, 0.1))
        requests, crashes = pick((0, 1, 1, 2)), pick((0, 0, 0.3)) if self._run.loop.sends_early else 0
        for _ in range(pick(SCENE_STEPS)):
            if repeats and random() < repeats:
                self._deliver_old(self._active)
            elif ready:
                sent = ready.pop(int(random() * len(ready)) if shuffles else 0)
                if loses and random() < loses:
                    self._held[_kind_of(sent)] = sent
                elif crashes and random() < crashes:
                    self._deliver_before_crash(sent)
                else:
                    self._deliver(sent)
            elif requests and self.requests_left and random() < 0.5:
                requests -= 1
                self._request()
            elif (timer := self._moves.first_timer(self._awake)) is not None:
                self._fire(*timer)
            elif not requests:
                break

    def _pick(self, choices: Sequence[T]) -> T:
        return choices[int(self._rng.random() * len(choices))]

    # faults

    def _begin_with_faults(self) -> None:
        random, pick = self._rng.random, self._pick
        if random() < 0.15 and self.requests_left:
            self._request()
        if random() < 0.6:
            self._partition()
        if random() < 0.2:
            self._restart(self._active if random() < 0.5 else pick(self._awake))
        if random() < 0.25:
            self._deliver_old(self._active if random() < 0.6 else pick(self._servers))
        if random() < 0.3:
            self._hurry(pick(self._awake))

    def _partition(self) -> None:
        """Heal, cut one more link, or leave a group to itself. Some messages that are under way still arrive."""
        rng, servers, roll = self._rng, self._servers, self._rng.random()
        if roll < 0.15:
            self._awake, self._cuts = servers, frozenset()
        elif roll < 0.3:
            one, other = rng.sample(servers, 2)
            self._cuts |= {(one, other), (other, one)} if rng.random() < 0.6 else {(one, other)}
        else:
            avoided = self._pick((self._active, self._serving, NOBODY))
            size = len(servers) // 2 + 1 if roll < 0.8 else rng.randrange(1, len(servers))
            group = rng.sample([one for one in servers if one != avoided], min(size, len(servers) - 1))
            self._awake = tuple(group) if rng.random() < 0.8 else servers
            sides = group, [one for one in self._awake if one not in group]
            whole = {(one, other) for side in sides for one in side for other in side}
            self._cuts = frozenset((one, other) for one in servers for other in servers) - whole
        flying, escapes = self._ready[:], self._pick((0, 0, 0.5))
        self._ready.clear()
        if rng.random() < 0.25:
            freed = [kind for kind in self._held if kind[:2] not in self._cuts and rng.random() < 0.7]
            self._ready += map(self._held.pop, freed)
        for sent in flying:
            if (kind := _kind_of(sent))[:2] in self._cuts and rng.random() >= escapes:
                self._held[kind] = sent
            else:
                self._ready.append(sent)

    def _restart(self, server: NodeId) -> None:
        incarnation = self._run.loop.nodes[server].incarnation
        self._moves.restart(server)
        if self._run.loop.nodes[server].incarnation != incarnation:
            self._started_ns[server] = self._run.loop.now_ns
            self._after_step(server, Cause("start"))

    def _deliver_old(self, server: NodeId) -> None:
        """Give a server messages that were held, or that it has had before, until one changes it."""
        random = self._rng.random
        is_again = bool(self._earlier) and random() < 0.7
        kinds = [kind for kind in (self._earlier if is_again else self._held) if kind[0] == server]
        for kind in self._rng.sample(kinds, min(len(kinds), MOST_OLD)):
            if is_again:
                alike, further = self._earlier[kind], self._pick((0.4, 0.8))
                index = len(alike) - 1
                while index and random() < further:
                    index -= 1
                sent = alike[index]
            else:
                sent = self._held.pop(kind)
            if self._deliver(sent, IS_OLD):
                return

    def _hurry(self, server: NodeId) -> None:
        """Fire a server's last timer, or any that may be next."""
        if self._rng.random() < 0.6:
            self._moves.fire_last(server)
            self._after_step(server, Cause("last timer"))
        elif timers := self._moves.timers((server,)):
            self._fire(*self._pick(timers)[1:])

    def _deliver_before_crash(self, sent: Sent) -> None:
        """Deliver a message while the disk stalls. If the server writes, it restarts before that is durable."""
        step = sent.delivery
        self._moves.stall(step.node)
        self._run.deliver(sent)
        if self._run.loop.nodes[step.node].dirty:
            self._restart(step.node)
        self._run.take(OrderStep("sync", step.node))
        self._after_step(step.node, Cause(step.name, sent.message, step.sender))

    # steps

    def _request(self) -> None:
        topology = self._run.subject.topology
        client = self._pick(topology.clients)
        if servers := [one for one in topology.peers(client) if one in self._awake]:
            leader = self._run.loop.elected
            server = leader if leader in servers and self._rng.random() < 0.5 else self._pick(servers)
            self.requests_left -= 1
            self._redirects_left = MOST_REDIRECTS
            self._run.take(step := self._requests.draw(client, server, self._rng, reads=0))
            self._take_new_messages()
            self._after_step(self._serving, Cause(step.name))

    def _fire(self, server: NodeId, timer: str) -> None:
        self._run.fire(server, timer)
        self._after_step(server, Cause(timer.partition("(")[0]))  # without its value

    def _deliver(self, sent: Sent, flags: int = 0) -> bool:
        step = sent.delivery
        self._run.deliver(sent)
        flags |= SENDER_HAS_RESTARTED * (sent.sent_ns < self._started_ns[step.sender])
        flags |= RECEIVER_HAS_RESTARTED * (sent.sent_ns < self._started_ns[step.node])
        return self._after_step(step.node, Cause(step.name, sent.message, step.sender, flags))

    def _after_step(self, server: NodeId, cause: Cause) -> bool:
        if sent := self._run.order.sent[self._taken :]:
            self._take_new_messages()
        if has_changed := self._look(server, cause, sent, self._acknowledged):
            self._active = server
        return has_changed

    def _take_new_messages(self) -> None:
        """Sort the new messages between servers. Those from and to clients arrive at once."""
        all_sent, servers, most = self._run.order.sent, len(self._servers), self._taken + MOST_AT_ONCE
        while self._taken < len(all_sent) and self._taken < most:
            sent = all_sent[self._taken]
            self._taken += 1
            step = sent.delivery
            if step.node >= servers or step.sender >= servers:
                self._serve_client(sent)
                continue
            kind = step.node, step.sender, step.name
            if (step.node, step.sender) in self._cuts:
                self._held[kind] = sent
            else:
                self._ready.append(sent)
            if (alike := self._earlier.get(kind)) is None:
                if self._moves.may_repeat(sent):
                    self._earlier[kind] = [sent]
            elif alike[-1].message != sent.message:
                alike.append(sent)

    def _serve_client(self, sent: Sent) -> None:
        message = sent.message
        if isinstance(message, Redirect):
            if not self._redirects_left or message.leader not in self._awake:
                return
            self._redirects_left -= 1
        elif isinstance(message, Request):
            self._written[message.command.process] = message.command.value
        elif isinstance(message, Reply) and message.error is None:
            value = self._written.get(message.process) or message.value
            value = value[-1] if isinstance(value, tuple) and value else value  # of a compare-and-set, or a list
            self._acknowledged = value if isinstance(value, int) else self._acknowledged
        if sent.delivery.node < len(self._servers):
            self._serving = sent.delivery.node
        self._run.deliver(sent)


def _kind_of(sent: Sent) -> Kind:
    return sent.delivery.node, sent.delivery.sender, sent.delivery.name
