"""Describes in words what a step wrote to the disk and changed in its server's attributes."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.experiments.tools.search.counterexample.assertion import Operand
from splitbrain.experiments.tools.search.counterexample.state_changes import Attribute, Change
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Step
from splitbrain.experiments.tools.search.counterexample.value_words import ValueWords, atoms, part_hints

MOST_ATTRIBUTES = 6  # of a server's state
FEW_FACTS = 2
FEWEST_SIGHTINGS = 4  # before an attribute's number is taken for a node
NAMES_OF_NODES = {
    NodeId: re.compile(r"(leader|primary|coordinator|owner|holder)(_id)?|voted(_for)?"),
    set[NodeId]: re.compile(r"votes|voters|acks|promises"),
}
"""A type -> the names of attributes for which one sighting is enough."""


class StateWords:
    """Describes the writes and changes of one run."""

    def __init__(self, execution: Execution, words: ValueWords) -> None:
        self._execution, self._words = execution, words
        self._guessed = _guessed_hints(execution.steps)
        self._changing = {change.path for step in execution.steps for change in step.changes}

    def writes(self, step: Step, instructions: Iterable[tuple[Any, ...]]) -> Iterator[str]:
        """A clause for each write; all saved facts share one."""
        facts: dict[str, Any] = {}
        clauses = []
        for instruction in instructions:
            match instruction:
                case ("save", saved):
                    facts |= saved
                case ("append", log, items):
                    clauses.append(f"appends {self._words.value(items[0] if len(items) == 1 else items)} to {log}")
                case ("cut", log, length):
                    clauses.append(f"cuts {log} to length {length}")
                case ("snapshot", *_):
                    clauses.append("saves a snapshot")
        if facts:
            yield f"saves {self._facts(step, facts)}"
        yield from clauses

    def found(self, step: Step) -> str:
        """What a node found on its disk when it started."""
        parts = [
            self._facts(step, rest[0])
            if kind == "save"
            else f"{rest[0]} of length {len(rest[1])}"
            if rest[1:]
            else "a snapshot"
            for kind, *rest in step.found
        ]
        return f"{', '.join(parts)} on its disk" if parts else "an empty disk"

    def state(self, step: Step) -> str:
        """The server's first few attributes after a step that are single values and not constant."""
        scalars = [
            (name, value)
            for name in self._execution.hints[step.node] or step.state
            if isinstance(value := step.state.get(name, ()), int | str | None)
            and (name,) in self._changing
            and not name.endswith("_ns")
        ]
        return self._facts(step, dict(scalars[:MOST_ATTRIBUTES]))

    def change(self, step: Step, change: Change) -> str:
        """A change: "held[k1]=5 (was 4)"."""
        path, hint = str(change.path[0]), self._hint(step.node, change.path[0])
        for part in change.path[1:]:
            if isinstance(part, Attribute):
                path, hint = f"{path}.{part}", None
            else:
                key_hint, hint = part_hints(hint)
                path = f"{path}[{self._words.value(part, key_hint)}]"
        name = next((part for part in map(str, change.path[-2:]) if part.endswith("_ns")), "")  # it gives the unit
        before, after = (
            self._words.short(self._words.named(name, item, hint)) for item in (change.before, change.after)
        )
        if step.received is not None and change.after is step.received.message:
            after = "this message"
        return {
            "set": f"{path}={after} (was {before})",
            "put": f"{path}={after}",
            "delete": f"no {path} (was {before})" if step.kind == "start" else f"deletes {path}",
            "add": f"{path} += {after}",
            "remove": f"{path} -= {before}",
        }[change.kind]

    def operand(self, operand: Operand) -> str:
        """A value that an assertion has compared, with the names for nodes that the steps have."""
        hint = None
        if operand.source.endswith(".node.id"):
            hint = NodeId
        elif operand.attribute is not None and operand.source.endswith(f".{operand.attribute[1]}"):
            hint = self._hint(*operand.attribute)
        return self._words.short(self._words.named(operand.source, operand.value, hint))

    def _facts(self, step: Step, facts: dict[str, Any]) -> str:
        """Named values. Of many, only those of the story's key are shown, or else the first ones."""
        names = list(facts)
        if len(names) > MOST_ATTRIBUTES:
            names = (list(filter(self._words.is_wanted, names)) or names)[:FEW_FACTS]
        texts = [self._words.short(self._words.field(name, facts[name], self._hint(step.node, name))) for name in names]
        return ", ".join(texts) + (f" and {len(facts) - len(names)} more" if len(names) < len(facts) else "")

    def _hint(self, node: NodeId, name: str) -> Any:
        return self._execution.hints[node].get(name) or self._guessed.get(name)


def _guessed_hints(steps: Iterable[Step]) -> dict[str, Any]:
    """Types for the undeclared attributes that hold nodes: each number put there was the sender or the node itself.

    Terms, slots and counts are small numbers too. So a number is no evidence if a message of the step has it, or if it
    has grown by one. Less is enough for an attribute that gets a number together with one that holds nodes,
    so that a line names a server in one way.
    """
    sightings: dict[tuple[str, Any], list[int]] = defaultdict(list)
    together: dict[tuple[int, int], set[tuple[str, Any]]] = defaultdict(set)  # by step and number
    from_none: dict[tuple[str, Any], set[int]] = defaultdict(set)  # no count begins as None
    refuted = set()
    for step in steps:
        nodes = {step.node, step.received.sender if step.received else step.node}
        for change in step.changes:
            for hint, values in _places(change):
                place, numbers = (change.path[0], hint), {value for value in values if type(value) is int}
                if not numbers <= nodes:
                    refuted.add(place)
                elif numbers and place not in refuted:
                    sightings[place] += numbers - _explained(step, change)
                    from_none[place] |= numbers if change.kind == "set" and change.before is None else set()
                    for number in numbers:
                        together[step.index, number].add(place)
    known = {place for place, seen in sightings.items() if _names_nodes(*place) or _is_enough(seen, place[1])} - refuted
    beside = {place for places in together.values() if places & known for place in places} - refuted
    beside = {place for place in beside if sightings[place] or len(from_none[place]) > 1}
    return dict(place for place in sightings if place in known or place in beside)


def _is_enough(seen: list[int], hint: Any) -> bool:
    """A single number may be a count, and needs more sightings than keys and members do."""
    return len(set(seen)) > 1 and (hint is not NodeId or len(seen) >= FEWEST_SIGHTINGS)


def _names_nodes(name: str, hint: Any) -> bool:
    return hint in NAMES_OF_NODES and NAMES_OF_NODES[hint].fullmatch(name) is not None


def _explained(step: Step, change: Change) -> set[int | str]:
    """The numbers that a change may have from elsewhere than a node's id."""
    messages = [send.message for send in (step.received, *step.sent) if send is not None]
    return {*atoms(messages), *([change.before + 1] if type(change.before) is int else [])}


def _places(change: Change) -> Iterator[tuple[Any, Iterable[Any]]]:
    """(the attribute's type if these values are nodes, the values) for each place where a change puts some."""
    depth, after = len(change.path), change.after
    if depth == 2 and change.kind == "put":
        yield dict[NodeId, Any], change.path[1:]
    if depth == 1 and isinstance(after, int):
        yield NodeId, (after,)
    if depth <= 2 and isinstance(after, frozenset):
        yield set[NodeId] if depth == 1 else dict[Any, set[NodeId]], after
