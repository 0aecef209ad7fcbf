"""The actors that `check_with_peers` and `check_with_history` read: one for each state of a server.

An invariant may change them, if only by reading a `cached_property`. Nothing tells such a cache from a history
variable, so the change has to become part of the state, as in a run. Looking for one after each check is slow, so a
search does that only once it has seen a change, and begins again.
"""

from collections.abc import Iterable
from typing import Any

from splitbrain.actors.node import Actor, hook_of
from splitbrain.actors.service import RESERVED_NAMES
from splitbrain.cluster.sim.copies import attributes_of, detached
from splitbrain.experiments.tools.search.explore.fingerprint import Fingerprint, fingerprint
from splitbrain.experiments.tools.search.explore.hidden_state import HiddenState
from splitbrain.experiments.tools.search.explore.lone_node import LoneNode


class KeptActors:
    """Keeps the actors, and notices changes in them."""

    def __init__(self, hidden: HiddenState) -> None:
        self.nodes: dict[int, LoneNode] = {}  # by the number of their state
        self.has_missed_change = False  # one that is part of no state
        self._hidden = hidden
        self._before: dict[int, object] = {}  # by state, what a change is noticed by
        self._copies: list[tuple[Actor, object]] = []  # each with the same

    def keep(self, local: int, lone: LoneNode, digest: Fingerprint | None) -> None:
        """Keep a node that is in the state with this number and digest."""
        self.nodes[local], self._before[local] = lone, digest or _readable_part(lone.node.actor)

    def copy_of(self, actor: Actor) -> Actor:
        """A copy of an actor in the middle of a step, which has no state of its own."""
        copy: Actor = detached(actor)
        self._copies.append((copy, _readable_part(copy)))
        return copy

    def is_changed(self, local: int) -> bool:
        lone, before = self.nodes[local], self._before[local]
        return before != (lone.digest() if isinstance(before, Fingerprint) else _readable_part(lone.node.actor))

    def together(self, locals_: Iterable[int], history: object) -> Fingerprint | None:
        """One fingerprint of some actors and the history variables, which also shows the values that they share."""
        return fingerprint(([self.nodes[local].node.actor for local in locals_], history))

    def look_for_changes(self) -> None:
        """Note each actor that is no longer as it was kept."""
        with self._hidden.classes:
            for local in filter(self.is_changed, self.nodes):
                self.doubt(self.nodes[local].node.actor)
            for copy, before in self._copies:
                if _readable_part(copy) != before:
                    self.doubt(copy)

    def doubt(self, actor: Actor) -> None:
        """Note that the search has missed a change of this actor, and so proves nothing."""
        self.has_missed_change = True
        kind = type(actor).__name__
        self._hidden.note(f"an invariant changes {kind}; keep its notes in the dict of `check_with_history`")

    def end(self) -> None:
        """Release the actors."""
        with self._hidden.classes:
            for lone in self.nodes.values():
                lone.end()


def changes_from(old: Actor, new: Actor) -> dict[str, Any] | None:
    """Copies of the attributes that differ in `new`. None if they may matter to `grows`, which has run already."""
    before, attributes = _readable_part(old), attributes_of(new)
    names = [name for name, value in _readable_part(new).items() if value != before.get(name)]
    try:
        values: dict[str, Any] = detached({name: attributes[name] for name in names})
        return values if hook_of(old, "grows")() == hook_of(new, "grows")() else None
    except Exception:  # the user's code may raise anything
        return None


def _readable_part(actor: Actor) -> dict[str, Fingerprint | None]:
    """The fingerprint of each attribute, without an actor's coroutines and the like."""
    return {name: fingerprint(value) for name, value in attributes_of(actor).items() if name not in RESERVED_NAMES}
