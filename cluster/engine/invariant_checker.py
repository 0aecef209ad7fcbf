"""Checks the invariants of a node's actor after each handler.

`Actor.check` and `Actor.check_with_peers` assert them, and `Actor.grows` returns the values that must not decrease. The
checks change nothing: a simulated run has the same digest with and without them, unless an invariant is broken.
"""

import traceback
from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

from msgspec.structs import fields as fields_of

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Actor, Growing, has_invariants, hook_of
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.cluster.named import named
from splitbrain.cluster.topology import Topology

SHOWN = 30  # characters of a message's field

Look: TypeAlias = Callable[..., Any]
"""A check, which is given the arguments of the handler that has just run."""


class InvariantChecker:
    """Publishes an event for each broken invariant, and lets the run go on."""

    def __init__(self, topology: Topology, publish: Callable[[NodeId, Event], None], *, quick: bool = False) -> None:
        """Args:
        quick: whether to use an actor's `quick_check`.
        """
        self._quick = quick
        self._name = topology.name
        self._publish = publish
        self._reported: set[tuple[NodeId, str]] = set()

    def attend(self, node: DrivenNode, peers: Mapping[NodeId, Actor] | None = None) -> None:
        """Check a node that has just started, now and after each of its handlers.

        Args:
            peers: the running actors of its service, kept up to date by the caller; None: they are out of reach.
        """
        kind = type(node.actor)
        if has_invariants(kind):
            has_parts = kind.changed_parts is not Actor.changed_parts
            look = self._looking_inside(node) if has_parts else self._looking(node, node.actor, peers=peers)
            look()
            node.look = look

    def _looking_inside(self, node: DrivenNode) -> Look:
        """The check of an actor with others inside: it looks at those that have changed."""
        looks: dict[Actor, Look] = {}

        def look(*given: Any) -> None:
            for name, part in node.actor.changed_parts().items():
                if part not in looks:
                    looks[part] = self._looking(node, part, f" of {name}")
                looks[part](*given)

        return look

    def _looking(
        self, node: DrivenNode, actor: Actor, of_whom: str = "", peers: Mapping[NodeId, Actor] | None = None
    ) -> Look:
        """The check of one incarnation of an actor. It keeps the values that must only grow, and returns them."""
        check = hook_of(actor, "check")
        check_with_peers: Callable[..., Any] = actor.check_with_peers
        grows: Callable[[], Mapping[Growing, int]] = hook_of(actor, "grows")
        before: Mapping[Growing, int] = {}

        def look(*given: Any) -> Mapping[Growing, int] | None:
            nonlocal before
            try:
                assert check() is not False, "check does not return False"
                assert peers is None or check_with_peers(peers) is not False, "check_with_peers does not return False"
                now = grows()
            except Exception as error:  # a wrong state may break the checks themselves
                self._report(node.id, _invariant(error), given)
                return None
            if now != before:
                for name, value in now.items():
                    if value < before.get(name, value):
                        what = name if isinstance(name, str) else " ".join(map(str, name))
                        text = f"its {what}{of_whom} only grows, and it went from {before[name]} to {value}"
                        self._report(node.id, text, given)
            before = now
            return now

        quick_check: Callable[..., Look] | None = type(actor).quick_check
        return quick_check(actor, peers, look) if self._quick and quick_check is not None else look

    def _report(self, node: NodeId, invariant: str, given: tuple[Any, ...]) -> None:
        """Publish a broken invariant, once for each node and sentence."""
        if (node, invariant) not in self._reported:
            self._reported.add((node, invariant))
            self._publish(node, InvariantBroken(invariant, self._in_words(*given) if given else ""))

    def _in_words(self, *given: Any) -> str:
        """A handler's arguments in words: a timer's name, or a message and its sender."""
        if isinstance(given[0], str):
            return f"its timer {given[0]}"
        _, sender, message = given
        name = self._name
        fields = (
            (field.name, str(named(getattr(message, field.name), field.type, name))) for field in fields_of(message)
        )
        content = ", ".join(f"{field}={value if len(value) <= SHOWN else '...'}" for field, value in fields)
        return f"{type(message).__name__}({content}) from {name(sender) if sender >= 0 else 'the operator'}"


def _invariant(error: Exception) -> str:
    """The broken invariant: the message of its assertion, or else the line of code."""
    line = (traceback.extract_tb(error.__traceback__)[-1].line or "").removeprefix("assert ").strip()
    return str(error) if isinstance(error, AssertionError) and str(error) else line
