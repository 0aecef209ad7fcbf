"""Keeps the history variables of a run, and calls `Actor.check_with_history` with them.

A state enters the history only once its saves are durable, as a message leaves only then. Otherwise a vote that a crash
has erased, and of which nobody has heard, would count. Meanwhile other handlers may run, so a copy of the actor waits.
"""

from collections import deque
from collections.abc import Callable
from contextlib import suppress
from copy import copy
from typing import Any, NamedTuple

from msgspec import Struct

from splitbrain.actors.invariant_results import check_invariant
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.sim.copies import ATOMS, attributes_of, detached


class Unsynced(NamedTuple):
    """The state after a handler, until it is durable."""

    mark: int  # of the last record that it has saved
    actor: Actor
    args: tuple[Any, ...]  # of the handler


class HistoryChecker:
    """The history variables of all nodes of one run."""

    def __init__(self, report: Callable[[NodeId, Exception, tuple[Any, ...]], None]) -> None:
        """Args:
        report: called with the node, the error of a broken invariant, and the arguments of the handler before it.
        """
        self._report = report
        self._history: dict[Any, Any] = {}
        self._unsynced: dict[NodeId, tuple[DrivenNode, deque[Unsynced]]] = {}

    def attend(self, node: DrivenNode) -> None:
        """Check a node that has just started, now and after each handler, following its other invariants."""
        other_checks = node.look

        def run_checks(*args: Any) -> None:
            if other_checks is not None:
                other_checks(*args)
            self._after_handler(node, args)

        self._after_handler(node, ())
        node.look = run_checks

    def crashed(self, node_id: NodeId) -> None:
        """Check the states that have survived a node's crash, and forget the others."""
        self.check_durable()
        self._unsynced.pop(node_id, None)

    def check_durable(self) -> None:
        """Check the states that have become durable."""
        for node, states in list(self._unsynced.values()):
            while states and states[0].mark <= node.disk.durable:
                _, actor, args = states.popleft()
                self._check(node.id, actor, args)
            if not states:
                del self._unsynced[node.id]

    def _after_handler(self, node: DrivenNode, args: tuple[Any, ...]) -> None:
        if self._unsynced:
            self.check_durable()
        if node.instant or not node.dirty:
            self._check(node.id, node.actor, args)
        else:
            mark = node.disk.asked + bool(node.record)
            _, states = self._unsynced.setdefault(node.id, (node, deque()))
            states.append(Unsynced(mark, _copy_of(node.actor), args))

    def _check(self, node_id: NodeId, actor: Any, args: tuple[Any, ...]) -> None:
        try:
            check_invariant("check_with_history", actor.check_with_history, self._history)
        except Exception as error:  # a corrupt state may crash the check itself
            self._report(node_id, error, args)


def _copy_of(actor: Actor) -> Any:
    """A copy that shares immutable items, because copying each entry of a log after each handler would be slow."""
    copies = {}
    for value in attributes_of(actor).values():
        if type(value) in (list, set, dict):
            items = tuple(value.values() if isinstance(value, dict) else value)
            if all(kind in ATOMS or issubclass(kind, tuple | Struct) for kind in set(map(type, items))):
                with suppress(TypeError):
                    hash(items)  # the fastest way to find a mutable part
                    copies[id(value)] = copy(value)
    return detached(actor, copies)
