"""The state of one node of a simulation at one moment."""

from difflib import get_close_matches
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.sim.copies import attributes_of, detached


class NodeState:
    """A node as it was when it was inspected. It exposes its actor's attributes, such as `state.term`.

    They are copies: later steps don't change them, and changing them does not change the run. Inside them a node is
    its `id`, as in the actor's code. A node that is down has none, and raises AttributeError.

    Attributes:
        name, id: such as "n1" and 0.
        up, paused: a paused node is up.
        incarnation: how often it had started before; None while it is down.
        role: the actor's `role`, else the one that it emitted last, such as "leader"; None without one.
    """

    def __init__(self, name: str, node_id: NodeId, node: DrivenNode | None, *, role: str | None) -> None:
        self.name, self.id = name, node_id
        self.up = node is not None
        self.paused = node is not None and node.paused
        self.incarnation = None if node is None else node.incarnation
        # Values are copied when they are first read, or by `detach`: a condition reads a few of them after each step.
        self._actor = getattr(node, "actor", None)
        self._held = {} if self._actor is None else attributes_of(self._actor)
        self._copies: dict[int, Any] | None = {}  # None: `_actor` and `_held` are copies
        self._read: dict[str, None] = {}  # the names of the actor's attributes that were read
        self.role = self._value("role") if "role" in self._held else role

    @property
    def attributes(self) -> dict[str, Any]:
        """The actor's attributes by name, also those that a name above hides; without private ones and its node."""
        return {name: self._value(name) for name in self._names()}

    def attributes_read(self) -> dict[str, Any]:
        """The actor's attributes that were read from this copy, for the message about a condition that failed."""
        return {name: self._value(name) for name in self._read}

    def detach(self) -> None:
        """Copy all that has not been read yet. The simulation calls this before it goes on."""
        if self._copies is not None:
            self._actor = detached(self._actor, self._copies)
            self._held = {name: detached(value, self._copies) for name, value in self._held.items()}
            self._copies = None

    def __getattr__(self, name: str) -> Any:
        if "_held" not in vars(self) or name.startswith("__"):
            raise AttributeError(name)
        if name in self._held:
            self._read[name] = None
            return self._value(name)
        if self._actor is None:
            raise AttributeError(f"{self.name} is down, so it has no {name!r}; check `up` first")
        if hasattr(type(self._actor), name):  # a property, a method or a constant of its class
            self.detach()
            value = getattr(self._actor, name)
            return value if callable(value) else detached(value)
        known = get_close_matches(name, self._names(), n=1) or self._names()
        raise AttributeError(f"{self.name} has no attribute {name!r}; it has {', '.join(known) or 'none'}")

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *self._names()]

    def __repr__(self) -> str:
        words = ["paused" if self.paused else "up" if self.up else "down"]
        scalars = {name: self._held[name] for name in self._names() if isinstance(self._held[name], int | float | str)}
        role = {} if self.role is None else {"role": self.role}
        words += [f"{name}={value!r}" for name, value in (role | scalars).items()]
        return f"<node {self.name}: {', '.join(words)}>"

    def _names(self) -> list[str]:
        is_shown = {name: not name.startswith("_") and not callable(value) for name, value in self._held.items()}
        return [name for name, shown in is_shown.items() if shown and name != "node"]

    def _value(self, name: str) -> Any:
        return self._held[name] if self._copies is None else detached(self._held[name], self._copies)
