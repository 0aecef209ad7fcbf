"""The common base of a replica's parts: a Raft server that serves a range of the keys, one of many on its server.

Each part has its own file: `sleep`, `splits`, `moves`. `replica` puts them together.
"""

from collections.abc import Sequence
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
        """Forward a command to the group's leader, which this replica is not."""

    def route_later(self, client: NodeId, command: Command) -> None:
        """Route a command again later: this group no longer holds its key."""

    def learn(self, news: Range) -> None:
        """Record a group's new range in the directory."""

    def begin_group(self, part: Part, configuration: Configuration, *, leads: bool) -> None:
        """Start a group that a split has made."""

    def new_group(self) -> int:
        """A number that no group has."""

    def tell_at(self, place: int, message: BetweenReplicas) -> None:
        """Send a message to the group that holds the key hash `place`."""

    def post(self, group: int, to: NodeId, message: BetweenReplicas, *, unsaved: bool = False) -> None:
        """Send a message to a server's replica of a group."""


class ReplicaBase(Raft):
    """A replica's state, and its differences from a Raft server that holds all keys."""

    settings: MultiRaftSettings
    machine: RangeMachine
    node: ReplicaNode

    def __init__(self, node: ReplicaNode, settings: MultiRaftSettings, server: Server, first: Range | None) -> None:
        """Set up a replica of `node.group`.

        Args:
            first: the range of an initial group; None: its range comes with its log.
        """
        bounds = (0, 0) if first is None else (first.first, first.end)
        machine = server.machine_type(group=node.group, first=bounds[0], end=bounds[1])
        super().__init__(node, settings, machine)
        self.server = server
        members = () if first is None else first.members
        self.first_members = members
        self.home = members[0] if members else None  # the server that should win the first election
        self.configuration = Configuration(tuple(sorted(members)))
        self.configurations = [(0, self.configuration)]
        self.is_removed = False  # whether a notice or the leader's silence showed that it is no longer a member
        self.reported = self.range  # the range last reported to the server

    def start(self) -> None:
        """A replica that has never seen a leader may vote at once, despite stickiness.

        The first leader of a new group needs the votes of servers that learn of the group only now. It has term 2,
        because the group's initial entries have term 1.
        """
        super().start()
        if self.term == 0 or (self.term == 1 and self.home is None):
            self.allow_votes_at_once()

    def first_candidates(self) -> Sequence[NodeId]:
        """In the order of its range, which differs from group to group, so that a region's servers share the lead."""
        return self.first_members

    @property
    def range(self) -> Range:
        """This group's range."""
        machine, configuration = self.machine, self.configuration
        return Range(
            self.node.group, machine.first, machine.end, configuration.voters, machine.version, configuration.serial
        )

    @property
    def is_member(self) -> bool:
        """Whether this replica belongs to its group, as far as it knows."""
        configuration, server = self.configuration, self.node.id  # `members` would sort, at each poll of a drain
        return not self.is_removed and (configuration.is_voter(server) or server in configuration.learners)

    @property
    def has_keys(self) -> bool:
        """Whether its range is not empty, as it is after a merge."""
        return self.machine.first < self.machine.end

    def append_own(self, function: str, value: str = "") -> None:
        """Append a command that the group issues itself."""
        self.wake()
        self.add(Entry(self.term, Command(OWN, self.log.last_index + 1, function, "", value)))

    def passes_on(self, message: BetweenReplicas) -> bool:
        """Forward a message for the leader, if another server is known to lead. Returns True unless this one leads."""
        if self.role != "leader" and self.leader is not None:
            self.node.send(self.leader, message)
        return self.role != "leader"

    def wake(self, *, is_led: bool = True) -> None:
        """Stop sleeping: a leader resumes its heartbeats, and a follower its election timer.

        Args:
            is_led: whether the group's leader still leads, as far as its server's heartbeats show.
        """
        raise NotImplementedError

    def is_idle(self) -> bool:
        """Whether this leader has nothing to do, and its followers may sleep."""
        raise NotImplementedError

    # commands

    def redirect(self, client: NodeId, command: Command, leader: NodeId | None) -> None:
        """Forward the command instead of redirecting the client: clients know servers, not groups."""
        self.server.pass_on(self.node.group, client, command, leader)

    def apply(self, command: Command, at: int) -> None:
        """A command whose key has left the group is routed to its new group."""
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
        """In the first election, the others wait one time-out for the server that should lead."""
        if self.term == 0 and self.node.id != self.home and not self.patience:
            self.patience = 1
            return False
        return super().may_stand()

    # the range

    def commit_up_to(self, index: int) -> None:
        super().commit_up_to(index)
        self.tell_range()

    def take_snapshot(self) -> None:
        """Start split-off groups first: compaction discards the configuration at the time of the split."""
        self.tell_range()
        super().take_snapshot()

    def install(self, snapshot: Any) -> None:
        super().install(snapshot)
        self.tell_range()

    def tell_range(self) -> None:
        """Report this group's range to the server, and start the groups that splits have made."""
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
