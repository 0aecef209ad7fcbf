"""Observers see a simulated run without changing it or its digest, like trio's instruments.

Only `PlainLoop` calls them, so the fast loop pays nothing for them.
"""

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.engine.message_recorder import MessageRecorder
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.loop import SimLoop


class Observer:
    """Hooks that do nothing by default. Times are ns since the start of the run."""

    def attach(self, loop: SimLoop) -> None:
        """Called once, before any node starts."""

    def started(self, node: NodeId, now_ns: int) -> None:
        """Called after a node has started or restarted, and its invariants were checked."""

    def published(self, node: NodeId, event: Event, now_ns: int) -> None:
        """Called with each event of a node or the director, before the director can react to it."""


class MessageObserver(MessageRecorder, Observer):
    """An observer that also has a recorder's hooks for handlers, messages and syncs. A run has at most one."""

    def __init__(self, journal: Journal | None = None) -> None:
        """Write the entries of `record: messages` to `journal`; by default, discard them."""
        if journal is None:
            journal = Journal(None, host="sim", origin_ns=0)
            journal.holds_entries = False
        super().__init__(journal)

    def attach(self, loop: SimLoop) -> None:
        assert loop.recorder is None, "only one recorder can wrap the nodes"
        loop.recorder = self
