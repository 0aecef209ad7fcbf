"""How stale reads were, by time and by versions.

Sources: Golab, Li and Shah, "Analyzing consistency properties for fun and profit", PODC 2011 (Δ-atomicity); Bailis,
Venkataraman, Franklin, Hellerstein and Stoica, "Probabilistically bounded staleness for practical partial quorums",
VLDB 2012 (k-staleness, t-visibility).
"""

from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from collections.abc import Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import VALUES, Checker
from splitbrain.experiments.measure.checkers.history.sessions import why_unknown
from splitbrain.experiments.measure.checkers.history.versions import Step, accesses
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.text.plurals import counted

QUANTILES = (0.5, 0.9, 0.99, 0.999)


class Stale(NamedTuple):
    """A lower bound of the staleness of one read."""

    read: Step
    age_ns: int  # how long before the read a newer version had certainly been written; 0: not stale
    versions: int  # newer ones that had certainly been written before it began


def staleness(history: Sequence[Operation], *, initial: Any = None, within_ns: int = 0) -> Verdict:
    """No read returns an older value than the last one that was certainly written before it began.

    With a bound, that version counts only if it is older than the bound: bounded staleness.

    A version is newer than another if its write began after the other's had ended; writes that overlap have no order.
    So both measures are lower bounds: a read `k` versions and `t` ns behind may have been staler, not fresher. Sound in
    that sense; complete except for overlapping writes. Keys whose values are not unique give unknown, and so does a
    read of a value that nobody wrote to its key.

    Returns: invalid if any read was stale, with the distribution over all reads in evidence (`age_ms`, `versions`).
    """
    accessed = accesses(history, initial=initial)
    measured = measure(accessed.steps)
    stale = sorted(
        (entry for entry in measured if entry.versions and entry.age_ns > within_ns), key=lambda entry: -entry.age_ns
    )
    cases = [
        {
            "operation": entry.read.place,
            "age_ms": entry.age_ns / 1e6,
            "versions": entry.versions,
            "what": f"{named(history[entry.read.place], entry.read.place)} returned {entry.read.version[1]!r}, "
            f"{counted(entry.versions, 'version')} and {entry.age_ns / 1e6:.3f} ms behind",
        }
        for entry in stale
    ]
    nothing = "no read began after a write to its key had ended" if measured else "nobody read anything"
    return verdict_of(
        {"stale": cases},
        history=history,
        checked=len(measured),
        method="least age and least number of newer versions, read by read",
        unknown=_without_age(accessed.unwritten, history) or why_unknown(accessed, _is_tested(accessed.steps), nothing),
        keys=len({step.version[0] for step in accessed.steps}),
        stale_share=len(stale) / len(measured) if measured else 0.0,
        age_ms=quantiles([entry.age_ns / 1e6 for entry in measured]),
        versions=quantiles([entry.versions for entry in measured]),
    )


def _is_tested(steps: Sequence[Step]) -> bool:
    """Whether any read came late enough to be stale."""
    written_ns: dict[str, int] = {}
    for step in steps:
        if step.writes and step.return_ns is not None:
            written_ns[step.version[0]] = min(step.return_ns, written_ns.get(step.version[0], step.return_ns))
    reads = (step for step in steps if not step.writes and step.version[0] in written_ns)
    return any(read.invoke_ns > written_ns[read.version[0]] for read in reads)


def _without_age(unwritten: Sequence[Step], history: Sequence[Operation]) -> str:
    """The first read of a value that was never written to its key, as a reason; empty if there is none."""
    if not unwritten:
        return ""
    index, (_, value) = unwritten[0].place, unwritten[0].version
    return f"{named(history[index], index)} returned {value!r}, which nobody wrote to its key, so it has no age"


def measure(steps: Sequence[Step]) -> list[Stale]:
    """The staleness of every read, in order of invocation within each key. O(n log n) apart from list insertions."""
    by_key: dict[str, list[Step]] = defaultdict(list)
    for step in steps:
        by_key[step.version[0]].append(step)
    return [entry for key in by_key for entry in _of_key(by_key[key])]


def _of_key(steps: list[Step]) -> list[Stale]:
    writes = [step for step in steps if step.writes]
    ended = sorted((step.return_ns, step.invoke_ns) for step in writes if step.return_ns is not None)
    writer = {step.version: step for step in writes}
    invocations: list[int] = []  # invocations of the writes that have returned, in order
    measured, done = [], 0
    for read in sorted((step for step in steps if not step.writes), key=lambda step: step.invoke_ns):
        while done < len(ended) and ended[done][0] < read.invoke_ns:
            insort(invocations, ended[done][1])
            done += 1
        since_ns = _settled_ns(writer.get(read.version), read)
        behind = len(invocations) - bisect_right(invocations, since_ns)
        age_ns = read.invoke_ns - _first_return(ended, since_ns) if behind else 0
        measured.append(Stale(read, age_ns, behind))
    return measured


def _settled_ns(write: Step | None, read: Step) -> int:
    """When the write of the version that was read had ended: writes that began later are newer."""
    if write is None:
        return -(1 << 62)
    return read.invoke_ns if write.return_ns is None else write.return_ns


def _first_return(ended: Sequence[tuple[int | None, int]], since_ns: int) -> int:
    """The earliest return of a write that was called after a moment."""
    for index in range(bisect_left(ended, (since_ns, -(1 << 62))), len(ended)):
        end_ns, invoke_ns = ended[index]
        if invoke_ns > since_ns:
            assert end_ns is not None
            return end_ns
    raise AssertionError("a read is behind only if there is one")


def quantiles(values: Sequence[float]) -> dict[str, float]:
    """p50, p90, p99, p99.9 and max of the values; empty if there are none.

    Unlike `percentile`, it takes Jepsen's rank, which is one above the nearest rank if the share of the count is a
    whole number: the p99 of 99 zeros and a 500 is 500, and not 0.
    """
    if not values:
        return {}
    ordered = sorted(values)
    by_name = {f"p{share * 100:g}": ordered[min(len(ordered) - 1, int(share * len(ordered)))] for share in QUANTILES}
    return by_name | {"max": ordered[-1]}


STALENESS = Checker(
    "staleness",
    staleness,
    lambda run: staleness(run.history, within_ns=run.within_ns["staleness"]),
    models=VALUES,
    within_ns=0,
    bytes_an_operation=500,
    reads_files=True,
    finds=("stale-read",),
    properties=("bounded staleness",),
    why_delay_fails="it gives a write a limited time to become visible",
)
