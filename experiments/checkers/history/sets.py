"""Sets: whether the last read has all added elements, and how long each was missed. Each key is a set of its own."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.anomalies import verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import READS, elements_of, refuse_unknown
from splitbrain.experiments.checkers.history.staleness import quantiles
from splitbrain.experiments.checkers.verdict import Verdict

KINDS = ("lost", "stale", "never-read", "recovered", "unexpected", "duplicated")
ADDS = ("add", "insert", "append", "broadcast")
BEFORE_ALL_NS = -(1 << 63)

Found = dict[str, list[Any]]
"""kind -> cases"""


class OneSet(NamedTuple):
    """The operations on one key."""

    key: str
    adds: list[Operation]
    reads: list[tuple[int, Operation]]  # the answered ones with their places, in order of invocation
    initial: Sequence[Any]
    added_at: Mapping[Any, int] = {}  # element -> the index of its last add

    def case(self, item: Any, what: str, read: int | None = None) -> dict[str, Any]:
        """A case of an anomaly; `read` is the index of the operation that shows it."""
        indexes = [index for index in (self.added_at.get(item), read) if index is not None]
        about = {"operations": indexes, "values": (item,)}
        return {"element": item, "what": f"{self.key}: {what}" if self.key else what, "about": about}


def final_set(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """The last read has every element that was certainly added before it, and none that can't have been added by then.

    Sound and complete for the last read that was answered (the one that began last). Elements whose add was never
    answered count as `recovered` if they are there. (Jepsen's set checker, which however accepts an element whose add
    failed.)
    """
    sets, unknown = _sets(history, initial, "set")
    found: Found = {kind: [] for kind in ("lost", "unexpected", "duplicated", "recovered")}
    tested = False
    for one in sets:
        if not one.reads:
            unknown = unknown or f"nobody read the set {one.key}".strip()
            continue
        place, last = one.reads[-1]
        there = set(_items(last))
        certain = dict.fromkeys((*one.initial, *(add.value for add in one.adds if _precedes(add, last))))
        tested = tested or bool(certain or there)
        lost = [item for item in certain if item not in there]
        found["lost"] += [
            one.case(item, f"{item!r} was added, but the last read (operation {place}) lacks it", place)
            for item in lost
        ]
        _judge_items(one, one.reads[-1:], found)
    unknown = unknown or (
        "" if tested else "no read began after an element was added" if sets else "nobody read the set"
    )
    method = f"the last read ({sets[0].reads[-1][0]})" if len(sets) == 1 and sets[0].reads else "the last read"
    checked = sum(len(one.adds) for one in sets)
    return verdict_of(
        found, history=history, checked=checked, method=method, unknown=unknown, harmless=("recovered",), keys=len(sets)
    )


def set_full(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """An element whose add was confirmed, or that was read once, is never lost.

    An element is `lost` if the last read that began after it was known lacks it, `stale` if an earlier one did and a
    later one has it again, `never-read` if no read began after it was known, `recovered` if its add was never
    answered and a read has it. Lost, unexpected and duplicated ones make the history invalid; stale ones are reported
    with the time for which they were missed. Sound and complete in that sense. (Jepsen's set-full checker.)
    """
    sets, unknown = _sets(history, initial, "set-full")
    found: Found = {kind: [] for kind in KINDS}
    latencies: list[float] = []
    known = 0
    for one in sets:
        _judge_items(one, one.reads, found)
        known_ns = _known(one)
        known += len(known_ns)
        latencies += _follow(one, known_ns, found)
    tested = known > len(found["never-read"]) or any(_items(read) for one in sets for _, read in one.reads)
    return verdict_of(
        found,
        history=history,
        checked=sum(len(one.adds) for one in sets),
        method="each element from when it was known",
        unknown=unknown or ("" if tested else "no read began after an element was added"),
        harmless=("stale", "never-read", "recovered"),
        keys=len(sets),
        stale_ms=quantiles(latencies),
    )


def _sets(history: Sequence[Operation], initial: Any, checker: str) -> tuple[list[OneSet], str]:
    """The history by key, and why it can't all be judged, if a read returned no list. Raises UnusableModel."""
    refuse_unknown(history, (ADDS, READS), checker, instead="linearizable-set")
    first, unknown = list(elements_of(initial, checker)), ""
    sets: dict[str, OneSet] = {}
    added_at: dict[str, dict[Any, int]] = defaultdict(dict)
    for place, one in enumerate(history):
        if one.key not in sets:
            sets[one.key] = OneSet(one.key, [], [], first, added_at[one.key])
        if one.function in ADDS:
            sets[one.key].adds.append(one)
            added_at[one.key][one.value] = place
        elif one.outcome == "ok" and isinstance(one.result, tuple | None):
            sets[one.key].reads.append((place, one))
        elif one.outcome == "ok":
            unknown = unknown or f"operation {place} read {one.result!r}, which is not a list of elements"
    for found in sets.values():
        found.reads.sort(key=lambda pair: pair[1].invoke_ns)
    return list(sets.values()), unknown


def _items(read: Operation) -> tuple[Any, ...]:
    return read.result if isinstance(read.result, tuple) else ()


def _precedes(add: Operation, read: Operation) -> bool:
    """Whether an add was acknowledged before a read began."""
    return add.outcome == "ok" and add.return_ns is not None and add.return_ns < read.invoke_ns


def _judge_items(one: OneSet, reads: Iterable[tuple[int, Operation]], found: Found) -> None:
    """Note the unexpected, duplicated and recovered elements of some reads."""
    begun_ns = {add.value: add.invoke_ns for add in reversed(one.adds) if add.outcome != "fail"}
    begun_ns |= dict.fromkeys(one.initial, BEFORE_ALL_NS)
    failed = {add.value for add in one.adds if add.outcome == "fail"}
    seen = set[Any]()
    for place, read in reads:
        seen.update(_items(read))
        for item, count in Counter(_items(read)).items():
            if count > 1:
                found["duplicated"].append(one.case(item, f"operation {place} read {item!r} {count} times", place))
            if item not in begun_ns:
                why = "whose add failed" if item in failed else "which nobody added"
                found["unexpected"].append(one.case(item, f"operation {place} read {item!r}, {why}", place))
            elif begun_ns[item] > (read.return_ns or 0):
                found["unexpected"].append(
                    one.case(item, f"operation {place} read {item!r} before its add began", place)
                )
    recovered = dict.fromkeys(add.value for add in one.adds if add.outcome == "info" and add.value in seen)
    found["recovered"] += [
        one.case(item, f"{item!r} was read, though its add was never answered") for item in recovered
    ]


def _known(one: OneSet) -> dict[Any, int]:
    """When each element was known to be there: the first answer that shows it."""
    seen_ns: dict[Any, int] = {}
    for _, read in sorted(one.reads, key=lambda pair: pair[1].return_ns or 0, reverse=True):
        seen_ns |= dict.fromkeys(_items(read), read.return_ns or 0)
    times_ns: dict[Any, list[int]] = defaultdict(list)
    for add in one.adds:
        if add.value in seen_ns and add.outcome != "fail":
            times_ns[add.value].append(seen_ns[add.value])
        if add.outcome == "ok" and add.return_ns is not None:
            times_ns[add.value].append(add.return_ns)
    start_ns = one.reads[0][1].invoke_ns - 1 if one.reads else 0
    return {item: min(times) for item, times in times_ns.items()} | dict.fromkeys(one.initial, start_ns)


def _follow(one: OneSet, known_ns: dict[Any, int], found: Found) -> list[float]:
    """Sort elements into lost, stale and never read. Returns: for how many ms each stale one was missed."""
    waiting = sorted(known_ns, key=lambda item: known_ns[item], reverse=True)
    missed: dict[Any, int] = {}  # element -> the place of the last read, if that lacks it
    missing: dict[Any, int] = {}  # element -> until when it was missed
    judged: set[Any] = set()
    for place, read in one.reads:
        while waiting and known_ns[waiting[-1]] < read.invoke_ns:
            judged.add(waiting.pop())
        missed = dict.fromkeys(judged.difference(_items(read)), place)
        missing |= dict.fromkeys(missed, read.invoke_ns)
    for item, place in sorted(missed.items(), key=lambda pair: repr(pair[0])):
        found["lost"].append(
            one.case(item, f"{item!r} was in the set, but the last read (operation {place}) lacks it", place)
        )
    stale = {item: until_ns - known_ns[item] for item, until_ns in missing.items() if item not in missed}
    for item, age_ns in sorted(stale.items(), key=lambda pair: (-pair[1], repr(pair[0]))):
        found["stale"].append(
            one.case(item, f"{item!r} was missing from reads for {age_ns / 1e6:.3f} ms after its add")
        )
    found["never-read"] += [one.case(item, f"no read began after {item!r} was added") for item in reversed(waiting)]
    return [age_ns / 1e6 for age_ns in stale.values()]


SET = Checker(
    "set",
    final_set,
    models=("linearizable-set",),
    bytes_an_operation=400,
    reads_the_end=True,
    finds=("phantom-element",),
)

SET_FULL = Checker(
    "set-full",
    set_full,
    models=("linearizable-set",),
    bytes_an_operation=800,
    reads_the_end=True,
    finds=("lost-write", "phantom-element"),
)
