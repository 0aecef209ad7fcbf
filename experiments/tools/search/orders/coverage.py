"""What a run reaches: kinds of steps, which guide its faults, and blocks and states, which a hunt reports."""

from collections.abc import Hashable
from zlib import crc32

from splitbrain.experiments.tools.search.orders.abstract_state import abstract_state
from splitbrain.experiments.tools.search.orders.probes import Probes
from splitbrain.experiments.tools.search.orders.run import OrderRun

StepKind = Hashable
STATE_SPACING = 2  # each abstract state is taken this many times later than the last, as it costs several steps


class Coverage:
    """Observes one run."""

    def __init__(self, run: OrderRun, probes: Probes) -> None:
        self._sends_unsaved = probes.sends_unsaved
        self.counts: dict[StepKind, int] = {}  # steps, by kind
        self.states: set[int] = set()  # checksums, which are the same in every process
        self._run, self._passed, self._sent = run, probes.passed, run.order.sent
        self._blocks: set[int] = set()  # the probes that have run outside the counted steps
        self._next_state = 0  # after this many steps

    @property
    def sends_unsaved(self) -> bool:
        """Whether a message may leave before a save: by `send_unsaved`, or as an early send that this run has seen."""
        return self._sends_unsaved or self._run.loop.sends_early

    def note_step(self, name: str, new: int) -> StepKind:
        """Note that a server has handled a message or a timer, and sent `new` messages.

        Returns: the kind of the step: the blocks of the user's code that it ran, or else its input and output.
        """
        kind: StepKind
        if self._passed:
            kind = frozenset(self._passed)
            self._passed.clear()
        else:
            kind = name, new > 1, self._sent[-1].delivery.name if new else ""
        self.counts[kind] = self.counts.get(kind, 0) + 1
        return kind

    def skip(self) -> None:
        """Keep the code that has just run, as in a restart, out of the next step's kind."""
        self._blocks.update(self._passed)
        self._passed.clear()

    def note_state(self) -> None:
        """Take a sample of the servers' abstract state, if one is due."""
        run = self._run
        if len(run.steps) >= self._next_state:
            self._next_state = (len(run.steps) + 5) * STATE_SPACING
            servers = run.subject.topology.server_count
            state = abstract_state(node.actor for number, node in run.loop.nodes.items() if number < servers)
            self.states.add(crc32(repr(state).encode()))

    def blocks(self) -> set[int]:
        """All probes that have run."""
        self.skip()
        return self._blocks.union(*(kind for kind in self.counts if isinstance(kind, frozenset)))
