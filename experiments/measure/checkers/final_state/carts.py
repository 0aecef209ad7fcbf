"""Checks shopping carts that are changed in several regions: added items stay, and removed items stay removed."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of, violation_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_state.delays import REGIONS_SETTLE, is_early, is_held_up, too_soon
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.pending_work import Span, faults_in, settle_times_in


class CartOutcomes(NamedTuple):
    """The final state of all cart items, by the last read of each cart. Each item is (cart, item)."""

    certain: int  # the number of items with an acknowledged add and no attempt to remove them
    lost: list[tuple[str, Any]]
    returned: list[tuple[str, Any]]  # their removal was acknowledged
    doubled: list[tuple[str, Any]]  # a version of the cart has them twice
    phantom: list[tuple[str, Any]]  # no client added them
    versions: int  # the largest number of versions of one cart


def cart_outcomes(history: Iterable[Operation]) -> CartOutcomes | None:
    """The final state of the items; None if no cart was read."""
    last: dict[str, Operation] = {}
    changes: dict[str, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.function != "read":
            changes[operation.key].append(operation)
        elif _shows_cart(operation) and (
            operation.key not in last or operation.invoke_ns >= last[operation.key].invoke_ns
        ):
            last[operation.key] = operation
    if not last:
        return None
    outcomes = CartOutcomes(0, [], [], [], [], 0)
    for key, read in last.items():
        versions: Any = read.result
        present = _items(read)
        before = [operation for operation in changes[key] if (operation.ended_ns or 0) < read.invoke_ns]
        added: set[Any] = {
            operation.value for operation in before if operation.function == "add" and operation.outcome == "ok"
        }
        begun = [operation for operation in changes[key] if operation.invoke_ns <= (read.return_ns or 0)]
        attempted = {
            operation.value for operation in begun if operation.function == "add" and operation.outcome != "fail"
        }
        kept = added - {
            operation.value
            for operation in changes[key]
            if operation.function == "remove" and operation.outcome != "fail"
        }
        removed: set[Any] = {
            operation.value for operation in before if operation.function == "remove" and operation.result is True
        }
        outcomes = outcomes._replace(
            certain=outcomes.certain + len(kept), versions=max(outcomes.versions, len(versions))
        )
        outcomes.lost.extend((key, item) for item in sorted(kept - present))
        outcomes.returned.extend((key, item) for item in sorted(removed & present))
        outcomes.phantom.extend((key, item) for item in sorted(present - attempted))
        twice = {item for cart in versions for item, times in Counter(cart).items() if times > 1}
        outcomes.doubled.extend((key, item) for item in sorted(twice))
    return outcomes


def missing_in(history: Sequence[Operation]) -> list[int]:
    """For each read of a cart, the number of items that it lacks although they were added before it and survive."""
    final = {key: _items(read) for key, read in _last_reads(history).items()}
    kept: dict[str, list[Operation]] = defaultdict(list)
    for operation in history:
        if (
            operation.function == "add"
            and operation.outcome == "ok"
            and operation.value in final.get(operation.key, ())
        ):
            kept[operation.key].append(operation)
    reads = [operation for operation in history if operation.function == "read" and _shows_cart(operation)]
    missing = []
    for read in reads:
        present = _items(read)
        before = (operation.value for operation in kept[read.key] if (operation.return_ns or 0) < read.invoke_ns)
        missing.append(sum(item not in present for item in before))
    return missing


def read_too_soon(history: Sequence[Operation], held_up: Sequence[Span], settle: SettleTimes) -> set[tuple[str, Any]]:
    """Each (cart, item) whose add or remove could still be on its way at the cart's last read; see `carts_kept`."""
    reads = _last_reads(history)
    delayed = {key for key, read in reads.items() if is_held_up(read, held_up, settle.after_fault_ns)}
    changes = (change for change in history if change.function != "read" and change.key in reads)
    return {
        (change.key, change.value)
        for change in changes
        if change.key in delayed or is_early(reads[change.key], [change], settle)
    }


def _last_reads(history: Iterable[Operation]) -> dict[str, Operation]:
    """The last read of each cart."""
    reads = (read for read in history if read.function == "read" and _shows_cart(read))
    return {read.key: read for read in sorted(reads, key=lambda read: read.invoke_ns)}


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

    Corner cases:

    Unknown if a read during a fault, or soon after a fault or that item's change, lacks an add or a remove.

    Args:
        held_up: the times of faults.
        settle: how long work may continue after a write, and after a fault.
    """
    refuse_unknown(history, (("add",), ("remove",), ("read",)), "carts-kept")
    outcomes = cart_outcomes(history)
    if outcomes is None:
        return verdict_of({}, checked=0, method="the last read of each cart", unknown="nobody read a cart")
    anomalies = {
        "item-lost": _cases("item {} was added to {}, but the last read lacks it", outcomes.lost, history, "add"),
        "item-returned": _cases(
            "item {} was removed from {}, but the last read shows it again", outcomes.returned, history, "remove"
        ),
        "item-doubled": _cases("item {} is in {} twice", outcomes.doubled, history, "add"),
        "item-phantom": _cases("item {} is in {}, but no client added it", outcomes.phantom, history, "add"),
    }
    premature = []
    if outcomes.lost or outcomes.returned:
        early = read_too_soon(history, held_up, settle)
        for kind in ("item-lost", "item-returned"):
            premature += [(kind, case) for case in anomalies[kind] if (case["cart"], case["item"]) in early]
            anomalies[kind] = [case for case in anomalies[kind] if (case["cart"], case["item"]) not in early]
    ends_ns = {key: read.return_ns or 0 for key, read in _last_reads(history).items()}
    is_tested = any(
        operation.function == "add" and operation.invoke_ns <= ends_ns.get(operation.key, -1) for operation in history
    )
    untested = "" if is_tested else "no cart was read after a client had begun to add an item to it"
    suspected = violation_of(*premature[0], history) if premature else None
    unknown = too_soon(suspected.text, max(settle)) if suspected else untested
    return verdict_of(
        anomalies,
        history=history,
        suspected=suspected,
        checked=outcomes.certain,
        method="the last read of each cart",
        unknown=unknown,
    )


def _cases(
    template: str, items: Sequence[tuple[str, Any]], history: Sequence[Operation], function: str
) -> list[dict[str, Any]]:
    """A case for each (cart, item), with the cart's last read and the item's last change by this function."""
    if not items:
        return []
    last = _last_reads(history)
    read_at = {operation.key: index for index, operation in enumerate(history) if operation == last.get(operation.key)}
    changed_at = {
        (operation.key, operation.value): index
        for index, operation in enumerate(history)
        if operation.function == function
    }

    def about(key: str, item: Any) -> dict[str, Any]:
        return {"operations": (changed_at.get((key, item), read_at[key]), read_at[key]), "values": (item,)}

    return [
        {"cart": key, "item": item, "what": template.format(item, key), "about": about(key, item)}
        for key, item in items
    ]


CARTS_KEPT = Checker(
    "carts-kept",
    carts_kept,
    lambda run: carts_kept(run.history, held_up=faults_in(run), settle=settle_times_in(run, REGIONS_SETTLE)),
    models=("carts",),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    properties=("changes of several regions are kept",),
)
