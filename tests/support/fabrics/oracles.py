"""What must hold of a run, judged without splitbrain's checkers."""

from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import Any

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.recording import Recording


def terms_with_two_leaders(recording: Recording) -> dict[int, set[NodeId]]:
    """Raft, figure 3, Election Safety: empty if at most one node was elected in each term."""
    leaders: dict[int, set[NodeId]] = defaultdict(set)
    for _, node, event in ((seen.time_ns, seen.node, seen.event) for seen in recording.events):
        if isinstance(event, RoleChanged) and event.role == "leader":
            leaders[event.term].add(node)
    return {term: nodes for term, nodes in leaders.items() if len(nodes) > 1}


def lost_appends(history: Iterable[Operation]) -> list[str]:
    """What an append-only history shows to be lost, doubled or reordered; empty if nothing is.

    All reads of a key must be prefixes of the longest one, without an item twice; a read that began after an append
    was acknowledged must hold its item.
    """
    by_key: dict[str, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.outcome == "ok":
            by_key[operation.key].append(operation)
    wrong = []
    for key, done in by_key.items():
        reads = [(operation.invoke_ns, operation.result or ()) for operation in done if operation.function == "read"]
        longest = max((found for _, found in reads), key=len, default=())
        doubled = [item for item, times in Counter(longest).items() if times > 1]
        wrong += [f"{key}: {item} is there twice" for item in doubled]
        wrong += [f"{key}: read {found}, which is no prefix" for _, found in reads if longest[: len(found)] != found]
        for operation in done:
            if operation.function == "append":
                wrong += [
                    f"{key}: {operation.value} was acknowledged at {operation.return_ns} and is missing at {read_ns}"
                    for read_ns, found in reads
                    if read_ns > (operation.return_ns or 0) and operation.value not in found
                ]
    return wrong


def acknowledged(history: Iterable[Operation]) -> dict[str, list[Any]]:
    """The items whose append was acknowledged, by key."""
    items: dict[str, list[Any]] = defaultdict(list)
    for operation in history:
        if operation.function == "append" and operation.outcome == "ok":
            items[operation.key].append(operation.value)
    return items
