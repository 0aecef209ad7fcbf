"""Carts that are changed in several regions: what was added is there in the end, and what was removed is not."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.anomalies import verdict_of, violation_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.final_state.delays import REGIONS_SETTLE, is_early, is_held_up, too_soon
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording.pending_work import Span, faults_in, settle_times_in


class Fates(NamedTuple):
    """The final state of all cart items, by the last read of each cart. Each item is (cart, item)."""

    certain: int  # items whose add was acknowledged, and that no client tried to remove
    lost: list[tuple[str, Any]]
    returned: list[tuple[str, Any]]  # their removal was acknowledged
    doubled: list[tuple[str, Any]]  # a version of the cart has them twice
    phantom: list[tuple[str, Any]]  # no client added them
    versions: int  # most versions of one cart


def fates_of(history: Iterable[Operation]) -> Fates | None:
    """The final state of the items; None if no cart was read."""
    last: dict[str, Operation] = {}
    changes: dict[str, list[Operation]] = defaultdict(list)
    for one in history:
        if one.function != "read":
            changes[one.key].append(one)
        elif _shows_cart(one) and (one.key not in last or one.invoke_ns >= last[one.key].invoke_ns):
            last[one.key] = one
    if not last:
        return None
    found = Fates(0, [], [], [], [], 0)
    for key, read in last.items():
        versions: Any = read.result
        there = _items(read)
        before = [one for one in changes[key] if (one.ended_ns or 0) < read.invoke_ns]
        added: set[Any] = {one.value for one in before if one.function == "add" and one.outcome == "ok"}
        begun = [one for one in changes[key] if one.invoke_ns <= (read.return_ns or 0)]
        attempted = {one.value for one in begun if one.function == "add" and one.outcome != "fail"}
        kept = added - {one.value for one in changes[key] if one.function == "remove" and one.outcome != "fail"}
        removed: set[Any] = {one.value for one in before if one.function == "remove" and one.result is True}
        found = found._replace(certain=found.certain + len(kept), versions=max(found.versions, len(versions)))
        found.lost.extend((key, item) for item in sorted(kept - there))
        found.returned.extend((key, item) for item in sorted(removed & there))
        found.phantom.extend((key, item) for item in sorted(there - attempted))
        twice = {item for cart in versions for item, times in Counter(cart).items() if times > 1}
        found.doubled.extend((key, item) for item in sorted(twice))
    return found


def missing_in(history: Sequence[Operation]) -> list[int]:
    """For each read of a cart: how many items it misses that were added before it began, and are there in the end."""
    final = {key: _items(read) for key, read in _last_reads(history).items()}
    kept: dict[str, list[Operation]] = defaultdict(list)
    for one in history:
        if one.function == "add" and one.outcome == "ok" and one.value in final.get(one.key, ()):
            kept[one.key].append(one)
    reads = [one for one in history if one.function == "read" and _shows_cart(one)]
    found = []
    for read in reads:
        there = _items(read)
        before = (one.value for one in kept[read.key] if (one.return_ns or 0) < read.invoke_ns)
        found.append(sum(item not in there for item in before))
    return found


def read_too_soon(history: Sequence[Operation], held_up: Sequence[Span], settle: SettleTimes) -> set[tuple[str, Any]]:
    """Each (cart, item) whose add or remove could still be on its way at the cart's last read; see `carts_kept`."""
    reads = _last_reads(history)
    held = {key for key, read in reads.items() if is_held_up(read, held_up, settle.after_fault_ns)}
    changes = (one for one in history if one.function != "read" and one.key in reads)
    return {(one.key, one.value) for one in changes if one.key in held or is_early(reads[one.key], [one], settle)}


def _last_reads(history: Iterable[Operation]) -> dict[str, Operation]:
    """The last read of each cart."""
    reads = (one for one in history if one.function == "read" and _shows_cart(one))
    return {one.key: one for one in sorted(reads, key=lambda one: one.invoke_ns)}


def _shows_cart(read: Operation) -> bool:
    """Whether a read was answered with versions of a cart: another store may answer with something else."""
    versions: Any = read.result
    return read.outcome == "ok" and isinstance(versions, tuple) and all(isinstance(cart, tuple) for cart in versions)


def _items(read: Operation) -> set[Any]:
    """All items in any version of a cart."""
    versions: Any = read.result
    return {item for cart in versions for item in cart}


def carts_kept(
    history: Sequence[Operation], *, held_up: Sequence[Span] = (), settle: SettleTimes = REGIONS_SETTLE
) -> Verdict:
    """The last read of each cart has all items that were added and not removed, once, and none that was removed.

    Each item is added once. If there are several versions of a cart, it is enough that one of them has an item. A
    remove that did not find its item may still have been carried out. Sound, if regions had time to receive all changes
    before the last reads (`settle`).

    Unknown if a read during a fault, or soon after a fault or that item's change, lacks an add or a remove.

    Args:
        held_up: the times of faults.
        settle: how long work may go on after a write, and after one of those times.
    """
    refuse_unknown(history, (("add",), ("remove",), ("read",)), "carts-kept")
    fates = fates_of(history)
    if fates is None:
        return verdict_of({}, checked=0, method="the last read of each cart", unknown="nobody read a cart")
    found = {
        "item-lost": _cases("item {} was added to {}, but the last read lacks it", fates.lost, history, "add"),
        "item-returned": _cases(
            "item {} was removed from {}, but the last read shows it again", fates.returned, history, "remove"
        ),
        "item-doubled": _cases("item {} is in {} twice", fates.doubled, history, "add"),
        "item-phantom": _cases("item {} is in {}, but no client added it", fates.phantom, history, "add"),
    }
    soon = []
    if fates.lost or fates.returned:
        early = read_too_soon(history, held_up, settle)
        for kind in ("item-lost", "item-returned"):
            soon += [(kind, case) for case in found[kind] if (case["cart"], case["item"]) in early]
            found[kind] = [case for case in found[kind] if (case["cart"], case["item"]) not in early]
    ends_ns = {key: read.return_ns or 0 for key, read in _last_reads(history).items()}
    is_tested = any(one.function == "add" and one.invoke_ns <= ends_ns.get(one.key, -1) for one in history)
    untested = "" if is_tested else "no cart was read after a client had begun to add an item to it"
    suspected = violation_of(*soon[0], history) if soon else None
    unknown = too_soon(suspected.text, max(settle)) if suspected else untested
    return verdict_of(
        found,
        history=history,
        suspected=suspected,
        checked=fates.certain,
        method="the last read of each cart",
        unknown=unknown,
    )


def _cases(
    what: str, items: Sequence[tuple[str, Any]], history: Sequence[Operation], function: str
) -> list[dict[str, Any]]:
    """A case for each (cart, item), with the cart's last read and the item's last change by this function."""
    if not items:
        return []
    last = _last_reads(history)
    read_at = {one.key: index for index, one in enumerate(history) if one == last.get(one.key)}
    changed_at = {(one.key, one.value): index for index, one in enumerate(history) if one.function == function}

    def about(key: str, item: Any) -> dict[str, Any]:
        return {"operations": (changed_at.get((key, item), read_at[key]), read_at[key]), "values": (item,)}

    return [
        {"cart": key, "item": item, "what": what.format(item, key), "about": about(key, item)} for key, item in items
    ]


CARTS_KEPT = Checker(
    "carts-kept",
    carts_kept,
    lambda run: carts_kept(run.history, held_up=faults_in(run), settle=settle_times_in(run, REGIONS_SETTLE)),
    models=("carts",),
    bytes_an_operation=400,
    reads_the_end=True,
    properties=("changes of several regions are kept",),
)
