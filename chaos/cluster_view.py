"""The controller's view of a run, from emitted events alone: leaders, terms, commits, loads."""

import copy
from collections import Counter
from collections.abc import Iterable

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import is_answered
from splitbrain.actors.events.groups import InGroup
from splitbrain.actors.events.members import StartProlonged
from splitbrain.actors.history import Invoke, Return
from splitbrain.actors.load import Backlog
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.real.events import SentinelDisagrees
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology


class ClusterView:
    """The state of a cluster, as far as its events show it."""

    def __init__(self, topology: Topology, roles_of: str = "") -> None:
        self.topology = topology
        self._roles_of = roles_of
        self.now_ns = 0  # the time of the last event
        self.node: NodeId | None = None  # the node that emitted it
        self.members: tuple[NodeId, ...] = ()  # only in the view of a group, a region or a rack: its servers
        self.event_counts: dict[str, int] = {}  # number of events, by class name
        self.leaders: list[NodeId] = []  # nodes that believe they are leader, most recently elected last
        self._in_leader_role: set[NodeId] = set()  # by their own last word, even if clients no longer find them
        self.elections = self.changes = 0  # a change: the elected node differs from the previous one
        self.elected: NodeId | None = None  # the last elected leader
        self.candidacies = self.followings = 0  # a following: a server enters a term that another server began
        self._terms: dict[NodeId, int] = {}  # the last term that each server has emitted since its start
        self.term = 0
        self.crashes = self.recoveries = 0
        self.invoked = self.failed = 0  # operations that began; operations that ended unanswered
        self.ended = 0
        self.waiting: dict[NodeId, int] = {}  # arrivals without a free client, by client node
        self.committed: dict[NodeId, int] = {}
        self.heard: dict[NodeId, int] = {}  # number of events by server, without role changes, starts and stops
        self.last: dict[str, Event] = {}  # the last event of each kind, by class name
        self._reached: list[tuple[int, int]] = []  # (commit index, when the first server reached it), ascending
        several = len(topology.services) > 1 and not topology.focus
        self.groups: dict[int, ClusterView] = {}  # one view per group, for a service with many groups
        self._leading: Counter[NodeId] = Counter()  # how many groups each server leads
        self._services = {name: ClusterView(topology.only(name)) for name in topology.services} if several else {}

    def of(self, service: str) -> ClusterView:
        """The view of one service and its clients."""
        return self._services.get(service, self)

    @property
    def roles(self) -> ClusterView:
        """The view in which a role without `of` is resolved: that of the service `roles_of`, or else this one."""
        return self.of(self._roles_of)

    def within(self, servers: Iterable[NodeId]) -> ClusterView:
        """A snapshot of the servers in one region or rack, for resolving a target."""
        view = copy.copy(self)
        view.members = tuple(sorted(set(self.servers).intersection(servers)))
        view.leaders = [node for node in self.leaders[-1:] if node in view.members]
        view.heard = {node: self.heard[node] for node in view.members if node in self.heard}
        return view

    @property
    def servers(self) -> tuple[NodeId, ...]:
        """The servers of the service; in a group's view, those that have emitted an event about the group."""
        return self.members or tuple(self.topology.servers)

    @property
    def leader(self) -> NodeId | None:
        """The last elected leader that has not stepped down or crashed."""
        return self.leaders[-1] if self.leaders else None

    def believes_it_leads(self, node: NodeId) -> bool:
        """Whether a server has been elected, in any group, and has neither stepped down nor crashed."""
        return node in self._in_leader_role or any(group.believes_it_leads(node) for group in self.groups.values())

    def observe(self, node: NodeId, event: Event, time_ns: int) -> None:
        """Update the view by one event."""
        if self._services:
            self._services[self.topology.service_of(node)].observe(node, event, time_ns)
        self.now_ns = max(self.now_ns, time_ns)
        self.node, kind = node, type(event).__name__
        self.event_counts[kind] = self.event_counts.get(kind, 0) + 1
        self.last[kind] = event
        if isinstance(event, NodeStarted | NodeStopped):
            for group in self.groups.values():
                self._observe_in(group, node, event, time_ns)
        match event:
            case RoleChanged():
                self._role(node, event)
            case InGroup():
                self._in_group(node, event, time_ns)
            case SentinelDisagrees():  # a fault at the leader means the primary that clients find
                self._forget_leader(node)
            case NodeStopped():
                self.crashes += 1
                self._in_leader_role.discard(node)
                self._forget_leader(node)
                self.committed.pop(node, None)
            case NodeStarted():
                self.recoveries += event.incarnation > 0
                self._terms.pop(node, None)
            case Invoke():
                self.invoked += 1
            case Return():
                self.ended += 1
                self.failed += not is_answered(event)
            case Backlog():
                self.waiting[node] = event.arrivals
            case StartProlonged():  # it only explains a run, and must not change which server is the hottest
                pass
            case _:
                self._other(node, event)

    def hottest(self) -> tuple[NodeId, ...]:
        """The server that has emitted most events; none before the first event."""
        return (max(self.heard, key=lambda node: (self.heard[node], -node)),) if self.heard else ()

    def field_value(self, kind: str, field: str) -> float:
        """A field of the last event of a kind that any node emitted; nan if there was none, or it is not a number."""
        value = getattr(self.last.get(kind), field, None)
        return value if isinstance(value, int | float) else float("nan")

    def lag_ns(self) -> int:
        """For how long the slowest server has lacked an entry that another committed."""
        behind = min((self.committed.get(node, 0) for node in self.topology.servers), default=0)
        since = next((time_ns for index, time_ns in self._reached if index > behind), None)
        while self._reached and self._reached[0][0] <= behind:
            self._reached.pop(0)
        return 0 if since is None else self.now_ns - since

    def _role(self, node: NodeId, event: RoleChanged) -> None:
        self.term = max(self.term, event.term)
        self.candidacies += event.role == "candidate"
        self.followings += event.role == "follower" and event.term > self._terms.get(node, event.term)
        self._terms[node] = event.term
        self._forget_leader(node)
        self._in_leader_role.discard(node)
        if event.role == "leader":
            self._in_leader_role.add(node)
            self.leaders.append(node)
            self.elections += 1
            self.changes += self.elected not in (None, node)
            self.elected = node

    def _in_group(self, node: NodeId, event: InGroup, time_ns: int) -> None:
        """Update a group's view and the totals over all groups. The server that leads most groups is the leader."""
        group = self.groups.setdefault(event.group, ClusterView(self.topology))
        if node not in group.members:
            group.members = tuple(sorted((*group.members, node)))
        self._observe_in(group, node, event.event, time_ns)
        if isinstance(event.event, RoleChanged):
            leading = self._leading
            self.leaders = sorted(+leading, key=lambda leader: (leading[leader], -leader))
            self.term = max(self.term, group.term)
        else:
            self.last[type(event.event).__name__] = event.event
            self.heard[node] = self.heard.get(node, 0) + 1

    def _observe_in(self, group: ClusterView, node: NodeId, event: Event, time_ns: int) -> None:
        """Pass an event to a group's view. Totals are updated by the difference, because there may be many groups."""
        leader, sums = group.leader, (group.elections, group.changes, group.candidacies)
        group.observe(node, event, time_ns)
        if group.leader != leader:
            self._leading.update(() if group.leader is None else (group.leader,))
            self._leading.subtract(() if leader is None else (leader,))
        self.elections += group.elections - sums[0]
        self.changes += group.changes - sums[1]
        self.candidacies += group.candidacies - sums[2]

    def _forget_leader(self, node: NodeId) -> None:
        if node in self.leaders:
            self.leaders.remove(node)

    def _other(self, node: NodeId, event: Event) -> None:
        if node in self.topology.servers:
            self.heard[node] = self.heard.get(node, 0) + 1
        if type(event).__name__ == "Committed":
            index: int = event.index  # type: ignore[attr-defined]
            self.committed[node] = index
            if not self._reached or index > self._reached[-1][0]:
                self._reached.append((index, self.now_ns))
