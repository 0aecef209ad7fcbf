"""etcd's --strict-reconfig-check (`mayAddMember` and `mayRemoveMember` in etcdserver/server.go).

etcd also counts the members that have never started. None of those is connected, so that rule is left out here.
"""

from typing import Any, ClassVar

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.operator import TEMPORARY_SUFFIX, ChangeMembers
from splitbrain.actors.protocols.raft.like_etcd.connections import DIAL_EVERY_NS, Connections, StreamPing, StreamPong
from splitbrain.actors.protocols.raft.like_etcd.requests import EtcdLikeRaft
from splitbrain.actors.protocols.raft.messages import Reconfigure
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.refusals import ConnectionReset
from splitbrain.actors.settings import SECOND
from splitbrain.actors.state.configuration import Configuration, InvalidChange, Target
from splitbrain.actors.state.quorum import majority

HEALTHY_NS = 5 * SECOND  # HealthInterval
NOT_ALL_CONNECTED = f"not all voters have been connected to the leader for 5 s{TEMPORARY_SUFFIX}"
NO_QUORUM_CONNECTED = f"too few of the other voters have been connected to the leader for 5 s{TEMPORARY_SUFFIX}"
OVERTAKEN = "a later command names the same server"


class ReconfigCheckingRaft(EtcdLikeRaft):
    """Changes one voter at a time, and refuses a change that may cost the quorum.

    It is a class of its own because the fabric sends resets to every class that handles them, which changes its runs.
    """

    volatile: ClassVar = {**EtcdLikeRaft.volatile, "connections": Connections, "latest": dict[NodeId, int]}

    def __init__(self, node: Node, settings: RaftSettings) -> None:
        super().__init__(node, settings)
        self.connections = Connections()
        self.latest: dict[NodeId, int] = {}  # the last command that names each server

    def start(self) -> None:
        super().start()
        self.on_dial()

    # the check

    def on_change_members(self, sender: NodeId, change: ChangeMembers) -> None:
        """A refused command is resent for some time, and must not undo a later one."""
        named = (*change.coming, *change.leaving)
        self.latest |= {node: max(change.command, self.latest.get(node, -1)) for node in named}
        if all(self.latest[node] == change.command for node in named):
            super().on_change_members(sender, change)
        elif self.order_of(change.command) is None:
            self.refuse(change.command, OVERTAKEN)

    def next_step(self, target: Target, goal: Reconfigure) -> Configuration | None:
        """Removals come first, as etcd advises, and the leader's own is the last of them."""
        voters, wanted = set(self.configuration.voters), set(target.voters)
        if goal.joint or voters == wanted:
            return super().next_step(target, goal)
        if leaving := voters - wanted:
            changed = min(leaving - {self.node.id} or leaving)
            self.check_removal(changed)
        else:
            changed = min(wanted - voters)
            self.check_addition()
        return super().next_step(_on_the_way(self.configuration, target, voters ^ {changed}), goal)

    def check_addition(self) -> None:
        if self.healthy_voters() < len(self.configuration.voters):
            raise InvalidChange(NOT_ALL_CONNECTED)

    def check_removal(self, voter: NodeId) -> None:
        """A voter that is down may always go. etcd takes any other for one of the healthy ones."""
        is_down = voter != self.node.id and voter not in self.connections.streams
        if not is_down and self.healthy_voters() - 1 < majority(len(self.configuration.voters) - 1):
            raise InvalidChange(NO_QUORUM_CONNECTED)

    def healthy_voters(self) -> int:
        healthy = {self.node.id, *self.connections.open_since(self.node.monotonic_ns() - HEALTHY_NS)}
        return len(healthy.intersection(self.configuration.voters))

    # streams, which don't wait for the main loop

    def on_dial(self) -> None:
        self.outer_node.set_timer("dial", DIAL_EVERY_NS)
        self.connections.ping(self.outer_node, () if self.is_outside_cluster() else self.others())

    def on_stream_ping(self, peer: NodeId, _: StreamPing) -> None:
        self.outer_node.send_unsaved(peer, StreamPong(self.node.incarnation))

    def on_stream_pong(self, peer: NodeId, pong: StreamPong) -> None:
        self.connections.hear(peer, pong.incarnation, self.node.monotonic_ns())

    def on_connection_reset(self, peer: NodeId, _: ConnectionReset) -> None:
        self.connections.close(peer)

    handlers: ClassVar[dict[Any, Any]] = {
        **EtcdLikeRaft.handlers,
        StreamPing: on_stream_ping,
        StreamPong: on_stream_pong,
        ConnectionReset: on_connection_reset,
    }
    timers: ClassVar[dict[str, Any]] = {**EtcdLikeRaft.timers, "dial": on_dial}


def _on_the_way(now: Configuration, target: Target, voters: set[NodeId]) -> Target:
    """The target with these voters. Learners stay until their turn to vote comes."""
    learners = {*target.learners, *(node for node in now.learners if node in target.voters)} - voters
    witnesses = {*target.witnesses, *now.witnesses} & voters
    return Target(tuple(sorted(voters)), tuple(sorted(learners)), tuple(sorted(witnesses)))
