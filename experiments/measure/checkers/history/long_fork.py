"""Long forks: two readers that see two writes in different orders, which parallel snapshot isolation allows.

Source: Sovran, Power, Aguilera and Li, "Transactional storage for geo-replicated systems", SOSP 2011.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise, product
from operator import attrgetter
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.linearizable.models.registers import micro_operations
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.text.plurals import counted

READS, WRITES = ("r", "read"), ("w", "write")
FUNCTIONS = ("txn", "read", "write")


class _Read(NamedTuple):
    place: int
    operation: Operation
    seen: frozenset[Any]  # the keys whose write it saw


def long_fork(history: Sequence[Operation], *, initial: Any = None, clock_bound_ns: int = 0) -> Verdict:
    """Two readers never see two independent writes in different orders.

    Sound and complete for keys that are written once. A read of a key after a second write to it began gives unknown,
    and so does a read of a value that nobody wrote. Values are micro-operations [f, key, value].

    Args:
        initial: what a key holds before it is written.
        clock_bound_ns: how far each clock may be off.
    """
    refuse_unknown(history, [(name,) for name in FUNCTIONS], "long-fork")
    writes = _writes_by_key(history, clock_bound_ns)
    groups: dict[frozenset[Any], list[_Read]] = defaultdict(list)
    twice: dict[Any, None] = {}
    for index, operation in enumerate(history):
        reads = _of_others(operation)
        unclear = [
            key for key in reads if len(writes.get(key, ())) > 1 and writes[key][1][0] <= (operation.return_ns or 0)
        ]
        twice |= dict.fromkeys(unclear if len(reads) > 1 else ())
        keys = frozenset(reads).difference(unclear)
        if len(keys) > 1:
            seen = (
                key for key in keys if (reads[key] == writes[key][0][1] if key in writes else reads[key] != initial)
            )
            groups[keys].append(_Read(index, operation, frozenset(seen)))
    forks = [case for group in groups.values() for case in _forks(group)] or list(_forks_across(groups))
    checked = sum(map(len, groups.values()))
    unknown = "" if checked > 1 else "fewer than two reads were of several keys at once"
    if twice:
        unknown = f"{counted(len(twice), 'key')} written more than once, {next(iter(twice))!r} first"
    unknown = _unwritten_read(history, writes, initial) or unknown
    method = "reads of the same keys, by what they saw"
    return verdict_of(
        {"long-fork": forks}, history=history, checked=checked, method=method, unknown=unknown, keys=len(writes)
    )


def _writes_by_key(history: Sequence[Operation], clock_bound_ns: int) -> dict[Any, list[tuple[int, Any]]]:
    """The writes that may have taken effect, in order: the earliest time in ns at which each began, and its value."""
    writes: dict[Any, list[tuple[int, Any]]] = defaultdict(list)
    for operation in sorted(history, key=attrgetter("invoke_ns")):
        if operation.outcome == "fail":
            continue
        for kind, key, value in steps_of(operation):
            if kind in WRITES:
                writes[key].append((operation.invoke_ns - 2 * clock_bound_ns, value))
    return writes


def _unwritten_read(history: Sequence[Operation], writes: Mapping[Any, list[tuple[int, Any]]], initial: Any) -> str:
    """The first read of a value that nobody wrote to its key, as a reason; empty if there is none."""
    written = {(key, value) for key, of_key in writes.items() for _, value in of_key}
    for index, operation in enumerate(history):
        for key, value in _of_others(operation).items():
            if value != initial and (key, value) not in written:
                return f"{named(operation, index)} read {value!r} in {key!r}, which nobody wrote"
    return ""


def _of_others(operation: Operation) -> dict[Any, Any]:
    """The external reads of a successful operation: its first read of each key that it had not yet written."""
    if operation.outcome != "ok" or operation.result is None:
        return {}
    reads: dict[Any, Any] = {}
    own = set()
    for kind, key, value in steps_of(operation):
        if kind in WRITES:
            own.add(key)
        elif kind in READS and key not in own:
            reads.setdefault(key, value)
    return reads


def steps_of(one: Operation) -> Sequence[tuple[str, Any, Any]]:
    """The micro-operations of an operation; none where its value holds none."""
    value: Any = one.result if one.outcome == "ok" and one.result is not None else one.value
    if one.function not in FUNCTIONS or not isinstance(value, tuple):
        return ()
    if not all(isinstance(step, tuple) and len(step) in (2, 3) for step in value):
        return ()
    if any(len(step) == 3 for step in value):
        return list(micro_operations("txn", tuple(step for step in value if len(step) == 3)))
    return list(micro_operations(one.function, value)) if one.function != "txn" else ()


def _forks(reads: Sequence[_Read]) -> Iterator[dict[str, Any]]:
    """Forks among reads of the same keys. Sets form a chain iff, sorted by size, each contains the previous one."""
    for smaller, larger in pairwise(sorted(reads, key=lambda read: (len(read.seen), read.place))):
        if not smaller.seen <= larger.seen:
            yield _case(
                smaller, larger, min(smaller.seen - larger.seen, key=repr), min(larger.seen - smaller.seen, key=repr)
            )


def _forks_across(groups: Mapping[frozenset[Any], Sequence[_Read]]) -> Iterator[dict[str, Any]]:
    """Forks among reads of different key sets, found through pairs of keys that several sets share."""
    sets = Counter(key for keys in groups for key in keys)
    first: dict[tuple[Any, Any], _Read] = {}  # a key that was seen and one that was not -> the first such read
    for keys, reads in groups.items():
        shared = sorted((key for key in keys if sets[key] > 1), key=repr)
        for read in {read.seen: read for read in reversed(reads)}.values():
            missed = [key for key in shared if key not in read.seen]
            for mine, theirs in product((key for key in shared if key in read.seen), missed):
                if first.setdefault((mine, theirs), read) is read and (theirs, mine) in first:
                    yield _case(read, first[theirs, mine], mine, theirs)


def _case(read: _Read, other: _Read, mine: Any, theirs: Any) -> dict[str, Any]:
    what = f"{named(read.operation, read.place)} saw {mine!r} but not {theirs!r}"
    what += f", while {named(other.operation, other.place)} saw {theirs!r} but not {mine!r}"
    return {"operations": sorted((read.place, other.place)), "what": what, "about": {"keys": (str(mine), str(theirs))}}


LONG_FORK = Checker(
    "long-fork",
    long_fork,
    lambda run: long_fork(run.history, clock_bound_ns=run.clock_bound_ns),
    reads_files=True,
    models=("multi-register",),
    bytes_an_operation=400,
    finds=("long-fork",),
    any_order=True,
)
