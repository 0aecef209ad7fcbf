"""A model of a machine whose cores several hosts share, with costs measured by `splitbrain calibrate`.

A host works in turns, like the iterations of its loop on Ray: when it gets a core, it handles all that has arrived for
its nodes; then it sends the resulting messages, one frame to each host. Turns and frames have a fixed cost on top of
that of the messages, so a busy host with full frames handles more messages a second. Hosts wait for a free core, first
come, first served.

Timers fire on time, and cost only what their handlers send.
"""

from collections import deque
from collections.abc import Collection
from typing import Any, Protocol, TypeAlias

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import TURN
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.models.capacity import MachineModel
from splitbrain.cluster.models.cpu import size_bytes

AWAKE, BEGINS, DONE = range(3)
"""The stages of a host's turn: it has woken up; it has got a core; it has finished its current work."""


Envelope: TypeAlias = tuple[int, NodeId, NodeId, Message]
"""(time of sending, sender, receiver, message)"""


class World(Protocol):
    """The methods of the loop that its machine calls."""

    now_ns: int
    nodes: dict[NodeId, DrivenNode]

    def push(self, due_ns: int, kind: int, node: NodeId, sender: int, what: Any) -> None: ...

    def note_work(self, node_id: NodeId, work_ns: int, *, waiting: int) -> None:
        """Record that a core starts on a node's mailbox."""

    def handle_mail(self, node: DrivenNode, count: int) -> None:
        """Handle the first `count` entries of a node's mailbox."""

    def leave_host(self, letter: Envelope) -> None:
        """Put a message on its link."""


class Host:
    """The pending work of one host."""

    __slots__ = ("called", "frames", "leaving", "mail", "number", "outbox", "owes_ns", "taken")

    def __init__(self, number: int) -> None:
        self.number = number
        self.called = False  # whether it is waking up, waiting for a core, or running
        self.frames = 0  # received, and not read yet
        self.mail: dict[NodeId, None] = {}  # its nodes with new messages, in order of arrival
        self.taken: list[tuple[NodeId, int, int]] = []  # in this turn: node, incarnation, number of messages
        self.owes_ns = 0  # CPU time for syncs and frames that is not charged yet
        self.outbox: dict[Host, list[Envelope]] = {}  # messages that it has to write into frames
        self.leaving: dict[Host, list[Envelope]] = {}  # messages that it is writing into frames


class Machine:
    """Schedules hosts on cores. Each host is given as the tuple of its nodes."""

    def __init__(self, model: MachineModel, hosts: Collection[tuple[NodeId, ...]], world: World) -> None:
        self._model = model
        self._world = world
        self._hosts = [Host(number) for number in range(len(hosts))]
        self._host_of = {node: host for host, nodes in zip(self._hosts, hosts, strict=True) for node in nodes}
        self.busy_ns = 0  # of all cores together
        self._free = model.cores
        self._waiting: deque[Host] = deque()

    def has_mail(self, node: NodeId) -> None:
        """Note a new message for a node that is not paused."""
        host = self._host_of[node]
        host.mail[node] = None
        self._wake(host)

    def post(self, letter: Envelope) -> None:
        """Send a node's message: its host must write a frame, unless the receiver is on the same host."""
        _, source, target, message = letter
        host, other = self._host_of[source], self._host_of[target]
        if host is other:
            self._world.leave_host(letter)
            return
        if other not in host.outbox:
            host.outbox[other] = []
            host.owes_ns += self._model.frame_ns
        host.outbox[other].append(letter)
        host.owes_ns += self._model.send.of_ns(size_bytes(message))
        self._wake(host)

    def unsent(self) -> list[Envelope]:
        """The messages that nodes have sent, and that their hosts have yet to put on the links."""
        boxes = (box for host in self._hosts for box in (host.leaving, host.outbox))
        return [envelope for box in boxes for frame in box.values() for envelope in frame]

    def syncs(self, node: NodeId) -> None:
        """Add the work for a sync of a node's disk."""
        host = self._host_of[node]
        host.owes_ns += self._model.sync_ns
        self._wake(host)

    def go_on(self, number: int, stage: int) -> None:
        """Continue a host's turn at a stage."""
        host = self._hosts[number]
        if stage == AWAKE:
            self._queue(host)
        elif stage == BEGINS:
            self._read_messages(host)
        else:
            self._end_work(host)

    def _end_work(self, host: Host) -> None:
        """Send frames and run handlers; then do the work that these caused, or give the core to another host."""
        for other, envelopes in host.leaving.items():
            other.frames += 1
            for envelope in envelopes:
                self._world.leave_host(envelope)
        host.leaving.clear()
        if host.taken:
            self._handle(host)
            self._work(host, 0)  # runs after the zero-delay timers that its handlers have set
        elif host.owes_ns or host.outbox:
            self._work(host, 0)
        else:
            self._free += 1
            host.called = bool(host.mail)
            if host.mail:
                self._waiting.append(host)
            if self._waiting:
                self._begin(self._waiting.popleft())

    def _wake(self, host: Host) -> None:
        """Wake a host if it sleeps."""
        if not host.called:
            host.called = True
            self._schedule(host, AWAKE, self._model.wake_ns)

    def _queue(self, host: Host) -> None:
        """Give a host a core, or let it wait for one."""
        if self._free and not self._waiting:
            self._begin(host)
        else:
            self._waiting.append(host)

    def _begin(self, host: Host) -> None:
        """Give a host a core, for a turn that begins after all other entries that are due now."""
        self._free -= 1
        self._schedule(host, BEGINS, 0)

    def _read_messages(self, host: Host) -> None:
        """Start a turn: read all new messages, and charge their cost."""
        work_ns = self._model.turn_ns + host.frames * self._model.frame_ns
        host.frames = 0
        for node_id in host.mail:
            node = self._world.nodes.get(node_id)
            if node is not None and not node.paused:
                mail_ns = sum(self._mail_ns(host, node, sender, payload) for _, sender, payload in node.mailbox)
                self._world.note_work(node_id, mail_ns, waiting=len(node.mailbox))
                host.taken.append((node_id, node.incarnation, len(node.mailbox)))
                work_ns += mail_ns
        host.mail.clear()
        self._work(host, work_ns)

    def _mail_ns(self, host: Host, node: DrivenNode, sender: int, payload: Any) -> int:
        """The cost of receiving and handling one message of a node; a timer costs nothing."""
        if not isinstance(payload, Message):
            return 0
        size = size_bytes(payload)
        handling_ns = self._model.handle.of_ns(size) + node.impairments.cpu_extra_ns
        from_here = self._host_of.get(sender, host) is host
        return handling_ns if from_here else handling_ns + self._model.receive.of_ns(size)

    def _work(self, host: Host, work_ns: int) -> None:
        """Occupy a host's core for `work_ns` plus its uncharged work on syncs and frames."""
        host.leaving, host.outbox = host.outbox, host.leaving
        work_ns += host.owes_ns
        host.owes_ns = 0
        self.busy_ns += work_ns
        self._schedule(host, DONE, work_ns)

    def _schedule(self, host: Host, stage: int, after_ns: int) -> None:
        self._world.push(self._world.now_ns + after_ns, TURN, NOBODY, host.number, stage)

    def _handle(self, host: Host) -> None:
        """Handle the messages read at the turn's start; those of nodes that were paused since keep waiting."""
        taken, host.taken = host.taken, []
        for node_id, incarnation, count in taken:
            node = self._world.nodes.get(node_id)
            if node is not None and node.incarnation == incarnation and not node.paused:
                self._world.handle_mail(node, count)
