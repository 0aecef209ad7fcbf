"""The final phase of a run: heal, wait, read.

It follows `duration`. The controller heals all faults, and clients start no more operations. Open operations end within
the longest time-out. Then the system has `wait` to settle, and clients make their workloads' final calls at each
server. The run ends when all of these have succeeded, or after the phase's time-out.

Source: the final generator of Jepsen's tests (github.com/jepsen-io/jepsen), as Maelstrom uses it.
"""

from collections.abc import Callable, Mapping, Sequence

import msgspec

from splitbrain.actors.final_reads import FinalReadsLeft, OperationsEnded, StartFinalReads, StopOperations
from splitbrain.actors.history import Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.preload import KeysUnwritten, SkipUnwritten
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.agenda import At, TaskSteps, Until
from splitbrain.chaos.heals import until_up
from splitbrain.chaos.key_rotation import KeyRotation
from splitbrain.chaos.schedule import NEVER_NS
from splitbrain.cluster.control import Control
from splitbrain.cluster.journal import FinalPhaseEntered

SHORTEST_DEFAULT_WAIT_NS = 10 * SECOND  # real servers, programs and most classes don't declare how long they need
LONGEST_DEFAULT_WAIT_NS = 120 * SECOND  # hourly repairs must not make a run last for hours; a loss is then unknown
KEYS_PER_TIMEOUT = 50  # preloaded ones; the default time-out has room for their reads by one client across an ocean


class FinalSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The key `final` of an experiment file, as a plan stores it."""

    wait_ns: int
    timeout_ns: int  # of all final reads together

    @property
    def longest_ns(self) -> int:
        """How much longer a run may last with the phase than without it."""
        return self.wait_ns + self.timeout_ns


class FinalPhase:
    """Runs the final phase on behalf of the controller."""

    watches: tuple[type[Event], ...] = (FinalPhaseEntered, FinalReadsLeft, OperationsEnded)

    def __init__(
        self,
        settings: FinalSettings,
        *,
        drain_ns: int,
        readers: Mapping[NodeId, Sequence[NodeId]],
        rotation: KeyRotation | None = None,
        preloaded_keys: int = 0,
    ) -> None:
        """Prepare the phase of one run.

        Args:
            drain_ns: the longest time-out of an operation.
            readers: each client node -> the servers that it reads from.
            rotation: of the run's keys, if they may be replaced.
            preloaded_keys: how many all workloads have together.
        """
        self._settings = settings
        self._drain_ns = drain_ns
        self._readers = readers
        self._drained: set[NodeId] = set()
        self._finished: set[NodeId] = set()
        self._rotation = rotation
        self._preloaded_keys = preloaded_keys
        self._unwritten: dict[NodeId, KeysUnwritten] = {}
        self._has_progressed = False  # whether a read has succeeded in the current time-out
        if rotation is not None or preloaded_keys:
            self.watches += (Return,)
        if preloaded_keys:
            self.watches += (KeysUnwritten,)

    @property
    def extra_ns(self) -> int:
        """The most time that is added for the reads of retired and preloaded keys, in whole time-outs."""
        retired_generations = self._rotation.rotations if self._rotation else 0
        return (retired_generations + self._preloaded_keys // KEYS_PER_TIMEOUT) * self._settings.timeout_ns

    def observe(self, node: NodeId, event: Event) -> None:
        """Note the client nodes whose operations have ended or whose reads have all succeeded, and unwritten keys."""
        if isinstance(event, OperationsEnded):
            self._drained.add(node)
        if isinstance(event, KeysUnwritten):
            self._unwritten[node] = event
        if isinstance(event, FinalReadsLeft) and not event.reads:
            self._finished.add(node)
        if isinstance(event, Return) and event.outcome == "ok":
            self._has_progressed = True

    def begin(self, control: Control, record: Callable[[Event], None]) -> None:
        """Stop the workloads. All faults that have an end must be healed already."""
        control.release_nodes()  # a permanent fault, such as an upgrade, may be in the middle of a restart
        control.deliver(tuple(self._readers), StopOperations())
        record(FinalPhaseEntered("heal"))

    def _is_drained(self) -> bool:
        return 0 < len(self._drained) == len(self._readers)

    def _is_finished(self) -> bool:
        return len(self._finished) == len(self._readers)

    def steps(self, control: Control, record: Callable[[Event], None]) -> TaskSteps:
        """The rest of the phase, as a task that ends when all reads have succeeded."""
        for after_ns in until_up(control, tuple(control.topology.servers)):
            yield At(control.now_ns + after_ns)
        if not self._is_drained():
            yield Until(lambda _: self._is_drained(), control.now_ns + self._drain_ns)
        record(FinalPhaseEntered("wait", control.traffic()))
        yield At(control.now_ns + self._settings.wait_ns)
        record(FinalPhaseEntered("read"))
        if self._unwritten:
            control.deliver(tuple(self._readers), SkipUnwritten(tuple(self._unwritten.values())))
        for client, servers in self._readers.items():
            members = tuple(server for server in servers if not control.is_left_out(server))
            control.deliver((client,), StartFinalReads(members))
        self._has_progressed = True
        while self._has_progressed and not self._is_finished():
            self._has_progressed = False
            # Without extra time, the fabric ends the run at the time-out.
            deadline_ns = control.now_ns + self._settings.timeout_ns if self.extra_ns else NEVER_NS
            yield Until(lambda _: self._is_finished(), deadline_ns)
        return control.now_ns
