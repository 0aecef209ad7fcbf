"""When the elements of a grow-only set became stable, which means that all later reads had them.

Source of the definitions: the checker set-full of Jepsen (github.com/jepsen-io/jepsen).
"""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.checkers.history.sets import OneSet, items_of

SHARES = {"min": 0, "p50": 50, "p95": 95, "p99": 99, "max": 100}  # in percent


class Known(NamedTuple):
    """The first operation that showed an element to exist: its acknowledged add, or a read."""

    time_ns: int  # when the operation returned
    operation: int


def first_known(key_set: OneSet) -> dict[Any, Known]:
    """When each element with an add was first known to exist, if ever."""
    known: dict[Any, Known] = {}
    unread = {add.value for add in key_set.adds}
    for index, read in sorted(key_set.reads, key=lambda pair: pair[1].return_ns or 0):
        new = unread.intersection(items_of(read))
        known |= dict.fromkeys(new, Known(read.return_ns or 0, index))
        unread -= new
    for add in key_set.adds:
        if add.outcome == "ok":
            acknowledged = Known(add.return_ns or 0, key_set.added_at[add.value])
            known[add.value] = min(known.get(add.value, acknowledged), acknowledged)
    return {add.value: known[add.value] for add in key_set.adds if add.value in known}


def stable_latencies_ms(key_set: OneSet, known: Mapping[Any, Known]) -> dict[Any, int]:
    """For each element of the last read, the whole ms from when it was known until the last read without it began."""
    last = set(items_of(key_set.reads[-1][1])) if key_set.reads else set()
    latencies = {element: 0 for element in known if element in last}
    in_all_later = set(latencies)
    for _, read in reversed(key_set.reads):
        for element in (missed := in_all_later.difference(items_of(read))):
            latencies[element] = max(0, read.invoke_ns - known[element].time_ns) // MS
        in_all_later -= missed
    return latencies


def at_shares(values: Sequence[int]) -> dict[str, int]:
    """The values at `SHARES`, with Jepsen's ranks, which may be one above the nearest rank; empty without values."""
    ordered = sorted(values)
    return {name: ordered[min(len(values) * share // 100, len(values) - 1)] for name, share in SHARES.items() if values}
