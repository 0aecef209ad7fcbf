"""The node of one group's replica: a part of its server, with timers and logs of its own."""

from collections.abc import Sequence
from random import Random
from typing import Any, Protocol

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup, RangeChanged, RoleInGroup
from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.inner_node import NO_TIMER_VALUES, InnerNode
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Node, Stored
from splitbrain.actors.protocols.multi_raft.group_timers import GroupTimers
from splitbrain.actors.request import Redirect, Reply

TO_CLIENTS = (Reply, Redirect)


class Host(Protocol):
    """What a replica's node needs of the server."""

    node: Node
    alarms: GroupTimers
    beating: set[int]  # groups whose heartbeat goes out with the server's next one
    touched: set[int]  # groups whose replicas may have changed since the last check
    ready: set[int]  # groups whose replicas were found caught up, in their current role
    load_changed: bool  # whether the server's load may have changed since the last heartbeat

    def post(self, group: int, to: NodeId, message: Any, *, unsaved: bool = False) -> None:
        """Send a message to a server's replica of this group, in the next batch for that server."""

    def save_snapshot(self, group: int, state: Any, *, log: str, drop: int) -> None:
        """Save a group's snapshot, and drop the first `drop` items of its log."""


class ReplicaNode(InnerNode):
    """The `Node` of one replica. Each group has its own logs and facts on the server's disk, and shares its syncs."""

    def __init__(self, server: Host, group: int, stored: Stored) -> None:
        super().__init__(server.node)
        self.server = server
        self.group = group
        self.incarnation, self.peers = self.node.incarnation, self.node.peers
        self.stored = stored

    def random(self, name: str) -> Random:
        return self.node.random(scoped(name, self.group))

    def emit(self, event: Event) -> None:
        self.server.touched.add(self.group)
        if isinstance(event, RoleChanged | MembersChanged | RangeChanged):
            self.server.load_changed = True
            self.server.ready.discard(self.group)
        kind = RoleInGroup if isinstance(event, RoleChanged) else InGroup
        self.node.emit(kind(self.group, event))  # type: ignore[arg-type]  # Raft's events are all in the union

    def send(self, to: NodeId, message: Message) -> None:
        if isinstance(message, TO_CLIENTS):
            self.node.send(to, message)
        else:
            self.server.post(self.group, to, message)

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        if isinstance(message, TO_CLIENTS):
            self.node.send_unsaved(to, message)
        else:
            self.server.post(self.group, to, message, unsaved=True)

    def set_timer(self, name: str, after_ns: int, value: object = None) -> None:
        if value is not None:
            raise TypeError(NO_TIMER_VALUES)
        if name == "heartbeat":  # the server sends those of all groups together
            self.server.beating.add(self.group)
        else:
            self.server.alarms.set((self.group, name), after_ns)

    def cancel_timer(self, name: str, value: object = None) -> None:
        if value is not None:
            raise TypeError(NO_TIMER_VALUES)
        if name == "heartbeat":
            self.server.beating.discard(self.group)
        else:
            self.server.alarms.cancel((self.group, name))

    def load(self) -> Stored:
        return self.stored

    def save(self, **facts: Any) -> None:
        self.server.touched.add(self.group)
        self.node.save(**{scoped(name, self.group): value for name, value in facts.items()})

    def append(self, log: str, items: Sequence[Any]) -> None:
        self.server.touched.add(self.group)
        self.node.append(scoped(log, self.group), items)

    def cut(self, log: str, length: int) -> None:
        self.node.cut(scoped(log, self.group), length)

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        self.server.save_snapshot(self.group, state, log=scoped(log, self.group), drop=drop)


def scoped(name: str, group: int) -> str:
    """The name of a group's log, fact or random stream on its server."""
    return f"{name}/{group}"


def split_scoped(name: str) -> tuple[str, int]:
    """Split a name that `scoped` made into the plain name and the group."""
    local_name, _, group = name.rpartition("/")
    return local_name, int(group)


class GroupLogs(dict[str, Any]):
    """The types of log items, where each group has logs of its own."""

    def __missing__(self, name: str) -> Any:
        return self[name.rpartition("/")[0]] if "/" in name else self._raise_unknown(name)

    def _raise_unknown(self, name: str) -> Any:
        raise KeyError(name)
