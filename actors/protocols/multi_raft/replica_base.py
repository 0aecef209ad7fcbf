"""The common base of a replica's parts: a Raft server that answers for a range of the keys, one of many on its server.

Each part has its own file: `sleep`, `splits`, `moves`. `replica` puts them together.
"""

from typing import Any, ClassVar, Protocol

from splitbrain.actors.client import Command, Reply
from splitbrain.actors.events.groups import RangeChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.multi_raft.machine import ELSEWHERE, OWN, Part, RangeMachine
from splitbrain.actors.protocols.multi_raft.messages import BetweenReplicas
from splitbrain.actors.protocols.multi_raft.neighbours import Neighbours
from splitbrain.actors.protocols.multi_raft.ranges import Range
from splitbrain.actors.protocols.multi_raft.replica_node import ReplicaNode
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import Entry


class Server(Protocol):
    """The interface of the server that a replica uses."""

    neighbours: Neighbours
    machine_type: ClassVar[type[RangeMachine]]

    def pass_on(self, group: int, client: NodeId, command: Command, leader: NodeId | None) -> None:
        """This replica does not lead its group: hand a command to the one that does."""

    def route_later(self, client: NodeId, command: Command) -> None:
        """This group does not hold a command's key any more: find the one that does."""

    def learn(self, news: Range) -> None:
        """A group holds another range from now on."""

    def begin_group(self, part: Part, configuration: Configuration, *, leads: bool) -> None:
        """A split has made a new group."""

    def new_group(self) -> int:
        """A number that no group has."""

    def tell_at(self, place: int, message: BetweenReplicas) -> None:
        """Send a message to the group that holds a place."""

    def post(self, group: int, to: NodeId, message: BetweenReplicas, *, unsaved: bool = False) -> None:
        """Send a message to a server's replica of a group."""


class ReplicaBase(Raft):
    """A replica's state, and its differences from a Raft server that holds all keys."""

    settings: MultiRaftSettings
    machine: RangeMachine
    node: ReplicaNode

    def __init__(self, node: ReplicaNode, settings: MultiRaftSettings, server: Server, first: Range | None) -> None:
        """Args:
        first: the range of an initial group; None: its range comes with its log.
        """
        places = (0, 0) if first is None else (first.first, first.end)
        machine = server.machine_type(group=node.group, first=places[0], end=places[1])
        super().__init__(node, settings, machine)
        self.server = server
        members = () if first is None else first.members
        self.home = members[0] if members else None  # the server that should win the first election
        self.configuration = Configuration(tuple(sorted(members)))
        self.configurations = [(0, self.configuration)]
        self.is_removed = False  # this server is no member any more, by a notice or by the leader's silence
        self.reported = self.range  # the range last reported to the server

    def start(self) -> None:
        """See `RaftBase.start`: a replica that has never seen a leader may vote at once, despite stickiness.

        The first leader of a new group needs the votes of servers that hear of the group only now. It has term 2,
        because the group's initial entries have term 1.
        """
        super().start()
        if self.term == 0 or (self.term == 1 and self.home is None):
            self.heard_ns -= self.settings.election_timeout_ns[0]

    @property
    def range(self) -> Range:
        """This group's range."""
        machine, now = self.machine, self.configuration
        return Range(self.node.group, machine.first, machine.end, now.voters, machine.version, now.serial)

    @property
    def is_member(self) -> bool:
        """Whether this replica belongs to its group, as far as it knows."""
        return not self.is_removed and self.node.id in self.configuration.members

    def append_own(self, function: str, value: str = "") -> None:
        """Append a command of the group itself."""
        self.wake()
        self.add(Entry(self.term, Command(OWN, self.log.last_index + 1, function, "", value)))

    def passes_on(self, message: BetweenReplicas) -> bool:
        """Forward a leader's message to the leader, if known, unless this replica leads. True if it does not lead."""
        if self.role != "leader" and self.leader is not None:
            self.node.send(self.leader, message)
        return self.role != "leader"

    def wake(self, *, is_led: bool = True) -> None:
        """Go on with heartbeats, or wait for them.

        Args:
            is_led: whether the group's leader still leads, as far as its server's life signs show.
        """
        raise NotImplementedError

    def is_idle(self) -> bool:
        """Whether this leader has nothing to do, and its followers may sleep."""
        raise NotImplementedError

    # commands

    def redirect(self, client: NodeId, command: Command, leader: NodeId | None) -> None:
        """See `Clients.redirect`: clients know servers, not groups."""
        self.server.pass_on(self.node.group, client, command, leader)

    def apply(self, command: Command, at: int) -> None:
        """See `Replication.apply`: a command whose key has left the group is routed to its new group."""
        error, value = self.machine.apply(command, at)
        waiting = self.waiting.pop(at, None)
        if waiting is None:
            return
        self.uncommitted_bytes -= waiting.size_bytes
        if error == ELSEWHERE:
            self.server.route_later(waiting.client, command)
        else:
            self.post(waiting.client, Reply(command.process, command.serial, error, value))

    def read_here(self, client: NodeId, command: Command) -> None:
        if self.machine.holds(command.key):
            super().read_here(client, command)
        else:
            self.server.route_later(client, command)

    def may_stand(self) -> bool:
        """See `Elections.may_stand`: in the first election the others wait for the server that should lead."""
        if self.term == 0 and self.node.id != self.home and not self.patience:
            self.patience = 1
            return False
        return super().may_stand()

    # the range

    def commit_up_to(self, index: int) -> None:
        super().commit_up_to(index)
        self.tell_range()

    def take_snapshot(self) -> None:
        """See `Snapshots.take_snapshot`: afterwards the members at the time of a split are forgotten."""
        self.tell_range()
        super().take_snapshot()

    def install(self, snapshot: Any) -> None:
        super().install(snapshot)
        self.tell_range()

    def tell_range(self) -> None:
        """Report this group's range to the server, and begin the groups that splits have made."""
        machine = self.machine
        born, machine.born = machine.born, []
        for at, part in born:
            self.server.begin_group(part, self.configuration_at(at), leads=self.role == "leader")
        before, self.reported = self.reported, self.range
        if self.reported.version != before.version:
            self.node.emit(RangeChanged(machine.first, machine.end, machine.version))
        if self.reported != before:
            self.server.learn(self.reported)

    handlers: ClassVar[dict[Any, Any]] = Raft.handlers
    quick: ClassVar = {}
