"""What a run reaches: its *features*, each with the first turn in which it was seen.

A feature is a number that stands for one of these:

- a kind of step, known by the branches that its handler took, with how old its message was;
- two kinds of steps in a row at one server, where a restart counts with the attributes that it changed;
- an abstract state of all servers.
"""

from collections.abc import Hashable
from functools import lru_cache
from typing import Any
from zlib import crc32

from splitbrain.actors.message import NodeId
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.orders.abstract_state import abstract_state, outline
from splitbrain.experiments.orders.probes import Probes
from splitbrain.experiments.orders.run import OrderRun

StepKind = Hashable
STATE_EVERY = 12  # turns at least between two abstract states, which cost as much as a few steps


class Coverage:
    """Observes one run."""

    def __init__(self, run: OrderRun, probes: Probes) -> None:
        self.turn = 0  # the walk counts it
        self.sends_unsaved = probes.sends_unsaved
        self.blocks: set[int] = set()  # the probes that have run
        self._run, self._passed = run, probes.passed
        self._steps: dict[Hashable, int] = {}
        self._states: dict[Hashable, int] = {}
        self._last_kinds: dict[NodeId, StepKind] = {}
        self._age = ""  # of the message that is being handled
        self._before_crash: dict[str, Any] = {}
        self._state_turn = 0
        self._take_passed()

    def note_message(self, sent: Sent) -> None:
        """Note a message that is about to be delivered."""
        self._age = "duplicate" if not sent.is_pending else "overtaken" if self._run.order.is_overtaken(sent) else ""
        self._take_passed()

    def note_step(self, node: NodeId, name: str, sent: int) -> StepKind:
        """Note that a server has handled a message or a timer, and sent some messages. Returns the kind of the step."""
        kind = name, min(sent, 2), self._take_passed()
        self._steps.setdefault((kind, self._age), self.turn)
        self._age = ""
        self._note_pair(node, kind)
        return kind

    def note_crash(self, node: NodeId) -> None:
        """Note that a server is about to crash."""
        running = self._run.loop.nodes.get(node)
        self._before_crash = {} if running is None else outline(running.actor)

    def note_restart(self, node: NodeId) -> None:
        """Note that it has started again."""
        self._take_passed()
        if (running := self._run.loop.nodes.get(node)) is not None:
            after = outline(running.actor)
            self._note_pair(node, tuple(name for name, value in self._before_crash.items() if after.get(name) != value))

    def note_idle(self) -> None:
        """Note that no message is ready."""
        if self.turn >= self._state_turn:
            self._state_turn = self.turn + STATE_EVERY
            servers = self._run.subject.topology.server_count
            state = abstract_state(node.actor for number, node in self._run.loop.nodes.items() if number < servers)
            self._states.setdefault(state, self.turn - 1)

    def features(self) -> tuple[dict[int, int], dict[int, int]]:
        """The features of steps, and those of states, each with its turn."""
        self._take_passed()
        steps, states = self._steps.items(), self._states.items()
        return {_number(key): turn for key, turn in steps}, {_number(key): turn for key, turn in states}

    def _note_pair(self, node: NodeId, kind: StepKind) -> None:
        self._steps.setdefault((self._last_kinds.get(node), kind), self.turn)
        self._last_kinds[node] = kind

    def _take_passed(self) -> tuple[int, ...]:
        """The probes that have run since the last call."""
        if not self._passed:
            return ()
        blocks = set(self._passed)
        self._passed.clear()
        self.blocks |= blocks
        return tuple(sorted(blocks))


@lru_cache(maxsize=1 << 16)
def _number(feature: Hashable) -> int:
    """A number for a feature that is the same in every process, unlike its hash."""
    return crc32(repr(feature).encode())
