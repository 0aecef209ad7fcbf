"""The levers that a fault may pull, on either fabric.

The state in force is kept here as data (rules on links, nodes that are down or paused, nodes' impairments); a fabric
carries out each change. Each lever returns its cure, and overlapping faults add up: a node comes back when the
last fault that holds it is over.
"""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import TypeAlias, TypeVar

import msgspec

from splitbrain.actors.load import Load, loads_together
from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.models.disk import Damage
from splitbrain.cluster.models.hosts import pack_hosts
from splitbrain.cluster.models.link_rule import LinkRule as LinkRule  # imported here for faults, which use both
from splitbrain.cluster.models.node_impairments import NodeImpairments, combined
from splitbrain.cluster.topology import Topology

Heal: TypeAlias = Callable[[], None]
"""Ends the fault whose primitive returned it."""
Asked = TypeVar("Asked", bound=Message)


class Control(ABC):
    """The levers. A fabric implements the abstract methods; a fault calls the others."""

    def __init__(self, topology: Topology, density: int = 1) -> None:
        self.topology = topology
        self._hosts = tuple(pack_hosts(topology, density).values())
        self._laid: dict[int, tuple[LinkRule, ...]] = {}
        self._numbers = 0
        self._commands = 0
        self._fresh_commands: list[int] = []
        self._injection = -1
        self._down: Counter[NodeId] = Counter()
        self._paused: Counter[NodeId] = Counter()
        self._left_out: Counter[NodeId] = Counter()
        self._impairments: dict[NodeId, dict[int, NodeImpairments]] = {}
        self._damages: dict[NodeId, Damage] = {}
        self._loads: dict[int, Load] = {}

    @contextmanager
    def injecting(self, injection: int) -> Iterator[None]:
        """Assign all rules made within the context to this injection of a fault."""
        before, self._injection = self._injection, injection
        try:
            yield
        finally:
            self._injection = before

    def rules(self) -> tuple[LinkRule, ...]:
        """All rules in force, in the order in which they were added."""
        return tuple(rule for rules in self._laid.values() for rule in rules)

    def host_mates(self, nodes: Iterable[NodeId]) -> tuple[NodeId, ...]:
        """All nodes of these nodes' hosts, in order of id."""
        asked = set(nodes)
        return tuple(sorted(mate for host in self._hosts if asked & set(host) for mate in host))

    def is_down(self, node: NodeId) -> bool:
        """Whether a fault has crashed this node, and is not healed yet."""
        return self._down[node] > 0

    def is_paused(self, node: NodeId) -> bool:
        """Whether a fault has paused this node, and is not healed yet."""
        return self._paused[node] > 0

    def is_away(self, node: NodeId) -> bool:
        """Whether a node is no use to a quorum: it is down, paused or no member, or its disk is about to stop it."""
        impairments = self.impairments(node)
        failing = impairments.fsync_fails or impairments.tears_write
        return failing or self.is_down(node) or self.is_paused(node) or self.is_left_out(node)

    def lay(self, rules: tuple[LinkRule, ...]) -> Heal:
        """Add rules to the links; the cure removes them."""
        number = self._numbers
        self._numbers += 1
        self._laid[number] = tuple(msgspec.structs.replace(rule, injection=self._injection) for rule in rules)
        self.apply_rules(self.rules())

        def heal() -> None:
            if self._laid.pop(number, None) is not None:
                self.apply_rules(self.rules())

        return heal

    def crash(self, nodes: Iterable[NodeId]) -> Heal:
        """Stop nodes at once: volatile state and what their disks had not synced is lost. The cure restarts them."""
        return self._hold(self._down, tuple(nodes), self.stop_nodes, self.start_nodes)

    def pause(self, nodes: Iterable[NodeId]) -> Heal:
        """Pause nodes: messages wait, timers fire late. The cure lets them go on."""
        return self._hold(self._paused, tuple(nodes), self.pause_nodes, self.resume_nodes)

    def release_nodes(self) -> None:
        """Resume all paused nodes and start all stopped ones, whichever faults hold them."""
        for held, release in ((self._paused, self.resume_nodes), (self._down, self.start_nodes)):
            nodes = tuple(sorted(+held))
            held.clear()
            if nodes:
                release(nodes)

    def leave_out(self, nodes: Iterable[NodeId]) -> Heal:
        """Note that a fault keeps these nodes out of the cluster: they run, but count for no quorum."""
        return self._hold(self._left_out, tuple(nodes), lambda _: None, lambda _: None)

    def is_left_out(self, node: NodeId) -> bool:
        return self._left_out[node] > 0

    def slow_fsync(self, nodes: Iterable[NodeId], extra_ns: int) -> Heal:
        """Let every fsync that begins from now on take longer."""
        return self.impair(nodes, NodeImpairments(fsync_extra_ns=extra_ns))

    def fsync_extra_ns(self, node: NodeId) -> int:
        """How much longer this node's fsyncs take at present."""
        return self.impairments(node).fsync_extra_ns

    def impair(self, nodes: Iterable[NodeId], impairments: NodeImpairments) -> Heal:
        """Impair nodes, through restarts too; the cure ends it."""
        number, sick = self._numbers, tuple(nodes)
        self._numbers += 1
        if impairments.inbox:
            impairments = msgspec.structs.replace(impairments, injection=self._injection)
        for node in sick:
            self._impairments.setdefault(node, {})[number] = impairments
        self.apply_impairments({node: self.impairments(node) for node in sick})

        def heal() -> None:
            for node in sick:
                self._impairments[node].pop(number, None)
            self.apply_impairments({node: self.impairments(node) for node in sick})

        return _once(heal)

    def impairments(self, node: NodeId) -> NodeImpairments:
        """How a node is impaired at present, by all faults together."""
        return combined(self._impairments.get(node, {}).values())

    def ail(self, nodes: Iterable[NodeId], ailment: NodeImpairments) -> Heal:
        """`impair`, by its name in release 0.1."""
        return self.impair(nodes, ailment)

    def ailment(self, node: NodeId) -> NodeImpairments:
        """`impairments`, by its name in release 0.1."""
        return self.impairments(node)

    def is_starting(self, node: NodeId) -> bool:
        """Whether a node is still starting: on Ray its process takes a while."""
        return False

    def traffic(self) -> Traffic | None:
        """The messages of the run so far; None if hosts journal their own counts from time to time."""
        return None

    def damage(self, nodes: Iterable[NodeId], damage: Damage) -> None:
        """Damage the disks of nodes that are down; they notice it at their start. An empty disk stays empty."""
        self._damages.update({node: damage for node in nodes if self._damages.get(node) != "wiped"})

    def take_damage(self, node: NodeId) -> Damage | None:
        """Return and forget the damage to do to a node's disk before it starts."""
        return self._damages.pop(node, None)

    def load(self, load: Load) -> Heal:
        """Add a load to all clients, besides the present ones; the cure removes it."""
        number, clients = self._numbers, tuple(self.topology.clients)
        self._numbers += 1
        self._loads[number] = msgspec.structs.replace(load, reconnect=False)
        self.deliver(clients, msgspec.structs.replace(self.loads(), reconnect=load.reconnect))

        def heal() -> None:
            del self._loads[number]
            self.deliver(clients, self.loads())

        return _once(heal)

    def numbered(self, command: Asked) -> Asked:
        """An operator's command with its number in the run, which all its copies carry; see `actors/operator.py`."""
        if "command" not in command.__struct_fields__:
            return command
        number = self._commands
        self._commands += 1
        self._fresh_commands.append(number)
        return msgspec.structs.replace(command, command=number)

    def fresh_commands(self) -> list[int]:
        """The numbers given since the last call."""
        fresh, self._fresh_commands = self._fresh_commands, []
        return fresh

    def loads(self) -> Load:
        """All loads on the clients at present, together."""
        return loads_together(self._loads.values())

    @property
    @abstractmethod
    def now_ns(self) -> int:
        """The time since the run's start; all earlier calls of levers have taken effect."""

    @abstractmethod
    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        """Deliver a message without a sender to these nodes at once, such as a new load to clients."""

    def _hold(
        self,
        held: Counter[NodeId],
        nodes: tuple[NodeId, ...],
        begin: Callable[[tuple[NodeId, ...]], None],
        end: Callable[[tuple[NodeId, ...]], None],
    ) -> Heal:
        fresh = tuple(node for node in nodes if not held[node])
        held.update(nodes)
        if fresh:
            begin(fresh)

        def release() -> None:
            held.subtract(nodes)
            freed = tuple(node for node in nodes if not held[node])
            if freed:
                end(freed)

        return _once(release)

    @abstractmethod
    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        """Put exactly these rules on the links."""

    @abstractmethod
    def stop_nodes(self, nodes: tuple[NodeId, ...]) -> None: ...

    @abstractmethod
    def start_nodes(self, nodes: tuple[NodeId, ...]) -> None: ...

    @abstractmethod
    def pause_nodes(self, nodes: tuple[NodeId, ...]) -> None: ...

    @abstractmethod
    def resume_nodes(self, nodes: tuple[NodeId, ...]) -> None: ...

    @abstractmethod
    def apply_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        """Replace the impairments of these nodes by these."""


def _once(action: Heal) -> Heal:
    done = False

    def heal() -> None:
        nonlocal done
        if not done:
            done = True
            action()

    return heal
