"""The fault primitives: what a fault can do to links, nodes, disks and clients, on either fabric.

The current state is kept here as data (rules on links, nodes that are down or paused, nodes' impairments); a fabric
applies each change. Each primitive returns a function that heals it. Overlapping faults add up: a node comes back when
the last fault that affects it is healed.
"""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Annotated, Literal, TypeAlias, TypeVar

import msgspec

from splitbrain.actors.load import Load, loads_together
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.settings import DurationNs, Settings
from splitbrain.cluster.drains import Drains
from splitbrain.cluster.fault_description import ON_DISKS, Action, TimedAction, actions_of_impairments, actions_of_rule
from splitbrain.cluster.journal import Links, Traffic
from splitbrain.cluster.models.disk import Damage
from splitbrain.cluster.models.distributions import Distribution, median_ns
from splitbrain.cluster.models.hosts import pack_hosts
from splitbrain.cluster.models.link_rule import LinkRule as LinkRule  # imported here for faults, which use both
from splitbrain.cluster.models.link_rule import LinkTrouble, troubles_of
from splitbrain.cluster.models.node_impairments import NodeImpairments, combined
from splitbrain.cluster.topology import Topology

if TYPE_CHECKING:
    from splitbrain.cluster.models.power_cut import PowerCut
    from splitbrain.cluster.shell import Shell

Heal: TypeAlias = Callable[[], None]
"""A function that undoes the fault primitive that returned it."""
Asked = TypeVar("Asked", bound=Message)
CallKind: TypeAlias = Literal[
    "write", "sync", "create", "truncate", "rename", "unlink", "link", "mkdir", "rmdir", "send"
]


class CallPattern(Settings, frozen=True, kw_only=True, omit_defaults=True):
    """Some system calls of a real server."""

    call: CallKind  # their kind
    file: str | None = None  # a pattern of its name, or of its path in the server's folder, such as wal/*.log
    to: Literal["client", "server"] | None = None  # who is at the other end of a send over TCP

    def problems(self) -> list[tuple[str, str]]:
        if self.call == "send":
            return [] if self.file is None else [("file", "a send has no file; write to: client, or to: server")]
        return [] if self.to is None else [("to", f"only a send has a receiver; choose a {self.call} by its file")]


class DuringCall(CallPattern, frozen=True, kw_only=True):
    """The system call before which a fault hits a real server in virtual time."""

    after: CallPattern | None = None  # what the server's last call must have been
    count: Annotated[int, msgspec.Meta(ge=1)] = 1  # which of the matching calls, counted from the step's start
    within_ns: DurationNs | None = None  # give up if it has not come by then; else at the end of the run


class CallWait:
    """The state of a step that waits for a call."""

    def __init__(self, during: DuringCall) -> None:
        self.during = during
        self.calls = 0  # that have matched so far
        self.node: NodeId | None = None  # the one that has halted


class Control(ABC):
    """The fault primitives. A fault calls the concrete methods; a fabric implements the abstract ones."""

    shell: Shell  # only in a run of real servers
    has_containers = False  # whether its servers are real ones
    allows_empty = False  # whether the step that is being injected has `allow_empty`
    can_stop_starting = False  # whether a fault may take down a server that is still starting

    def __init__(self, topology: Topology, density: int = 1) -> None:
        self.topology = topology
        self.drains = Drains()
        self._density = density
        self._rule_sets: dict[int, tuple[LinkRule, ...]] = {}
        self._fresh_links: dict[int, dict[Links, None]] = {}  # by injection, each once and in order
        self._troubles: dict[int, list[LinkTrouble]] = {}  # of the rules that were removed, by injection
        self._disk_actions: dict[int, list[TimedAction]] = {}  # of the impairments that were lifted, likewise
        self._numbers = 0
        self.commands: dict[int, Message] = {}  # the operator's, by number
        self._fresh_commands: list[int] = []
        self._injection = -1
        self._actions: list[Action] = []  # of the current call of `injecting`
        self._down: Counter[NodeId] = Counter()
        self._killed: Counter[NodeId] = Counter()  # those of them whose machine refuses requests
        self._paused: Counter[NodeId] = Counter()
        self._left_out: Counter[NodeId] = Counter()
        self._impairments: dict[NodeId, dict[int, NodeImpairments]] = {}
        self._damages: dict[NodeId, Damage] = {}
        self._loads: dict[int, Load] = {}

    @contextmanager
    def injecting(self, injection: int, *, allows_empty: bool = False) -> Iterator[list[Action]]:
        """Assign all rules and restarts made within the context to this injection. Yields a list of what it does."""
        before = self._injection, self._actions
        self._injection, self._actions = injection, []
        self.allows_empty = allows_empty
        try:
            yield self._actions
        finally:
            self._injection, self._actions = before

    def rules(self) -> tuple[LinkRule, ...]:
        """All active rules, in the order in which they were added."""
        return tuple(rule for rules in self._rule_sets.values() for rule in rules)

    def host_mates(self, nodes: Iterable[NodeId]) -> tuple[NodeId, ...]:
        """All nodes that share a host with any of `nodes`, these included, in order of id."""
        given = set(nodes)
        hosts = pack_hosts(self.topology, self._density).values()
        return tuple(sorted(mate for host in hosts if given & set(host) for mate in host))

    def is_down(self, node: NodeId) -> bool:
        """Whether a fault has crashed this node, and is not healed yet."""
        return self._down[node] > 0

    def is_paused(self, node: NodeId) -> bool:
        """Whether a fault has paused this node, and is not healed yet."""
        return self._paused[node] > 0

    def is_away(self, node: NodeId) -> bool:
        """Whether a node can't serve in a quorum: it is down, paused or removed, or is about to stop."""
        return self.is_unavailable(node) or self.is_left_out(node)

    def is_unavailable(self, node: NodeId) -> bool:
        """Whether a node is down or paused, or is about to stop."""
        impairments = self.impairments(node)
        failing = impairments.fsync_fails or impairments.tears_write or node in self.drains.draining
        return failing or self.is_down(node) or self.is_paused(node)

    def lay(self, rules: tuple[LinkRule, ...]) -> Heal:
        """Add rules to the links. Returns the function that removes them."""
        number, injection, laid_ns = self._numbers, self._injection, self.now_ns
        self._numbers += 1
        self._rule_sets[number] = tuple(msgspec.structs.replace(rule, injection=self._injection) for rule in rules)
        links = ((tuple(map(int, rule.sources)), tuple(map(int, rule.targets))) for rule in self._rule_sets[number])
        self._fresh_links.setdefault(self._injection, {}).update(dict.fromkeys(links))
        for rule in self._rule_sets[number]:
            self._actions.extend(actions_of_rule(rule))
        self.apply_rules(self.rules())

        def heal() -> None:
            if (removed := self._rule_sets.pop(number, None)) is not None:
                self.apply_rules(self.rules())
                self._troubles.setdefault(injection, []).extend(troubles_of(removed, laid_ns, self.now_ns))

        return heal

    def fresh_links(self, injection: int) -> tuple[Links, ...]:
        """The links that an injection has laid rules on since the last call."""
        return tuple(self._fresh_links.pop(injection, ()))

    def take_troubles(self, injection: int) -> tuple[LinkTrouble, ...]:
        """Return and forget what the rules of a healed injection did."""
        return tuple(self._troubles.pop(injection, ()))

    def crash(self, nodes: Iterable[NodeId]) -> Heal:
        """Crash nodes: they lose their volatile state and unsynced writes. Returns the function that restarts them."""
        nodes = tuple(nodes)
        self._actions.append(Action("crash", tuple(map(int, nodes))))
        if not (killed := tuple(node for node in nodes if self._killed[node])):
            return self._hold(self._down, nodes, self._end_processes, self.start_nodes)
        lift = self.impair(killed, NodeImpairments(is_silent=True))
        return _in_turn(self._hold(self._down, nodes, self._end_processes, self.start_nodes), lift)

    def kill(self, nodes: Iterable[NodeId], *, refuses: bool = True) -> Heal:
        """End the nodes' processes, but not their machines. Returns the function that restarts them.

        They keep all their writes. With `refuses`, their open requests are reset and new ones are refused.
        """
        nodes = tuple(nodes)
        self._actions.append(Action("kill", tuple(map(int, nodes))))
        lift = self.impair(nodes, NodeImpairments(keeps_writes=True, resets=refuses))
        restart = self._hold(self._down, nodes, self._end_processes, self.start_nodes)
        lift()
        return _in_turn(restart, self._hold(self._killed, nodes if refuses else (), lambda _: None, lambda _: None))

    def refuse_requests(self, nodes: Iterable[NodeId]) -> Heal:
        """Let running nodes refuse new requests until the heal. Open requests and their peers' messages go on."""
        return self.impair(nodes, NodeImpairments(refuses_requests=True))

    def _end_processes(self, nodes: tuple[NodeId, ...]) -> None:
        """A drained server refuses requests to its end, so its callers get no reset: it has answered all others."""
        self.drains.forget(tuple(node for node in nodes if node not in self.drains.drained))
        self.stop_nodes(nodes)
        self.drains.forget(nodes)

    def lose_power(self, nodes: tuple[NodeId, ...], cut: PowerCut) -> Heal:
        """Crash nodes, and undo the unsynced writes of real servers too. Returns the function that restarts them."""
        if not (programs := tuple(filter(self._runs_program, nodes))):
            return self.crash(nodes)
        lift = self.impair(programs, NodeImpairments(keeps_writes=True))  # a crash would delete their synced files
        restart = self.crash(nodes)
        lift()
        return restart

    def can_drain(self, node: NodeId) -> bool:
        """Whether a server can receive a request to stop. Maelstrom's protocol has no such request."""
        return not self._runs_program(node)

    def _runs_program(self, node: NodeId) -> bool:
        return False

    def pause(self, nodes: Iterable[NodeId]) -> Heal:
        """Pause nodes: their messages wait, and timers fire late. Returns the function that resumes them."""
        nodes = tuple(nodes)
        self._actions.append(Action("pause", tuple(map(int, nodes))))
        return self._hold(self._paused, nodes, self.pause_nodes, self.resume_nodes)

    def release_nodes(self) -> None:
        """Resume all paused nodes and start all stopped ones, whichever faults hold them."""
        for held, release in ((self._paused, self.resume_nodes), (self._down, self.start_nodes)):
            nodes = tuple(sorted(+held))
            held.clear()
            if nodes:
                release(nodes)

    def leave_out(self, nodes: Iterable[NodeId]) -> Heal:
        """Mark nodes as removed from the cluster until the heal: they run, but count for no quorum."""
        return self._hold(self._left_out, tuple(nodes), lambda _: None, lambda _: None)

    def is_left_out(self, node: NodeId) -> bool:
        return self._left_out[node] > 0

    def slow_fsync(self, nodes: Iterable[NodeId], extra_ns: int | Distribution) -> Heal:
        """Make every fsync of these nodes take `extra_ns` longer, until the heal."""
        return self.impair(nodes, NodeImpairments(fsync_extra_ns=extra_ns))

    def fsync_extra_ns(self, node: NodeId) -> int:
        """How much longer this node's fsyncs take at present, at the median."""
        return median_ns(self.impairments(node).fsync_extra_ns)

    def impair(self, nodes: Iterable[NodeId], impairments: NodeImpairments) -> Heal:
        """Impair nodes, also across restarts. Returns the function that lifts the impairments."""
        number, impaired = self._numbers, tuple(nodes)
        self._numbers += 1
        actions = list(actions_of_impairments(impaired, impairments))
        self._actions.extend(actions)
        injection, began_ns = self._injection, self.now_ns
        if impairments.inbox:
            impairments = msgspec.structs.replace(impairments, injection=self._injection)
        for node in impaired:
            self._impairments.setdefault(node, {})[number] = impairments
        self.apply_impairments({node: self.impairments(node) for node in impaired})

        def heal() -> None:
            for node in impaired:
                self._impairments[node].pop(number, None)
            self.apply_impairments({node: self.impairments(node) for node in impaired})
            for action in actions:
                if action.kind in ON_DISKS:
                    self._disk_actions.setdefault(injection, []).append(TimedAction(action, began_ns, self.now_ns))

        return _once(heal)

    def _take_disk_actions(self, injection: int) -> tuple[TimedAction, ...]:
        """Return and forget what a healed injection did to disks."""
        return tuple(self._disk_actions.pop(injection, ()))

    def impairments(self, node: NodeId) -> NodeImpairments:
        """How a node is impaired at present, by all faults together."""
        return combined(self._impairments.get(node, {}).values())

    def is_starting(self, node: NodeId) -> bool:
        """Whether a node is still starting: on Ray its process takes a while."""
        return False

    def is_healing(self, injection: int) -> bool:
        """Whether nodes that this injection has restarted don't run yet, but will."""
        return False

    def is_syncing(self, node: NodeId) -> bool:
        """Whether a node waits for a sync that `slow_fsync` delays."""
        return False

    def halt_at_call(self, nodes: tuple[NodeId, ...], wait: CallWait) -> Heal:
        """Halt the node that makes a call, just before it, and emit `FailpointReached`. Returns what continues it."""
        raise NotImplementedError("only real servers in virtual time halt at a call")

    def fail_call(self, nodes: tuple[NodeId, ...], error: int) -> tuple[NodeId, ...]:
        """Fail the call of each of these nodes that has halted at one, with an errno. Returns those nodes."""
        return ()

    def traffic(self) -> Traffic | None:
        """The message counts of the run so far; None if hosts journal their counts periodically."""
        return None

    def damage(self, nodes: Iterable[NodeId], damage: Damage) -> None:
        """Damage the disks of nodes that are down; they notice when they restart. A wiped disk stays wiped."""
        self._damages.update({node: damage for node in nodes if self._damages.get(node) != "wiped"})

    def take_damage(self, node: NodeId) -> Damage | None:
        """Return and forget the damage to do to a node's disk before it starts."""
        return self._damages.pop(node, None)

    def load(self, load: Load) -> Heal:
        """Add a load to all clients, on top of the active ones. Returns the function that removes it."""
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
        number = len(self.commands)
        self.commands[number] = command
        self._fresh_commands.append(number)
        return msgspec.structs.replace(command, command=number)

    def fresh_commands(self) -> list[int]:
        """The command numbers that were assigned since the last call."""
        fresh, self._fresh_commands = self._fresh_commands, []
        return fresh

    def loads(self) -> Load:
        """All active loads on the clients, combined."""
        return loads_together(self._loads.values())

    @property
    @abstractmethod
    def now_ns(self) -> int:
        """The time since the run's start. All earlier calls of primitives have taken effect by then."""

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
        """Set the impairments of each of the given nodes, replacing its previous ones."""


def _in_turn(*heals: Heal) -> Heal:
    def heal() -> None:
        for part in heals:
            part()

    return heal


def _once(action: Heal) -> Heal:
    done = False

    def heal() -> None:
        nonlocal done
        if not done:
            done = True
            action()

    return heal
