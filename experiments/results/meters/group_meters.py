"""Prometheus gauges of services that have many replica groups, such as Raft groups or a log's partitions."""

from collections import Counter, defaultdict
from collections.abc import Iterator

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.message import NodeId

MAX_GROUPS = 100  # per service, groups with their own series; each series costs Prometheus memory


class GroupMeters:
    """Follows the groups of one service. The first MAX_GROUPS that report a role have their own series."""

    def __init__(self) -> None:
        self.led: dict[NodeId, set[int]] = defaultdict(set)  # the groups that each node believes it leads
        self._leaders: Counter[int] = Counter()  # by group; only counts above 0
        self._terms: dict[int, int] = {}
        self._committed: dict[int, int] = {}
        self._exported: list[int] = []
        self._term_max = 0

    def observe(self, node: NodeId, event: InGroup) -> None:
        """Count an event of a group."""
        group, inner = event.group, event.event
        if isinstance(inner, Committed):
            self._committed[group] = max(inner.index, self._committed.get(group, 0))
        elif isinstance(inner, RoleChanged):
            if group not in self._terms and len(self._exported) < MAX_GROUPS:
                self._exported.append(group)
            self._terms[group] = max(inner.term, self._terms.get(group, 0))
            self._term_max = max(inner.term, self._term_max)
            self._step_down(node, group)
            if inner.role == "leader":
                self.led[node].add(group)
                self._leaders[group] += 1

    def stopped(self, node: NodeId) -> None:
        """Record that a node has stopped, and so leads no group any more."""
        for group in list(self.led.get(node, ())):
            self._step_down(node, group)

    def _step_down(self, node: NodeId, group: int) -> None:
        if group in self.led[node]:
            self.led[node].remove(group)
            self._leaders[group] -= 1
            if not self._leaders[group]:
                del self._leaders[group]

    def gauges(self) -> Iterator[tuple[str, int, dict[str, str]]]:
        """(family, value, labels) of the totals over all groups, and of each group that has its own series."""
        yield "splitbrain_groups", len(self._terms), {}
        yield "splitbrain_groups_led", len(self._leaders), {}
        yield "splitbrain_groups_term_max", self._term_max, {}
        yield "splitbrain_groups_omitted", len(self._terms) - len(self._exported), {}
        for group in self._exported:
            labels = {"replica_group": str(group)}
            yield "splitbrain_group_leaders", self._leaders[group], labels
            yield "splitbrain_group_term", self._terms[group], labels
            if group in self._committed:
                yield "splitbrain_group_commit_index", self._committed[group], labels
